/* One process of a hunt: executes runs, counts them, and sends records to the parent. Processes share only the request,
 * which each has from before the fork. */
#define _GNU_SOURCE
#include "hunt.h"
#include "oracles/metrics/coverage.h"
#include "proxy/base/random.h"
#include "proxy/net/loop.h"

#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SUMS_PERIOD_NS UINT64_C(100000000) /* between two records with sums */

struct worker {
    const struct tc_hunt_request *request;
    struct tc_trial *trials[TC_HUNT_STRATEGIES_MAX];
    uint64_t limit;
    int orders, records;
    struct tc_hunt_record record;
    uint64_t sent_ns, deadline_ns;
};
_Static_assert(sizeof(struct tc_hunt_record) <= 4096, "a record is one write to a pipe");

/* Processor time of this process, so that the load of the machine does not change the measured speed. */
static uint64_t busy_ns(void)
{
    struct timespec now;
    clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &now);
    return (uint64_t)now.tv_sec * 1000000000 + (uint64_t)now.tv_nsec;
}

uint64_t tc_hunt_seed(uint64_t seed, uint64_t index)
{
    /* 48 bits: long enough to be unique in a hunt, short enough to type. */
    return tc_random_mix(tc_random_mix_text(seed, "hunt"), index) >> 16;
}

uint32_t tc_hunt_strategy(const struct tc_hunt_request *request, uint64_t index)
{
    return (uint32_t)(index % request->strategy_count);
}

/* The protocol of the run if its index depends on the greedy search; otherwise NULL. */
static const struct tc_protocol *find_searched_protocol(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_adversary_class *strategy = request->strategies[tc_hunt_strategy(request, index)];
    return strategy == tc_adversary_find("performance") ? tc_protocol_find(request->scenario->cluster.protocol) : NULL;
}

uint64_t tc_hunt_index(const struct tc_hunt_request *request, uint64_t index)
{
    const struct tc_protocol *protocol = find_searched_protocol(request, index);
    const uint64_t run = index / request->strategy_count;
    return protocol ? tc_greedy_index(request->greedy, protocol, run) : run;
}

int tc_hunt_open_trial(const struct tc_hunt_request *request, uint32_t strategy, struct tc_trial **out,
                       struct tc_error *err)
{
    const struct tc_trial_setup setup = {.scenario = request->scenario,
                                         .lua_dir = request->run->lua_dir,
                                         .strategy = request->strategies[strategy],
                                         .limits = request->limits,
                                         .decisions_max = request->header.decisions_max,
                                         .ed25519 = request->run->ed25519};
    return tc_trial_new(&setup, out, err);
}

int tc_hunt_measure(const struct tc_hunt_request *request, uint64_t index, struct tc_trial *trial, struct tc_error *err)
{
    const struct tc_protocol *protocol = find_searched_protocol(request, index);
    if (!protocol || request->greedy->ended ||
        request->greedy->round_count >= tc_greedy_needs(protocol, index / request->strategy_count))
        return 0;
    const int status = tc_greedy_step(request->greedy, trial, protocol, err);
    return status < 0 ? status : 1;
}

/* Ends the process if the parent has closed the pipe, because no further result can be used. */
static void send_record(struct worker *w, int kind)
{
    w->record.kind = kind;
    if (write(w->records, &w->record, sizeof w->record) != (ssize_t)sizeof w->record)
        _exit(0);
    if (kind != TC_HUNT_SUMS && kind != TC_HUNT_DONE)
        return; /* only SUMS and DONE report sums, together with `next`, from which a resumed hunt continues */
    memset(w->record.sums, 0, sizeof w->record.sums);
    w->sent_ns = tc_loop_clock_ns();
}

/* Reads new limits; the lowest counts. False if the pipe was closed, which means: stop. */
static bool read_limit(struct worker *w)
{
    uint64_t limit;
    for (;;) {
        const ssize_t n = read(w->orders, &limit, sizeof limit);
        if (n == 0)
            return false;
        if (n != (ssize_t)sizeof limit)
            return true;
        if (limit < w->limit)
            w->limit = limit;
    }
}

/* `first` may be NULL. The violated oracles are sent with the first record of a run only. */
static void send_finding(struct worker *w, const struct tc_trial_result *result, const struct tc_finding *first,
                         bool is_unprovoked)
{
    struct tc_hunt_record *r = &w->record;
    r->is_unprovoked = is_unprovoked;
    snprintf(r->oracle, sizeof r->oracle, "%s", first ? first->oracle : "unknown");
    snprintf(r->text, sizeof r->text, "%s", first ? first->text : result->summary.sentence);
    snprintf(r->because, sizeof r->because, "%s", first ? first->because : "");
    r->rule[0] = 0;
    if (first)
        tc_finding_cause(first, r->rule, sizeof r->rule);
    send_record(w, TC_HUNT_FOUND);
    memset(r->violated, 0, sizeof r->violated);
}

static bool is_first_of_rule(const struct tc_judgement *j, size_t at)
{
    char rule[96], other[96];
    tc_finding_cause(&j->findings[at], rule, sizeof rule);
    for (size_t i = 0; i < at; i++)
        if (strcmp(tc_finding_cause(&j->findings[i], other, sizeof other), rule) == 0)
            return false;
    return true;
}

/* Sends each rule of the run that is broken without any attack. Returns the earliest of the other findings, or NULL. */
static const struct tc_finding *send_unprovoked(struct worker *w, const struct tc_trial_result *result)
{
    const struct tc_finding *first = NULL;
    for (size_t i = 0; i < tc_judge_count(result->judge); i++) {
        const struct tc_judgement *j = tc_judge_get(result->judge, i);
        for (size_t k = 0; j->status == TC_VIOLATED && k < j->finding_count; k++) {
            const struct tc_finding *f = &j->findings[k];
            if (!is_first_of_rule(j, k))
                continue;
            if (tc_hunt_is_unprovoked(&w->request->unprovoked, f))
                send_finding(w, result, f, true);
            else if (!first || f->order < first->order)
                first = f;
        }
    }
    return first;
}

static void send_violation(struct worker *w, uint64_t index, const struct tc_trial_result *result)
{
    struct tc_hunt_record *r = &w->record;
    const struct tc_finding *first = result->summary.first;
    r->index = index;
    const struct tc_protocol *protocol = tc_protocol_find(w->request->scenario->cluster.protocol);
    for (size_t i = 0; i < TC_HUNT_ORACLES_MAX && tc_oracle_at(protocol, i); i++)
        if (tc_hunt_is_violated(result, tc_oracle_at(protocol, i)->name, ""))
            r->violated[i / 64] |= UINT64_C(1) << (i % 64);
    if (!first || !tc_hunt_is_unprovoked(&w->request->unprovoked, first) || (first = send_unprovoked(w, result)))
        send_finding(w, result, first, false);
}

static void add_run(struct tc_hunt_sum *sum, const struct tc_trial_result *result, uint64_t took_ns)
{
    sum->runs++;
    sum->violated += result->summary.status == TC_VIOLATED;
    sum->expected += result->summary.status == TC_EXPECTED;
    sum->inconclusive += result->effective == 0;
    sum->effective += result->effective;
    for (int verb = 0; verb < TC_VERB_COUNT; verb++)
        sum->choices += result->engine_stats.asked[verb];
    sum->decided += result->decided;
    sum->busy_ns += took_ns;
}

static void send_round(struct worker *w, uint32_t round)
{
    w->record.round = round;
    w->record.slowest = w->request->greedy->rounds[round - 1];
    send_record(w, TC_HUNT_SLOWEST);
}

/* Whether limit, deadline and parent permit another run. */
static bool can_continue(struct worker *w)
{
    return read_limit(w) && w->record.next < w->limit && tc_loop_clock_ns() < w->deadline_ns;
}

/* Measures the actions that the run's index depends on. 1: done; 0: the hunt ends before. */
static int measure_actions(struct worker *w, uint64_t index, struct tc_error *err)
{
    const struct tc_greedy *greedy = w->request->greedy;
    struct tc_trial *trial = w->trials[tc_hunt_strategy(w->request, index)];
    for (;;) {
        const uint32_t rounds = greedy->round_count;
        const int status = tc_hunt_measure(w->request, index, trial, err);
        if (status <= 0)
            return status < 0 ? status : 1;
        if (greedy->round_count > rounds)
            send_round(w, greedy->round_count);
        if (!can_continue(w))
            return 0;
    }
}

static int execute_run(struct worker *w, uint64_t index, struct tc_error *err)
{
    const struct tc_hunt_request *request = w->request;
    const uint32_t s = tc_hunt_strategy(request, index);
    struct tc_trial_result result;
    const uint64_t began_ns = busy_ns();
    const struct tc_trial_request run = {.seed = tc_hunt_seed(request->seed, index),
                                         .index = tc_hunt_index(request, index)};
    const int status = tc_trial_run(w->trials[s], &run, &result, err);
    if (status < 0)
        return status;
    for (size_t i = 0; result.summary.status != TC_VIOLATED && i < tc_judge_count(result.judge); i++)
        if (tc_judge_get(result.judge, i)->result.has_failed) /* else the hunt would pass without this oracle */
            return tc_error_set(err, TC_ESCRIPT, "%s", tc_judge_get(result.judge, i)->result.reason);
    add_run(&w->record.sums[s], &result, busy_ns() - began_ns);
    if (result.summary.status == TC_VIOLATED)
        send_violation(w, index, &result);
    return 0;
}

static int open_trials(struct worker *w, struct tc_error *err)
{
    int status = 0;
    for (uint32_t s = 0; status == 0 && s < w->request->strategy_count; s++)
        status = tc_hunt_open_trial(w->request, s, &w->trials[s], err);
    return status;
}

_Noreturn void tc_hunt_worker(const struct tc_hunt_request *request, uint64_t first, uint64_t step,
                              uint64_t deadline_ns, int orders, int records)
{
    static struct worker w;
    static struct tc_error err;
    w.request = request;
    w.limit = request->runs ? request->runs : UINT64_MAX;
    w.orders = orders;
    w.records = records;
    w.sent_ns = tc_loop_clock_ns();
    w.deadline_ns = deadline_ns;
    signal(SIGINT, SIG_IGN); /* the terminal sends it to all processes; the parent stops the workers */
    signal(SIGTERM, SIG_IGN);
    fcntl(orders, F_SETFL, O_NONBLOCK);
    int status = open_trials(&w, &err);
    w.record.next = first;
    while (status == 0 && can_continue(&w)) {
        w.record.index = w.record.next;
        const int ready = measure_actions(&w, w.record.next, &err);
        if (ready == 0)
            break;
        status = ready < 0 ? ready : execute_run(&w, w.record.next, &err);
        w.record.next += step;
        if (status == 0 && tc_loop_clock_ns() - w.sent_ns > SUMS_PERIOD_NS)
            send_record(&w, TC_HUNT_SUMS);
    }
    if (status < 0) {
        snprintf(w.record.text, sizeof w.record.text, "%s", err.text);
        send_record(&w, TC_HUNT_FAILED);
    }
    send_record(&w, TC_HUNT_DONE);
    _exit(0);
}
