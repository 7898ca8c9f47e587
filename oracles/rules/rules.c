/* Makes and ends the justifier, and the stores of its epochs. */
#include "parts.h"

#include <stdlib.h>

#define BALLOTS_A_SLOT    256
#define CHANGE_SLOTS      256
#define CHANGE_SLOT_BYTES ((size_t)2 << 20)
#define SCRATCH_MAX       ((size_t)64 << 20)

const struct tc_rules_reader tc_rules_complete_reader = {.is_complete = true};

void tc_rules_destroy(struct tc_justifier *j)
{
    if (!j)
        return;
    if (j->changes != j->votes)
        tc_ballots_free(j->changes);
    for (uint32_t i = 0; i < EPOCHS_KEPT; i++)
        tc_ballots_free(j->epochs[i].votes);
    tc_arena_free(&j->scratch);
    free(j);
}

static struct tc_ballots *make_votes(const struct tc_justifier *j)
{
    const size_t ballot_bytes = sizeof(struct tc_ballot) + sizeof(struct block) + j->n * sizeof(struct justify_set);
    return tc_ballots_new(&(struct tc_ballots_options){.n = j->n,
                                                       .f = tc_protocol_bearable(j->env.cluster),
                                                       .slots = TC_RULES_SLOTS,
                                                       .slot_bytes = BALLOTS_A_SLOT * ballot_bytes});
}

struct tc_justifier *tc_rules_create(const struct tc_rules *rules, const struct tc_rules_reader *reader,
                                     const struct tc_protocol_env *env, tc_breach_fn *sink, void *self)
{
    const uint32_t n = env->cluster->n, f = tc_protocol_bearable(env->cluster);
    struct tc_justifier *j = calloc(1, sizeof *j + n * sizeof j->replicas[0]);
    if (!j)
        return NULL;
    j->rules = rules;
    j->reader = reader;
    j->protocol = env->protocol;
    j->env = *env;
    j->sink = sink;
    j->self = self;
    j->n = n;
    j->has_proofs = j->has_carried_changes = j->has_claims = j->has_claim_proofs = reader->is_complete;
    j->has_proposed_values = j->has_decided_values = reader->is_complete;
    j->quorum = tc_protocol_quorum(j->protocol, env->cluster);
    tc_arena_init(&j->scratch, SCRATCH_MAX);
    j->votes = j->epochs[0].votes = make_votes(j);
    j->changes = rules->has_rounds || rules->has_blocks
                     ? j->votes
                     : tc_ballots_new(&(struct tc_ballots_options){
                           .n = n, .f = f, .slots = CHANGE_SLOTS, .slot_bytes = CHANGE_SLOT_BYTES});
    if (j->votes && j->changes)
        return j;
    tc_rules_destroy(j);
    return NULL;
}

/* An attack may begin the next epoch, but no later one, which would displace an epoch that replicas work in. */
bool tc_rules_select_epoch(struct tc_justifier *j, const struct tc_statement *s, bool is_touched)
{
    struct epoch *epoch = &j->epochs[s->epoch % EPOCHS_KEPT];
    if (!j->rules->has_epochs)
        return true;
    if (epoch->votes && epoch->number > s->epoch)
        return false;
    if (!epoch->votes || epoch->number < s->epoch) {
        struct tc_ballots *votes = is_touched && s->epoch > j->top_epoch + 1 ? NULL : make_votes(j);
        if (!votes) {
            j->partial_epochs |= UINT64_C(1) << s->epoch % 64;
            return false;
        }
        tc_ballots_free(epoch->votes);
        *epoch = (struct epoch){s->epoch, votes};
    }
    j->votes = j->changes = epoch->votes;
    j->epoch = s->epoch;
    j->top_epoch = !is_touched && s->epoch > j->top_epoch ? s->epoch : j->top_epoch;
    return true;
}

bool tc_rules_select_epoch_of(struct tc_justifier *j, const struct tc_value *value)
{
    uint64_t view;
    for (uint64_t back = 0; j->rules->has_epochs && back < EPOCHS_KEPT; back++) {
        const struct epoch *epoch = &j->epochs[(j->top_epoch - back) % EPOCHS_KEPT];
        if (!epoch->votes)
            continue;
        j->votes = j->changes = epoch->votes;
        j->epoch = epoch->number;
        if (tc_rules_find_view(j, value, false, &view))
            return true;
    }
    return !j->rules->has_epochs;
}

bool tc_rules_find_misnamed(const struct tc_justifier *j, uint16_t replica, uint64_t *number)
{
    const uint64_t misnamed = replica < j->n ? j->replicas[replica].misnamed : 0;
    *number = misnamed - 1;
    return misnamed > 0;
}

void tc_rules_counts(const struct tc_justifier *j, uint64_t *judged, uint64_t *unjudged, uint64_t *late)
{
    *judged = j->judged;
    *unjudged = j->unjudged;
    for (uint32_t i = 0; i < j->n; i++)
        *unjudged += j->replicas[i].has_pending;
    *late = j->late;
}

uint64_t tc_rules_unexplained(const struct tc_justifier *j)
{
    return j->unexplained;
}

const char *tc_rules_undescribed(const struct tc_justifier *j)
{
    return j->undescribed[0] ? j->undescribed : NULL;
}

const char *tc_rules_off(const struct tc_justifier *j)
{
    return j->rules->off;
}

static const char *name_rule(const struct tc_rule *rule)
{
    return rule->premise ? rule->name : NULL;
}

/* NULL: the description has no such rule. */
static const char *name_use(const struct tc_justifier *j, enum use use)
{
    const struct tc_rules *r = j->rules;
    const uint64_t window = r->window == TC_WINDOW_OF_CLUSTER ? j->env.cluster->window : r->window;
    const char *const names[USE_COUNT] = {
        [USE_PROPOSE] = r->propose.premise || r->has_leaders ? "propose" : NULL,
        [USE_DECIDE] = name_rule(&r->decide),
        [USE_ENTER] = name_rule(&r->enter),
        [USE_VIEW_CHANGE] = name_rule(&r->view_change),
        [USE_EXCLUSIVE] = r->exclusive.count > 0 ? "exclusive" : NULL,
        [USE_LOCK] = r->lock_phase != TC_PHASE_NONE || r->lock_depth > 0 ? "lock" : NULL,
        [USE_LEAVES] = r->leaves ? "leaves" : NULL,
        [USE_REPORTS] = r->reports ? "reports" : NULL,
        [USE_ADOPTS] = r->adopts ? "adopts" : NULL,
        [USE_WINDOW] = window > 0 ? "window" : NULL,
        [USE_FILLS] = r->fills ? "fills" : NULL,
        [USE_ORDERED] = r->is_ordered ? "ordered" : NULL,
    };
    return use >= USE_VOTE && use < USE_DECIDE ? name_rule(&r->votes[use - USE_VOTE]) : names[use];
}

bool tc_rules_use(const struct tc_justifier *j, size_t index, const char **name, uint64_t *applied)
{
    for (enum use use = 0; use < USE_COUNT; use++) {
        *name = name_use(j, use);
        *applied = j->applied[use];
        if (*name && index-- == 0)
            return true;
    }
    return false;
}
