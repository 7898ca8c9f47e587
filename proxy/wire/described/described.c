/* Makes a struct tc_protocol from a description, and holds its rules: leaders, quorums, bounds.
 *
 * A protocol file does not state everything that the oracles depend on. They accuse a replica only of what the run
 * shows. reference/manual/protocol.md lists the designs that they allow. */
#include "described.h"
#include "inner.h"
#include "justify.h"
#include "named.h"
#include "names.h"
#include "parts.h"
#include "proxy/protocol/base.h"
#include "proxy/protocol/fields.h"
#include "proxy/protocol/groups.h"
#include "proxy/wire/link/link.h"
#include "signers.h"

#include <stdlib.h>
#include <string.h>

static struct tc_described *open_protocol(const struct tc_protocol *self)
{
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the cast only removes const */
    return (struct tc_described *)(uintptr_t)self;
}

/* `powers`: NULL without any. */
static uint16_t ask_leader(struct tc_described *p, uint32_t n, uint64_t view, uint64_t sequence,
                           const struct tc_power_set *powers)
{
    const struct tc_scope scope = {
        .numbers = {view, n, sequence}, .number_count = 3, .powers = powers ? powers->of : NULL, .node = TC_NODE_NONE};
    uint64_t leader;
    if (p->description->leader < 0 || !tc_described_ask_number(p, p->description->leader, &scope, &leader))
        leader = view % n;
    return leader < n ? (uint16_t)leader : TC_NODE_NONE;
}

/* The file's function sees a group as a cluster of its own, and returns a place in it. */
static uint16_t ask_group_leader(struct tc_described *p, const struct tc_cluster *cluster, uint64_t view,
                                 uint64_t sequence, const struct tc_power_set *powers)
{
    if (cluster->group_count == 0)
        return ask_leader(p, tc_cluster_voters(cluster), view, sequence, powers);
    struct tc_power_set own = {0};
    uint16_t members[TC_REPLICAS_MAX];
    uint32_t count = 0;
    for (uint16_t node = 0; node < cluster->n; node++) {
        if (tc_group_of(cluster, node) != tc_group_chosen(cluster))
            continue;
        own.of[count] = powers ? powers->of[node] : 0;
        members[count++] = node;
    }
    const uint16_t place = count > 0 ? ask_leader(p, count, view, sequence, powers ? &own : NULL) : TC_NODE_NONE;
    return place < count ? members[place] : TC_NODE_NONE;
}

/* At the sequence number of the view's latest proposal. */
static uint16_t find_leader(const struct tc_protocol *self, const struct tc_cluster *cluster, uint64_t view)
{
    struct tc_described *p = open_protocol(self);
    const struct tc_seen_proposal *proposal =
        cluster->group_count ? tc_seen_of_group(p->seen, cluster, &view) : tc_seen_in_view(p->seen, view);
    if (p->description->leader_proposes)
        return proposal ? proposal->signer : TC_NODE_NONE;
    return ask_group_leader(p, cluster, view, proposal ? proposal->sequence : 0, NULL);
}

static uint16_t find_proposer(const struct tc_protocol *self, const struct tc_protocol_env *env, uint64_t view,
                              uint64_t sequence)
{
    struct tc_described *p = open_protocol(self);
    if (p->description->leader_proposes)
        return TC_NODE_NONE;
    return ask_group_leader(p, env->cluster, view, sequence, env->powers ? tc_powers_at(env->powers, sequence) : NULL);
}

/* 0 if no row has a formula. */
static uint64_t count_messages(const struct tc_protocol *self, uint32_t n, uint64_t *by_row)
{
    struct tc_described *p = open_protocol(self);
    const struct tc_scope scope = {.numbers = {n}, .number_count = 1, .node = TC_NODE_NONE};
    uint64_t total = 0;
    for (size_t i = 0; i < self->row_count; i++) {
        const int function = i > 0 ? p->description->says[i - 1].cost : 0;
        uint64_t count;
        if (function == 0 || !tc_described_ask_number(p, function, &scope, &count) || count > UINT32_MAX)
            count = 0;
        if (by_row)
            by_row[i] = count;
        total += count;
    }
    return total;
}

static bool find_parent(const struct tc_protocol *self, const struct tc_message *proposal, struct tc_value *parent)
{
    struct tc_described *p = open_protocol(self);
    const struct tc_statement *s = proposal->statements;
    if (proposal->statement_count == 0 || s->type == 0 || !s->parts || !s->fields.base)
        return false;
    struct tc_parts parts = *(const struct tc_parts *)s->parts; /* a failure is noted in the scratch arena */
    struct tc_item_source from = {.p = p,
                                  .parts = &parts,
                                  .arena = &p->scratch,
                                  .message = s->fields,
                                  .row = s->type,
                                  .counts = !parts.is_forged};
    tc_arena_reset(&p->scratch);
    return tc_item_parent(&from, parent);
}

static int read_hello(const struct tc_protocol *self, const struct tc_message *m, uint16_t *node)
{
    const uint32_t row = m->statement_count > 0 ? m->statements[0].type : 0;
    *node = m->sender;
    return row > 0 && open_protocol(self)->description->says[row - 1].is_hello && *node != TC_NODE_NONE ? 0
                                                                                                        : TC_EMALFORMED;
}

static uint64_t find_recovery_bound(const struct tc_protocol *self, const struct tc_cluster *cluster,
                                    uint64_t timeout_now_ns)
{
    return tc_protocol_recovery_ns(cluster, timeout_now_ns, cluster->f + 2);
}

static int wrap_envelope(const struct tc_protocol *self, const struct tc_message *like, struct tc_fields envelope,
                         struct tc_arena *arena, struct tc_slice *frame)
{
    struct tc_described *p = open_protocol(self);
    const struct tc_description *d = p->description;
    struct tc_slice bytes;
    if (d->plain != TC_PLAIN_PAYLOAD || d->prefix_type || !like->parts)
        return TC_EUNSUPPORTED;
    const int rc = d->codec->encode(d->schema, envelope, (struct tc_slice){NULL, 0}, arena, &bytes);
    return rc != 0 ? rc : tc_parts_close(p, like->parts, bytes, arena, frame);
}

static struct tc_protocol *clone(const struct tc_protocol *self)
{
    const struct tc_description *d = open_protocol(self)->description;
    const struct tc_description *own = d->clone ? d->clone(d) : NULL;
    struct tc_described *p = own ? tc_described_new(own) : NULL;
    if (!p)
        return NULL;
    p->adapter = open_protocol(self)->adapter;
    p->binding.env = open_protocol(self)->binding.env;
    return &p->base;
}

static const char *get_failure(const struct tc_protocol *self)
{
    return open_protocol(self)->last.text;
}

static void free_clone(struct tc_protocol *protocol)
{
    struct tc_described *p = (struct tc_described *)protocol;
    const struct tc_description *d = p->description;
    tc_described_free(p);
    /* NOLINTNEXTLINE(performance-no-int-to-ptr): the cast only removes const */
    d->free((struct tc_description *)(uintptr_t)d);
}

static bool has_votes(const struct tc_description *d)
{
    for (uint32_t i = 0; i <= d->says_count; i++)
        if (d->rows[i].kind == TC_KIND_VOTE)
            return true;
    return false;
}

static bool has_rebind(const struct tc_description *d)
{
    for (uint32_t i = 0; i < d->says_count; i++)
        if (d->says[i].rebind > 0)
            return true;
    return false;
}

/* With keys that turncoat holds. */
static bool is_anything_signed(const struct tc_description *d)
{
    for (uint32_t i = 0; i < d->says_count; i++) {
        if (d->says[i].signing.given && !d->says[i].signing.by_adapter)
            return true;
        for (uint32_t k = 0; k < d->rows[i + 1].inner_count; k++)
            if (!d->says[i].inner[k].signing.by_adapter)
                return true;
    }
    return false;
}

/* The schemes for which a replica needs a key. Clients sign requests. */
static uint32_t find_key_schemes(const struct tc_description *d)
{
    uint32_t schemes = 0;
    for (uint32_t i = 0; i < d->says_count; i++) {
        const struct tc_signing *signing = &d->says[i].signing;
        if (signing->given && !signing->by_adapter && d->rows[i + 1].kind != TC_KIND_REQUEST)
            schemes |= 1u << signing->form.scheme;
        for (uint32_t k = 0; k < d->rows[i + 1].inner_count; k++)
            if (d->says[i].inner[k].signing.form.scheme == TC_SIGNATURE_BLS) /* it has a key of its own */
                schemes |= 1u << TC_SIGNATURE_BLS;
    }
    return schemes;
}

static void reset_state(const struct tc_protocol *self, uint64_t audit_max)
{
    tc_described_reset(open_protocol(self), audit_max);
}

static int apply_settings(const struct tc_protocol *self, const struct tc_cluster *cluster, struct tc_error *err)
{
    return tc_described_configure(open_protocol(self), cluster, err);
}

static void set_adapter(const struct tc_protocol *self, struct tc_adapter adapter)
{
    open_protocol(self)->adapter = adapter;
}

static void set_credentials(const struct tc_protocol *self, const struct tc_credentials *replicas)
{
    open_protocol(self)->nodes = replicas;
}

static enum tc_decision_source find_decided_by(const struct tc_description *d)
{
    if (d->is_model)
        return TC_DECIDED_BY_DRIVER;
    if (d->decided_by_reply)
        return TC_DECIDED_BY_REPLIES;
    if (d->endpoint)
        return d->endpoint_type ? TC_DECIDED_BY_CALL : TC_DECIDED_BY_ENDPOINT;
    return d->decided >= 0 ? TC_DECIDED_BY_LINES : TC_DECIDED_BY_NOTHING;
}

void tc_described_set_capabilities(struct tc_protocol *protocol)
{
    protocol->may_restart_views = true;
    protocol->may_share_slots = true;
    protocol->may_gossip = true;
    protocol->has_stated_powers = true;
    protocol->has_stated_leaders = true;
    protocol->has_stated_rules = true;
    protocol->has_large_frames = true;
    protocol->has_unknown_messages = true;
    protocol->has_partial_rows = true;
    protocol->has_nested_blocks = true;
    protocol->may_hide_requests = true;
    protocol->remembers_messages = true;
    protocol->has_unnamed_clients = true;
    protocol->trusts_links = true;
    protocol->has_partial_signatures = true;
    protocol->hides_views = true;
    protocol->may_hide_transfers = true;
    protocol->may_buffer_output = true;
    protocol->may_repeat_decisions = true;
}

bool tc_described_has_phase(const struct tc_description *d, int phase)
{
    for (uint32_t row = 1; row <= d->says_count; row++)
        if ((int)d->rows[row].phase == phase)
            return true;
    return false;
}

/* The library's attacks call two phases "prepare" and "commit". Where the rules have others, these stand for them. */
static void add_phase_words(struct tc_protocol *base, const struct tc_description *d)
{
    if (!d->rules || d->rules->first == d->rules->last)
        return;
    if (!tc_described_has_phase(d, TC_PHASE_PREPARE))
        base->prepare_word = d->rules->votes[d->rules->first].name;
    if (!tc_described_has_phase(d, TC_PHASE_COMMIT))
        base->commit_word = d->rules->votes[d->rules->last].name;
}

static void add_stated_capabilities(struct tc_protocol *base, const struct tc_description *d)
{
    base->decides_always = d->declares_always;
    base->has_gaps = d->is_sparse;
    base->reports_samples = d->reports_samples;
    /* A family has its own notion of proposers. */
    base->is_leaderless = d->is_leaderless || (d->own_oracles && !d->rules && d->leader <= 0);
    base->has_one_proposer = !base->is_leaderless && (d->rules || d->leader > 0 || d->has_rounds);
    base->has_lasting_views = d->rules && d->rules->enter.premise && !d->has_rounds;
    base->gossips = d->gossips;
    base->backs_off = d->backs_off;
    base->punishes = d->punishes;
    base->views_restart = d->has_rounds;
    base->first_round = d->has_rounds ? (uint8_t)d->first_round : 0;
    base->only_complains = d->rules && d->rules->complains;
    base->is_undecoded = d->frame.kind == TC_FRAME_RAW;
    base->is_whole_connection = d->frame.kind == TC_FRAME_CONNECTION;
    if (base->is_whole_connection && d->loss == TC_LOSS_RESYNCHRONISED) /* no stream outlasts such a message */
        base->loss = TC_LOSS_RETRANSMITTED;
    base->foreign_keys = is_anything_signed(d);
    base->key_schemes = find_key_schemes(d);
    base->has_foreign_key_files = !d->is_model;
    base->signs_without_keys = !base->foreign_keys;
    base->hides_decisions = base->decided_by == TC_DECIDED_BY_NOTHING && !has_votes(d);
    base->logs_once = d->logs_once;
    add_phase_words(base, d);
    base->may_prefer_udp = d->may_prefer_udp;
    base->authenticates_links = d->authenticates_links || (d->rules && d->rules->lazy.count > 0);
    base->may_hold_votes = tc_described_may_hold_votes;
    const struct tc_rules *chain = d->rules && d->rules->has_blocks ? d->rules : NULL;
    base->implies_ancestors = chain && d->is_sparse;
    base->has_late_votes = chain && !chain->leaves && chain->lock_phase == TC_PHASE_NONE && chain->lock_depth == 0;
    base->parent_view = chain && chain->parent_view ? tc_described_parent_view : NULL;
}

static void add_members(struct tc_protocol *base, const struct tc_description *d)
{
    base->quorum_of = tc_described_quorum_of;
    base->quorum_power = tc_described_quorum_power;
    base->members = d->power > 0 ? tc_described_members : NULL;
    base->votes_weigh = d->power > 0 || d->logs_members;
    base->has_epochs = d->has_epochs;
    base->logs_members = d->logs_members;
    base->logs_history = d->history > 0;
    base->may_time_decisions = d->decided >= 0 && d->mentions_time;
}

static void add_link(struct tc_protocol *base, const struct tc_description *d)
{
    base->transport = d->transport;
    base->http = &d->http;
    base->link = d->link;
    base->hello_names_dialler = d->link && tc_link_security(d->link);
    if (d->frame.kind == TC_FRAME_PIECE) {
        tc_named_set_functions(base);
    } else if (d->frame.kind == TC_FRAME_CALL) {
        base->fit = tc_described_fit;
        base->head = tc_described_head;
        base->path = tc_described_path;
    }
}

/* Sets what depends on single rows. */
static void index_rows(struct tc_described *p)
{
    const struct tc_description *d = p->description;
    for (uint32_t row = 1; row <= d->says_count; row++) {
        const struct tc_saying *says = &d->says[row - 1];
        uint8_t *plain = &p->plain_rows[d->rows[row].kind][d->rows[row].phase];
        if (!says->is_inline && (*plain == 0 || (d->says[*plain - 1].type && !says->type)))
            *plain = (uint8_t)row;
        p->has_typed_rows |= says->type != NULL;
        if (says->parent.kind != TC_TERM_NONE)
            p->base.parent = find_parent;
        if (says->is_hello) {
            p->base.hello = read_hello;
            p->base.hello_names_dialler = true;
        }
    }
    for (uint32_t number = 0; number < TC_ROWS_BY_NUMBER; number++) {
        const struct tc_field_value value = {.type = TC_FIELD_UINT, .uint_value = number};
        p->rows_by_number[number] = (uint8_t)tc_described_row(d, &value, false);
    }
}

/* Sets what inner signatures, recovered signers and names of values need. False: out of memory. */
static bool add_signers_and_names(struct tc_described *p)
{
    const struct tc_description *d = p->description;
    bool has_names = d->value_names[0] != NULL;
    for (uint32_t row = 1; row <= d->says_count; row++) {
        const struct tc_saying *says = &d->says[row - 1];
        p->recovers |= says->recovers_signers || says->signer.kind == TC_TERM_OF_SIGNATURE;
        has_names |= tc_names_are_used(says);
        if (says->inner)
            p->base.has_wrong_inner = tc_inner_is_wrong;
    }
    p->base.bind = tc_signers_bind;
    p->base.unbind = tc_signers_unbind;
    p->base.read_name = has_names ? tc_names_read : NULL;
    p->names = has_names ? tc_names_new() : NULL;
    p->signers = tc_signers_new();
    return p->signers && (p->names || !has_names);
}

struct tc_described *tc_described_new(const struct tc_description *description)
{
    struct tc_described *p = calloc(1, sizeof *p);
    if (!p)
        return NULL;
    p->description = description;
    p->seen = tc_seen_new();
    p->known = tc_members_new();
    tc_arena_init(&p->scratch, TC_MESSAGE_ARENA_MAX);
    tc_arena_init(&p->kept, TC_MESSAGE_ARENA_MAX);
    p->base = (struct tc_protocol){
        .name = description->name,
        .summary = description->summary,
        .rows = description->rows,
        .row_count = description->says_count + 1,
        .loss = description->loss,
        .decided_by = find_decided_by(description),
        .files = {description->path, description->schemas, description->schema_files, description->schema_file_count},
        .own_phases = description->own_phases,
        .own_phase_count = description->own_phase_count,
        .phase_order = description->phase_order[0] ? description->phase_order : NULL,
        .frame = tc_described_frame,
        .preamble = description->frame.preamble || description->frame.preamble_bytes ? tc_described_preamble : NULL,
        .rebind = has_rebind(description) ? tc_described_rebind : NULL,
        .failure = get_failure,
        .decode = tc_described_decode,
        .attribute = tc_described_attribute,
        .encode = tc_described_encode,
        .wrap = wrap_envelope,
        .split = tc_described_splits(description) ? tc_described_split : NULL,
        .sign = tc_described_sign,
        .verify = tc_described_verify,
        .perturb = tc_described_perturb,
        .vote_for = tc_described_vote_for,
        .set_place = tc_described_set_place,
        .relabel = tc_described_relabel,
        .editor = &tc_described_editor,
        .build = tc_described_build,
        .certificate = tc_described_certificate,
        .leader = find_leader,
        .proposer = find_proposer,
        .quorum = tc_described_quorum,
        .cost = count_messages,
        .recovery_bound_ns = find_recovery_bound,
        .find_unread = tc_described_find_unread,
        .justifier = description->rules ? &tc_described_justifier : NULL,
        .rules = description->rules ? description->rules->text : NULL,
        .own_oracles = description->own_oracles,
        .words = description->words,
        .settings = description->settings,
        .reset = reset_state,
        .auditor = description->auditor,
        .configure = apply_settings,
        .set_groups = tc_described_groups,
        .set_adapter = tc_described_needs_adapter(description) ? set_adapter : NULL,
        .set_credentials = set_credentials,
        .clone = clone,
        .free_clone = free_clone,
    };
    tc_described_set_capabilities(&p->base);
    add_stated_capabilities(&p->base, description);
    add_members(&p->base, description);
    add_link(&p->base, description);
    index_rows(p);
    if (p->seen && p->known && add_signers_and_names(p))
        return p;
    tc_described_free(p);
    return NULL;
}

void tc_described_free(struct tc_described *protocol)
{
    if (!protocol)
        return;
    tc_seen_free(protocol->seen);
    free(protocol->known);
    free(protocol->names);
    free(protocol->signers);
    tc_arena_free(&protocol->scratch);
    tc_arena_free(&protocol->kept);
    free(protocol);
}

void tc_described_reset(struct tc_described *protocol, uint64_t audit_max)
{
    tc_seen_clear(protocol->seen);
    tc_names_clear(protocol->names);
    tc_members_clear(protocol->known);
    memset(protocol->audits, 0, sizeof protocol->audits);
    protocol->type = (struct tc_reading){0};
    protocol->strays[0] = '\0';
    protocol->error = protocol->failure = protocol->frame_error = protocol->decided_error = (struct tc_error){0};
    protocol->audit_max = audit_max;
}

int tc_described_configure(struct tc_described *protocol, const struct tc_cluster *cluster, struct tc_error *err)
{
    const struct tc_description *d = protocol->description;
    if (!d->functions.configure || (!cluster->settings[0] && !(d->settings && d->settings[0])))
        return 0;
    tc_members_clear(protocol->known);
    return d->functions.configure(d->functions.self, cluster, err);
}

int tc_described_phase(const struct tc_description *d, const char *name)
{
    const struct tc_protocol named = {.own_phases = d->own_phases, .own_phase_count = d->own_phase_count};
    return tc_protocol_phase_find(&named, name);
}

struct tc_described *tc_described_of(const struct tc_protocol *protocol)
{
    return protocol && protocol->reset == reset_state ? open_protocol(protocol) : NULL;
}
