/* The description of a halt: which replicas wait, and of each its state, what it last sent, and what it lacks.
 * reference/manual/keys/result.md defines these parts and their limits. */
#include "lacks.h"

#include <stdlib.h>
#include <string.h>

#define WAIT_MIN_NS UINT64_C(1000000000) /* without an execution, before a replica counts as waiting */
#define STEP_KINDS  ((2u << TC_KIND_VIEW_CHANGE) - (1u << TC_KIND_PROPOSE)) /* from proposals to view changes */
#define SYNC_SHOWN  3u
#define TEXT_MAX    1024u

static void describe_state(const struct tc_waiter *o)
{
    const struct tc_faults *faults = &o->s->faults;
    tc_text_add(o->t, "%s",
                tc_nodeset_has(&faults->down, o->node)         ? "down or paused; "
                : tc_nodeset_has(&faults->signed_for, o->node) ? "traitor; "
                : tc_nodeset_has(&faults->liveness, o->node)   ? "faulty or cut off; "
                                                               : "");
    tc_text_add(o->t, o->r->has_executed ? "executed " : "no execution seen");
    if (o->r->has_executed) {
        tc_text_add(o->t, "%s", tc_say_sequence(o->s->protocol, o->r->executed).text);
        tc_halt_add_seconds(o->t, " at ", o->r->executed_ns);
    }
    if (o->r->restart_ns > 0)
        tc_halt_add_seconds(o->t, "; restarted at ", o->r->restart_ns);
    if (o->r->is_asking || o->r->has_view) {
        tc_text_add(o->t, o->r->is_asking ? "; asks for " : "; in ");
        tc_text_view(o->t, o->s->protocol, o->r->is_asking ? o->r->asked : o->r->view);
    }
    if (!tc_nodeset_has(&faults->down, o->node))
        tc_lacks_commitment(o);
}

static void add_latest(const struct tc_waiter *o, uint32_t type)
{
    const struct tc_latest *latest = &o->r->latest[type];
    const char *name = tc_halt_type_name(o->s, type);
    tc_text_add(o->t, "%s%s%s", o->t->len > 0 ? "; " : "", strspn(name, "0123456789") ? "type " : "", name);
    tc_text_add(o->t, latest->has_view || latest->has_sequence ? " for " : "");
    tc_text_place(o->t, o->s->protocol, latest->has_view ? &latest->view : NULL,
                  latest->has_sequence ? &latest->sequence : NULL);
    if (!latest->has_view && !latest->has_sequence) { /* its messages may differ */
        tc_halt_add_seconds(o->t, ", the last at ", latest->last_ns);
        return;
    }
    if (latest->times > 1)
        tc_text_add(o->t, ", %u times", latest->times);
    tc_halt_add_seconds(o->t, latest->times > 1 ? " until " : ", once, at ", latest->last_ns);
    struct tc_nodeset reached = latest->to;
    const struct tc_nodeset members = tc_group_members(o->env.cluster, tc_group_chosen(o->env.cluster));
    tc_nodeset_union(&reached, &o->s->faults.down);
    tc_nodeset_add(&reached, o->node);
    if (!tc_nodeset_subset(&members, &reached)) {
        tc_text_add(o->t, ", only to ");
        tc_text_ranges(o->t, &latest->to);
    }
}

/* A replica that is behind usually has to ask for what it has missed. */
static void add_missing_transfer(const struct tc_waiter *o)
{
    const struct tc_protocol *protocol = o->s->protocol;
    uint32_t count = 0;
    if (!o->r->has_executed || o->r->executed >= tc_halt_front(o) || o->r->sync_ns > o->r->executed_ns ||
        tc_nodeset_has(&o->s->faults.down, o->node))
        return;
    for (size_t i = 0; i < protocol->row_count; i++)
        if (protocol->rows[i].kind == TC_KIND_SYNC && count++ < SYNC_SHOWN)
            tc_text_add(o->t, count == 1 ? "; since its last execution no message for catching up (%s" : ", %s",
                        protocol->rows[i].name);
    tc_text_add(o->t, "%s", count > SYNC_SHOWN ? ", …)" : count > 0 ? ")" : "");
}

/* Of the types of these kinds (bits), the one in which it advanced last; TC_STANDING_TYPES: it has sent none. */
static uint32_t choose_type(const struct tc_waiter *o, uint32_t kinds, uint32_t shown)
{
    uint32_t best = TC_STANDING_TYPES;
    for (uint32_t type = 0; type < TC_STANDING_TYPES && type < o->s->protocol->row_count; type++)
        if (o->r->latest[type].times > 0 && type != shown && (kinds >> o->s->protocol->rows[type].kind & 1u) &&
            (best == TC_STANDING_TYPES || o->r->latest[type].first_ns >= o->r->latest[best].first_ns))
            best = type;
    return best;
}

/* Its last two steps, so that repetitions and other traffic do not hide them; and how it tries to catch up. */
static void describe_sent(const struct tc_waiter *o)
{
    const bool is_behind = o->r->executed < tc_halt_front(o) && o->r->sync_ns > o->r->executed_ns;
    const uint32_t step = choose_type(o, STEP_KINDS, TC_STANDING_TYPES);
    const uint32_t types[] = {step < TC_STANDING_TYPES ? step : choose_type(o, ~(1u << TC_KIND_SYNC), step),
                              choose_type(o, STEP_KINDS, step),
                              choose_type(o, is_behind ? 1u << TC_KIND_SYNC : 0, step)};
    for (size_t i = 0; i < sizeof types / sizeof *types; i++)
        if (types[i] < TC_STANDING_TYPES)
            add_latest(o, types[i]);
    if (o->s->protocol->is_undecoded)
        tc_text_add(o->t, "not known: no message is read");
    else if (o->r->sent_ns == TC_NEVER_NS)
        tc_text_add(o->t, "nothing to another replica");
    else if (o->t->len == 0)
        tc_halt_add_seconds(o->t, "another message, at ", o->r->sent_ns);
    add_missing_transfer(o);
}

static void add_lack(struct tc_waiter *o, json_t *lacks, void (*describe)(const struct tc_waiter *))
{
    *o->t = tc_text_begin(o->t->buffer, o->t->size);
    describe(o);
    json_array_append_new(lacks, tc_json_text(o->t->buffer));
}

/* A replica that asks for a view waits for that. One that is behind lacks its next sequence number in any case. */
static json_t *describe_replica(const struct tc_standing *s, uint16_t node, struct tc_cluster *group)
{
    char text[TEXT_MAX];
    struct tc_text t = tc_text_begin(text, sizeof text);
    struct tc_waiter o = {.s = s, .r = &s->replicas[node], .node = node, .env = *s->env, .t = &t};
    json_t *row = json_object(), *lacks = json_array();
    tc_group_select(s->env->cluster, tc_group_of(s->env->cluster, node), group);
    o.env.cluster = group;
    describe_state(&o);
    tc_json_set(row, "replica", json_integer(node));
    tc_json_set(row, "state", tc_json_text(text));
    t = tc_text_begin(text, sizeof text);
    describe_sent(&o);
    tc_json_set(row, "sent", tc_json_text(text));
    const bool can_step = !tc_nodeset_has(&s->faults.down, node) && s->step_count > 0;
    if (can_step && tc_lacks_view(&o))
        add_lack(&o, lacks, tc_lacks_view_change);
    if (can_step && (!tc_lacks_view(&o) || (o.r->executed < tc_halt_front(&o) && !s->protocol->parent)))
        add_lack(&o, lacks, tc_lacks_decision);
    tc_json_set(row, "lacks", lacks);
    return row;
}

/* A replica that has only caught up with others has waited as long as these. */
static uint64_t measure_wait(const struct tc_standing *s, uint32_t node, uint64_t now_ns)
{
    const struct tc_stand *r = &s->replicas[node];
    uint64_t since_ns = r->executed_ns;
    for (uint32_t peer = 0; r->has_executed && peer < s->n; peer++)
        if (s->replicas[peer].has_executed && s->replicas[peer].executed == r->executed &&
            tc_group_of(s->env->cluster, peer) == tc_group_of(s->env->cluster, node) &&
            s->replicas[peer].executed_ns < since_ns)
            since_ns = s->replicas[peer].executed_ns;
    return now_ns > since_ns ? now_ns - since_ns : 0;
}

json_t *tc_standing_describe(struct tc_standing *s, uint64_t now_ns)
{
    enum { LONGEST, OTHERS, FAULTY, RANKS };
    struct tc_nodeset waiting = {0}, deciding = {0};
    uint64_t waits_ns[TC_REPLICAS_MAX] = {0}, longest_ns = 0;
    const struct tc_nodeset faulty = tc_nodeset_without(&s->faults.liveness, &s->faults.joining);
    now_ns = now_ns > s->now_ns ? now_ns : s->now_ns;
    for (uint32_t node = 0; node < s->n; node++) {
        waits_ns[node] = measure_wait(s, node, now_ns);
        if (!tc_nodeset_has(&faulty, node) || tc_nodeset_count(&faulty) >= s->n)
            longest_ns = waits_ns[node] > longest_ns ? waits_ns[node] : longest_ns;
    }
    struct tc_cluster *group = longest_ns >= WAIT_MIN_NS ? malloc(sizeof *group) : NULL;
    if (!group)
        return NULL;
    json_t *rows = json_array();
    for (int rank = LONGEST; rank < RANKS; rank++)
        for (uint32_t node = 0; node < s->n; node++) {
            const bool is_faulty = tc_nodeset_has(&faulty, node);
            const bool is_waiting = waits_ns[node] >= WAIT_MIN_NS / 2 && waits_ns[node] >= longest_ns / 4;
            if (rank != (is_faulty ? FAULTY : waits_ns[node] >= longest_ns - longest_ns / 4 ? LONGEST : OTHERS))
                continue;
            tc_nodeset_add(is_waiting ? &waiting : &deciding, is_waiting && rank != LONGEST ? TC_NODE_NONE : node);
            if (is_waiting)
                json_array_append_new(rows, describe_replica(s, (uint16_t)node, group));
        }
    free(group);
    s->waiting = waiting;
    s->resumed_ns = TC_NEVER_NS;
    return json_pack("{so so so}", "time_ns", tc_json_time(now_ns), "waiting", rows, "deciding",
                     tc_json_nodes(&deciding));
}
