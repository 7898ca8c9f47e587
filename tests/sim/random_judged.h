/* Random runs (random_lab.h) that the protocol's justifier observes: it must not report correct replicas. */
#ifndef TC_TEST_RANDOM_JUDGED_H
#define TC_TEST_RANDOM_JUDGED_H

#include "proxy/protocol/powers.h"
#include "proxy/protocol/protocol.h"
#include "random_lab.h"

#define STALL_NS (30000 * MS)

/* ---- the justifier observes the run and must not report correct replicas ---- */

struct observer {
    const struct tc_protocol *protocol;
    struct tc_lab *lab;
    struct tc_justifier *justifier;
    struct tc_powers *powers; /* NULL: every replica has one vote */
    struct tc_nodeset traitors;
    struct tc_arena arena;
    uint64_t judged, unjudged;
};

static inline void on_breach(void *self, const struct tc_breach *breach)
{
    struct observer *w = self;
    if (!tc_nodeset_has(&w->traitors, breach->replica))
        tc_lab_fail(w->lab, "justification: %s (%s)", breach->text, breach->rule);
}

static inline bool decode_frame(struct observer *w, uint16_t from, uint16_t to, struct tc_slice frame,
                                struct tc_message *m)
{
    tc_arena_reset(&w->arena);
    *m = (struct tc_message){.from = from, .to = to};
    return w->protocol->decode(w->protocol, frame, &w->arena, m) == 0;
}

static inline void on_sent(void *self, uint16_t from, uint16_t to, struct tc_slice frame)
{
    struct observer *w = self;
    struct tc_message m;
    if (w->lab && decode_frame(w, from, to, frame, &m))
        w->protocol->justifier->sent(w->justifier, from, &m);
}

static inline void on_delivered(void *self, uint16_t from, uint16_t to, struct tc_slice frame)
{
    struct observer *w = self;
    struct tc_message m;
    if (!w->lab || to >= TC_CLIENT_FIRST || !decode_frame(w, from, to, frame, &m))
        return;
    m.touched = true; /* the lab does not tell which messages were changed */
    w->protocol->justifier->delivered(w->justifier, to, &m, false);
}

static inline void on_observed(void *self, uint16_t node, const struct tc_observation *observation)
{
    struct observer *w = self;
    struct tc_observation copy = *observation;
    copy.node = node;
    if (w->powers && copy.kind == TC_OBS_MEMBER)
        tc_powers_tell(w->powers, &copy);
    if (w->lab)
        w->protocol->justifier->observed(w->justifier, &copy);
}

static inline void observer_begin(struct observer *w, struct tc_lab_options *options)
{
    w->protocol = tc_protocol_find(options->protocol);
    w->traitors = options->traitors;
    tc_arena_init(&w->arena, 64u << 20);
    options->watch =
        (struct tc_lab_watch){.sent = on_sent, .delivered = on_delivered, .observed = on_observed, .self = w};
}

static inline void observer_attach(struct observer *w, struct tc_lab *lab)
{
    struct tc_protocol_env env = *tc_lab_env(lab);
    w->powers = w->protocol->votes_weigh ? tc_powers_new(env.cluster, NULL) : NULL;
    env.powers = w->powers;
    env.protocol = w->protocol;
    w->justifier = w->protocol->justifier->create(&env, on_breach, w);
    assert_non_null(w->justifier);
    w->lab = lab;
}

static inline void observer_end(struct observer *w)
{
    uint64_t late;
    if (w->protocol->justifier->finish)
        w->protocol->justifier->finish(w->justifier);
    w->protocol->justifier->counts(w->justifier, &w->judged, &w->unjudged, &late);
    w->protocol->justifier->destroy(w->justifier);
    tc_powers_free(w->powers);
    tc_arena_free(&w->arena);
}

/* ---- one run ---- */

static inline void run_recovery_phase(struct tc_lab *lab, uint64_t seed, const struct tc_lab_options *options)
{
    begin_recovery_phase(lab, seed, options);
    /* With silent leaders in every rotation a client may get only one answer a rotation, but it must get that one. */
    uint64_t answered = tc_lab_answered(lab), since = tc_lab_now(lab);
    while (!tc_lab_failure(lab) && tc_lab_outstanding(lab) > 0 && tc_lab_now(lab) - since < STALL_NS) {
        tc_lab_run(lab, tc_lab_now(lab) + 100 * MS);
        if (tc_lab_answered(lab) > answered)
            since = tc_lab_now(lab);
        answered = tc_lab_answered(lab);
    }
    if (tc_lab_outstanding(lab) > 0)
        tc_lab_fail(lab, "liveness: %llu requests wait, and none was answered in %llu s of peace",
                    (unsigned long long)tc_lab_outstanding(lab), (unsigned long long)(STALL_NS / 1000 / MS));
    tc_lab_run(lab, tc_lab_now(lab) + 10000 * MS);
}

/* Makes the cluster of `options`, runs both phases, and prints what failed. `strategy`: of the traitors, for that. */
static inline bool run_judged(uint64_t seed, bool verbose, struct tc_lab_options *options, uint32_t strategy,
                              struct totals *totals)
{
    struct observer w = {.lab = NULL};
    observer_begin(&w, options);
    struct tc_lab *lab = tc_lab_new(options);
    observer_attach(&w, lab);
    tc_lab_verbose(lab, verbose);
    for (uint32_t i = 0; i < options->cluster.client_count; i++)
        tc_lab_load(lab, i, 10 + (uint32_t)(draw(seed, 80, i) % 100));
    run_fault_phase(lab, seed, options->cluster.n);
    run_recovery_phase(lab, seed, options);
    check_caught_up(lab, options, options->cluster.window);
    observer_end(&w);
    const bool good = !tc_lab_failure(lab);
    if (!good) {
        fprintf(stderr, "TC_SEED=%llu (%s, n=%u, %u traitors, strategy %u): %s\n", (unsigned long long)seed,
                options->protocol, options->cluster.n, tc_nodeset_count(&options->traitors), strategy,
                tc_lab_failure(lab));
        tc_lab_dump(lab);
    }
    totals->judged += w.judged;
    totals->unjudged += w.unjudged;
    add_totals(totals, lab);
    tc_lab_free(lab);
    return good;
}

#endif
