/* Justification of PBFT (OSDI'99): every message of a correct replica must follow, by the rules, from the messages that
 * it sent before and that were offered to it. Independent of the replica's code: both use the wire format, but no
 * common rule.
 *
 * A replica's knowledge is over-approximated: every message ever offered to it counts as processed, its own votes count
 * before they are observed if it could rightly have cast them, and certificates count in whatever message they were.
 * Statements are not judged if they depend on data that left the window, did not fit, or precede the observation. So
 * timing alone never causes a breach. */
#include "justify_parts.h"
#include <stdlib.h>

#define SEQUENCE_SLOTS_MAX 8192
#define SEQUENCE_BALLOTS   72 /* that fit into a slot, at least: three for each view and digest */
#define VIEW_SLOTS         64
#define VIEW_BYTES         (3u << 20)
#define SCRATCH_MAX        (64u << 20)

static void destroy(struct tc_justifier *j)
{
    if (!j)
        return;
    tc_ballots_free(j->sequences);
    tc_ballots_free(j->views);
    tc_arena_free(&j->scratch);
    free(j->replicas);
    free(j->genuine);
    free(j);
}

/* Slots cover four log windows around the current sequence numbers. Messages of correct replicas are within two: a
 * replica is at most one window above its low watermark, and one that lags catches up by state transfer. */
static void create_stores(struct tc_justifier *j)
{
    struct tc_ballots_options options = {.n = j->n, .f = j->env.cluster->f, .slots = 64};
    while (options.slots / 4 < j->env.cluster->window && options.slots < SEQUENCE_SLOTS_MAX)
        options.slots *= 2;
    options.slot_data = sizeof(struct justify_sequence);
    options.ballot_data = sizeof(struct justify_votes);
    options.slot_bytes = SEQUENCE_BALLOTS * (sizeof(struct tc_ballot) + (j->n + 16) * sizeof(struct justify_set));
    j->sequence_slots = options.slots;
    j->sequences = tc_ballots_new(&options);
    options.slots = VIEW_SLOTS;
    options.slot_data = sizeof(struct justify_view);
    options.ballot_data = sizeof(struct justify_record);
    options.slot_bytes = VIEW_BYTES;
    j->views = tc_ballots_new(&options);
}

static struct tc_justifier *create(const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    struct tc_justifier *j = calloc(1, sizeof *j);
    if (!j)
        return NULL;
    j->env = *env;
    j->sink = sink;
    j->self = self;
    j->n = env->cluster->n;
    j->quorum = tc_protocol_quorum(&tc_pbft, env->cluster);
    tc_arena_init(&j->scratch, SCRATCH_MAX);
    j->replicas = calloc(j->n, sizeof *j->replicas);
    j->genuine_size = GENUINE_FIRST;
    j->genuine = calloc(j->genuine_size, sizeof *j->genuine);
    create_stores(j);
    if (j->sequences && j->views && j->replicas && j->genuine)
        return j;
    destroy(j);
    return NULL;
}

/* Whether this is the first message of a new cluster. If so, everything since its start has been observed. */
static bool is_first_of_cluster(const struct tc_statement *s)
{
    if (s->kind != TC_KIND_VIEW_CHANGE)
        return s->has_sequence && s->sequence == 1 && s->view == 0;
    const Pbft__ViewChange *change = s->fields.base;
    return change->view == 1 && change->stable_sequence == 0 && change->n_prepared == 0;
}

/* Sets the replica's floor from the first message that has a sequence number (a new view or a view change, which may
 * come first, has none). Sequence numbers in flight are at most one window above the stable checkpoint. That is at most
 * the message's sequence number or, for a proposal or vote, the last checkpoint before it. */
static void set_floor(struct tc_justifier *j, struct justify_replica *r, const struct tc_statement *s)
{
    if (r->floor != UINT64_MAX || !s->has_sequence)
        return;
    const uint64_t interval = j->env.cluster->checkpoint_interval;
    const bool votes =
        s->type == PBFT__TYPE__PRE_PREPARE || s->type == PBFT__TYPE__PREPARE || s->type == PBFT__TYPE__COMMIT;
    const uint64_t stable =
        votes && s->sequence > 0 && interval > 0 ? (s->sequence - 1) / interval * interval : s->sequence;
    r->floor = stable + j->env.cluster->window;
    tc_ballots_skip_to(j->sequences, s->sequence);
}

/* Handles a replica's first message. If its start was not observed, it may know earlier messages: sequence numbers that
 * may have been in flight are not judged, nor whether it entered its current view correctly. */
static void note_first_message(struct tc_justifier *j, struct justify_replica *r, const struct tc_statement *s)
{
    if (s->kind == TC_KIND_OTHER || s->kind == TC_KIND_REQUEST || s->kind == TC_KIND_REPLY || s->kind == TC_KIND_SYNC)
        return;
    if (!j->has_messages)
        j->fresh = is_first_of_cluster(s);
    j->has_messages = true;
    r->seen = true;
    r->fresh |= j->fresh;
    if (r->fresh)
        return;
    r->view_floor = s->view;
    r->floor = UINT64_MAX; /* until a message has a sequence number */
    set_floor(j, r, s);
}

/* Tracks the latest checkpoint in any message: no stable checkpoint can be later. */
static void note_checkpoint(struct tc_justifier *j, const struct tc_statement *s)
{
    const bool is_one = s->type == PBFT__TYPE__CHECKPOINT || s->type == PBFT__TYPE__STATE;
    if (is_one && s->has_sequence && s->sequence > j->last_checkpoint)
        j->last_checkpoint = s->sequence;
}

/* Checks h < n ≤ H, for the highest h possible. */
static bool check_watermarks(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    const struct tc_statement *s = m->statements;
    const uint32_t window = j->env.cluster->window;
    if (!j->replicas[replica].fresh || s->sequence <= j->last_checkpoint || s->sequence - j->last_checkpoint <= window)
        return true;
    j->judged++;
    tc_justify_breach(j, replica, m, "beyond-watermark", "OSDI'99 §4.2", s->view, s->sequence,
                      "replica %u said a %s for sequence %llu, beyond the high watermark: no checkpoint after %llu was "
                      "ever said, and the window is %u",
                      replica, m->type, (unsigned long long)s->sequence, (unsigned long long)j->last_checkpoint,
                      window);
    return false;
}

static void sent(struct tc_justifier *j, uint16_t replica, const struct tc_message *m)
{
    j->events++;
    if (replica >= j->n || !m->decoded || m->statement_count == 0 || m->statements[0].signer != replica)
        return; /* a forwarded message is not a statement of the replica */
    struct justify_replica *r = &j->replicas[replica];
    const struct tc_statement *s = m->statements;
    if (!r->seen)
        note_first_message(j, r, s);
    else if (!r->fresh)
        set_floor(j, r, s);
    if (!r->fresh && s->has_view && s->has_sequence && s->sequence <= r->floor && s->view > r->view_floor)
        r->view_floor = s->view;
    if (!r->fresh && !r->placed && r->seen && s->has_view) {
        r->placed = true;
        r->first_view = s->view;
        tc_ballots_skip_to(j->views, s->view);
    }
    switch (s->type) {
    case WIRE__TYPE__HELLO:
        r->links[m->to % TC_NODES_MAX] =
            (struct justify_link){.conn = m->conn, .open = true, .born = j->events, .requested = 0};
        break;
    case PBFT__TYPE__PRE_PREPARE:
        if (check_watermarks(j, replica, m))
            tc_justify_sent_proposal(j, replica, m, s);
        break;
    case PBFT__TYPE__PREPARE:
    case PBFT__TYPE__COMMIT:
        if (m->frame_hash != 0 && m->frame_hash == r->last_vote) /* another copy of a broadcast */
            break;
        r->last_vote = m->frame_hash;
        if (check_watermarks(j, replica, m))
            tc_justify_sent_vote(j, replica, m);
        break;
    case PBFT__TYPE__CHECKPOINT:
        note_checkpoint(j, s);
        tc_justify_sent_checkpoint(j, replica, m);
        break;
    case PBFT__TYPE__VIEW_CHANGE:
        tc_justify_sent_view_change(j, replica, m);
        break;
    case PBFT__TYPE__NEW_VIEW:
        tc_justify_sent_new_view(j, replica, m);
        break;
    default:
        break;
    }
}

/* One statement of a message that was offered. A pre-prepare counts if it is signed by the view's primary, in whatever
 * message it is. */
static void delivered_statement(struct tc_justifier *j, uint16_t replica, const struct tc_message *m,
                                const struct tc_statement *s, bool genuine)
{
    switch (s->type) {
    case PBFT__TYPE__PRE_PREPARE:
        if (s->signer == tc_justify_leader(j, s->view))
            tc_justify_offer(j, replica, s, JUSTIFY_PROPOSE, genuine);
        break;
    case PBFT__TYPE__PREPARE:
        tc_justify_offer(j, replica, s, JUSTIFY_PREPARE, genuine);
        break;
    case PBFT__TYPE__COMMIT:
        tc_justify_offer(j, replica, s, JUSTIFY_COMMIT, genuine);
        break;
    case PBFT__TYPE__VIEW_CHANGE:
        tc_justify_delivered_view(j, replica, s, s == m->statements ? m : NULL);
        break;
    case PBFT__TYPE__STATE:
        note_checkpoint(j, s);
        break;
    case WIRE__TYPE__REQUEST:
    case PBFT__TYPE__CHECKPOINT:
        note_checkpoint(j, s);
        if (genuine)
            tc_justify_cache_verdict(j, s->type, s->signer, s->body, s->signature, true);
        break;
    default:
        break;
    }
}

static void delivered(struct tc_justifier *j, uint16_t replica, const struct tc_message *m, bool trusted)
{
    j->events++;
    if (replica >= j->n || !m->decoded || m->statement_count == 0)
        return;
    const struct tc_statement *s = m->statements;
    const bool genuine = trusted && s->signer == m->from;
    if (s->type == PBFT__TYPE__NEW_VIEW && s->signer == tc_justify_leader(j, s->view))
        tc_justify_delivered_view(j, replica, s, m);
    else if (s->type == PBFT__TYPE__STATE)
        tc_justify_delivered_state(j, replica, m);
    for (uint32_t i = 0; i < m->statement_count; i++)
        if (m->statements[i].fields.base)
            delivered_statement(j, replica, m, &m->statements[i], genuine && i == 0);
}

static void observed(struct tc_justifier *j, const struct tc_observation *observation)
{
    j->events++;
    if (observation->node >= j->n)
        return;
    struct justify_replica *r = &j->replicas[observation->node];
    switch (observation->kind) {
    case TC_OBS_NODE_UP:
        if (!r->seen && observation->incarnation == 1)
            r->fresh = true;
        r->is_wiped |= observation->erased_by != 0;
        for (size_t i = 0; i < TC_NODES_MAX; i++)
            r->links[i].open = false;
        break;
    case TC_OBS_LINK_DOWN:
        if (observation->peer < TC_NODES_MAX)
            r->links[observation->peer].open = false;
        break;
    case TC_OBS_EXECUTED:
        tc_justify_executed(j, observation);
        break;
    case TC_OBS_VIEW:
        if (observation->view.active && r->seen)
            tc_justify_in_view(j, observation->node, NULL, "entered normal operation", observation->view.view, 0, NULL);
        break;
    default:
        break;
    }
}

static void counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = j->judged;
    *unjudged = j->unjudged;
    *late = j->late;
}

const struct tc_justifier_ops tc_pbft_justifier = {
    .create = create,
    .sent = sent,
    .delivered = delivered,
    .observed = observed,
    .counts = counts,
    .destroy = destroy,
};
