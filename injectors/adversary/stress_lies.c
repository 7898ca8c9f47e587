/* The messages that the traitor of the strategy `stress` makes: mutations, additional messages, floods. */
#include "stress.h"

#include "injectors/forge.h"
#include "proxy/base/meter.h"

#include <stdlib.h>
#include <string.h>

#define FLOOD_BYTES_MAX ((size_t)8 << 20)
#define SCRATCH_MAX     ((size_t)4 << 20)

enum { SET_SHARE = 10, SET_TEMPLATE, SET_FIELD, SET_FIRST, SET_STEP };

/* ---- mutations ---- */

/* A quarter of the mutations get a second one. After that of a proposal, the protocol may compute its digest anew. */
static int mutate_message(struct tc_adversary *a, const struct tc_message *m, uint64_t hash, struct tc_arena *arena,
                          struct tc_slice *frame)
{
    const struct tc_mutator *mutator = &a->base.mutator;
    const uint32_t operators = TC_OPERATORS_ANY & ~(1u << TC_OP_CORRUPT);
    struct tc_message first = {.from = m->from, .to = m->to, .touched = true};
    struct tc_slice second;
    enum tc_operator op;
    const int rc = tc_random_below(hash, 4) > 0
                       ? tc_mutate_field(mutator, tc_random_mix(hash, 1), m, arena, frame)
                       : tc_mutate_any(mutator, operators, tc_random_mix(hash, 1), m, arena, frame, &op);
    if (rc != 0 || (hash & 3) > 0 || mutator->protocol->decode(mutator->protocol, *frame, arena, &first) != 0 ||
        first.statement_count == 0)
        return rc;
    const bool is_repaired = first.statements[0].kind == TC_KIND_PROPOSE && hash & 12;
    if ((is_repaired ? tc_mutate(mutator, TC_OP_PERTURB, tc_random_mix(hash, 2), &first, arena, &second)
                     : tc_mutate_field(mutator, tc_random_mix(hash, 2), &first, arena, &second)) == 0)
        *frame = second;
    return 0;
}

/* Messages that a cluster sends only after a fault. */
static bool is_rare(const struct tc_message *m)
{
    const enum tc_kind kind = m->statements[0].kind;
    return kind == TC_KIND_SYNC || kind == TC_KIND_OTHER || kind == TC_KIND_VIEW_CHANGE || kind == TC_KIND_NEW_VIEW;
}

/* A rare message is taken every second time; another one every second, eighth or 32nd time, as the run has drawn. */
static bool is_taken(const struct tc_adversary *a, enum tc_stress_part part, const struct tc_message *m, uint64_t hash)
{
    const uint64_t of = is_rare(m) ? 2 : UINT64_C(2) << 2 * tc_stress_draw(a, part, SET_SHARE, 3);
    return tc_random_below(tc_random_mix(hash, part), of) == 0;
}

void tc_stress_mutate(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    struct tc_slice frame;
    const uint64_t hash = a->base.config.seed & 1
                              ? tc_adversary_hash_delivery(&a->base, m)
                              : tc_random_mix(tc_adversary_hash_message(&a->base, m), m->occurrence);
    if (tc_adversary_is_traitor_message(&a->base, m) && m->from < a->base.n && is_taken(a, STRESS_MUTATE, m, hash) &&
        mutate_message(a, m, hash, plan->arena, &frame) == 0)
        tc_adversary_replace(plan, frame, "mutated");
}

/* ---- additional messages ---- */

/* The message as the traitor's own. A request stays one of a client, which must be a traitor too. */
static bool adopt_message(struct tc_adversary *a, const struct tc_message *m, struct tc_arena *arena,
                          struct tc_message *out)
{
    const struct tc_adversary_config *config = &a->base.config;
    const struct tc_statement *s = m->statements;
    struct tc_error err = {0};
    if (m->statement_count == 0 || s->kind == TC_KIND_REPLY || s->type >= config->protocol->row_count ||
        !tc_mutate_is_signed(&config->protocol->rows[s->type]))
        return false;
    const uint16_t signer = s->kind == TC_KIND_REQUEST ? m->sender : a->base.traitor;
    if (tc_forge_sign(config->protocol, &config->env, config->ledger, m, signer, arena, out, &err) != 0)
        return false;
    out->from = a->base.traitor;
    return true;
}

/* A message of any type: an earlier one, or an empty one if none was sent. */
static bool draw_template(struct tc_adversary *a, uint64_t hash, struct tc_arena *arena, struct tc_message *out)
{
    const struct tc_protocol *protocol = a->base.config.protocol;
    const uint8_t type = (uint8_t)tc_random_below(hash, protocol->row_count);
    const struct tc_memory_item *item = tc_memory_pick(a->base.delivered, type, TC_NODE_NONE, tc_random_mix(hash, 1));
    struct tc_message m = {.touched = true};
    if (item)
        return tc_mutate_recall(&a->base.mutator, item, arena, &m) == 0 && adopt_message(a, &m, arena, out);
    return protocol->build && protocol->build(protocol, protocol->rows[type].name, arena, &m) == 0 &&
           adopt_message(a, &m, arena, out);
}

/* A copy of a rare message races the original: its receiver is waiting for such a one. */
void tc_stress_inject(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    const uint64_t hash = tc_random_mix(tc_adversary_hash_delivery(&a->base, m), 1);
    struct tc_message own;
    struct tc_slice frame;
    if (m->to >= a->base.n || tc_adversary_is_traitor(&a->base, m->to) || m->from == a->base.traitor ||
        (m->to != a->victim && !is_rare(m)) || !is_taken(a, STRESS_INJECT, m, hash))
        return;
    const bool is_copy = is_rare(m) ? hash >> 8 & 7 : hash >> 8 & 1;
    if ((is_copy ? adopt_message(a, m, plan->arena, &own)
                 : draw_template(a, tc_random_mix(hash, 2), plan->arena, &own)) &&
        mutate_message(a, &own, tc_random_mix(hash, 3), plan->arena, &frame) == 0)
        tc_adversary_send(plan, a->base.traitor, m->to, frame);
}

/* ---- floods ---- */

/* Writes `count` messages in which one field counts up from near or far, or the same message each time. Returns the
 * number of bytes; 0: the message has no such field, or they do not fit. */
static size_t write_series(struct tc_adversary *a, const struct tc_message *m, uint64_t count, uint8_t *bytes,
                           size_t size)
{
    const struct tc_cluster *cluster = a->base.config.env.cluster;
    const uint64_t turn = (uint64_t)cluster->n * cluster->checkpoint_interval; /* keeps the leader, and a checkpoint */
    const uint64_t steps[] = {0, 1, 1, turn}, firsts[] = {0, 0, turn * cluster->window, turn << 20};
    const uint64_t step = steps[tc_stress_draw(a, STRESS_FLOOD, SET_STEP, 4)],
                   first = firsts[tc_stress_draw(a, STRESS_FLOOD, SET_FIRST, 4)],
                   field = tc_stress_hash(&a->base.config, STRESS_FLOOD, SET_FIELD);
    struct tc_arena scratch;
    size_t len = 0;
    uint64_t made = 0;
    tc_arena_init(&scratch, SCRATCH_MAX);
    for (struct tc_slice frame; made < count; made++, len += frame.len) {
        tc_arena_reset(&scratch);
        if (tc_mutate_advance(&a->base.mutator, field, first + step * (made + 1), m, &scratch, &frame) != 0 ||
            frame.len > size - len)
            break;
        memcpy(bytes + len, frame.data, frame.len);
    }
    tc_arena_free(&scratch);
    return made == count ? len : 0;
}

/* One action with all frames, so that they arrive between two decisions and shrink as one. */
void tc_stress_flood(struct tc_adversary *a, const struct tc_message *m, struct tc_plan *plan)
{
    const uint64_t hash = tc_random_mix(tc_stress_hash(&a->base.config, STRESS_FLOOD, SET_TEMPLATE), m->key);
    const uint64_t count = tc_meter_flood_frames(a->base.config.env.cluster->window) + 2 * (uint64_t)TC_METER_FRAMES;
    struct tc_message own;
    if (m->to != a->victim ||
        !(hash & 1 ? adopt_message(a, m, plan->arena, &own) : draw_template(a, hash, plan->arena, &own)))
        return;
    a->parts &= ~(1u << STRESS_FLOOD);
    const size_t size = (size_t)count * (own.frame.len + 32); /* a larger number is longer */
    uint8_t *bytes = size <= FLOOD_BYTES_MAX ? malloc(size) : NULL;
    const size_t len = bytes ? write_series(a, &own, count, bytes, size) : 0;
    if (len > 0)
        tc_adversary_send(plan, a->base.traitor, m->to, (struct tc_slice){bytes, len});
    free(bytes);
}
