/* Which values say something about a program that runs on a modelled processor.
 *
 * The model charges each turn of a thread the same, whatever it computes. A value that consists largely of these
 * charges is a property of the model. Rates are examined in windows, because a long stall would otherwise hide that all
 * decisions of a phase were made as fast as the model allows.
 *
 * 'turncoat help modelled' lists the values that count as modelled. */
#include "internal.h"

#include <assert.h>
#include <string.h>

#define WINDOW_NS UINT64_C(100000000) /* least length of a window, unless a phase ends it */
#define SMALL     5                   /* a part is small if the whole is at least so many times as large */

void tc_metrics_set_processor(struct tc_metrics *m, uint64_t (*computing_ns)(void *self), void *self)
{
    assert(computing_ns && !m->finished);
    m->processor.read_ns = computing_ns;
    m->processor.self = self;
}

static bool is_small(double part, double whole)
{
    return part * SMALL <= whole;
}

/* Adds the computing since the last call to the current phase; returns that of the whole run. */
static uint64_t count_computing(struct tc_metrics *m)
{
    const uint64_t computing_ns = m->processor.read_ns(m->processor.self);
    assert(computing_ns >= m->processor.counted_ns);
    m->processor.phase_ns[m->phase] += computing_ns - m->processor.counted_ns;
    m->processor.counted_ns = computing_ns;
    return computing_ns;
}

static void close_window(const struct tc_metrics *m, struct pace *pace, uint64_t now_ns, uint64_t computing_ns)
{
    if (!is_small((double)(computing_ns - pace->window_computing_ns), (double)now_ns - (double)pace->window_ns))
        pace->busy[m->phase] += pace->window_count;
    pace->window_ns = now_ns;
    pace->window_computing_ns = computing_ns;
    pace->window_count = 0;
}

void tc_metrics_pace_decision(struct tc_metrics *m, struct pace *pace, uint64_t now_ns)
{
    if (!m->processor.read_ns)
        return;
    const uint64_t computing_ns = count_computing(m);
    pace->window_count++;
    if (now_ns >= pace->window_ns + WINDOW_NS)
        close_window(m, pace, now_ns, computing_ns);
    if (now_ns == m->recovered_ns && m->processor.recovered_ns != now_ns) {
        m->processor.recovered_ns = now_ns;
        m->processor.pause_ns = computing_ns - pace->last_computing_ns;
        m->processor.recovery_ns = computing_ns - m->processor.phase_ns[TC_RUN_BEFORE];
    }
    pace->last_computing_ns = computing_ns;
}

void tc_metrics_pace_phase(struct tc_metrics *m, uint64_t now_ns)
{
    if (!m->processor.read_ns)
        return;
    const uint64_t computing_ns = count_computing(m);
    close_window(m, &m->lines.pace, now_ns, computing_ns);
    close_window(m, &m->wire.pace, now_ns, computing_ns);
}

/* The sums of one phase, or of the whole run for TC_RUN_PHASE_COUNT. */
struct work {
    double computing_ns, decisions, busy;
};

static struct work sum_work(const struct tc_metrics *m, int phase)
{
    const struct decisions *decisions = tc_metrics_decisions(m);
    struct work work = {0};
    for (int i = 0; i < TC_RUN_ENDED; i++) {
        if (phase != TC_RUN_PHASE_COUNT && phase != i)
            continue;
        work.computing_ns += (double)m->processor.phase_ns[i];
        work.decisions += (double)decisions->count[i];
        work.busy += (double)decisions->pace.busy[i];
    }
    return work;
}

static bool is_time_modelled(const struct tc_metrics *m, const char *name, const struct work *work, double value_ns)
{
    const bool is_pause = strcmp(name, tc_metric_rows[TC_METRIC_RECOVERY_PAUSE].name) == 0;
    if (is_pause || strcmp(name, tc_metric_rows[TC_METRIC_RECOVERY_TIME].name) == 0)
        return m->recovered_ns == TC_NEVER_NS ||
               is_small((double)(is_pause ? m->processor.pause_ns : m->processor.recovery_ns), value_ns);
    /* Behind a busy processor, a latency is the length of a queue. */
    return is_small(work->busy, work->decisions) &&
           is_small(work->computing_ns, value_ns * (work->decisions > 0 ? work->decisions : 1));
}

enum tc_basis tc_metrics_basis(const struct tc_metrics *m, const char *name, const char *tags, const char *unit,
                               double value)
{
    const struct tc_metric_row *row = tc_metric_find(name);
    if (!m->processor.read_ns || (row && row->source == TC_FROM_PROCESSES))
        return TC_MEASURED;
    const int phase = tc_metrics_find_phase(tags);
    const struct work work = sum_work(m, phase < 0 ? TC_RUN_PHASE_COUNT : phase);
    const bool is_modelled = strcmp(unit, "ns") == 0 ? is_time_modelled(m, name, &work, value)
                                                     : strcmp(unit, "1/s") != 0 || is_small(work.busy, work.decisions);
    return is_modelled ? TC_MODELLED : TC_PROCESSOR_BOUND;
}

bool tc_metrics_is_busy(const struct tc_metrics *m, enum tc_run_phase phase)
{
    const struct work work = sum_work(m, phase);
    return !is_small(work.busy, work.decisions);
}

bool tc_metrics_is_phase_bound(const struct tc_metrics *m, enum tc_run_phase phase)
{
    const struct work work = sum_work(m, phase);
    const struct tc_histogram *latency = tc_metrics_latency(m, phase);
    return tc_metrics_is_busy(m, phase) ||
           (latency->count > 0 && !is_time_modelled(m, "", &work, (double)tc_histogram_quantile(latency, 0.99)));
}
