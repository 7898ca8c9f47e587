/* Each test compares one feature of a replica with two references: its own earlier windows, so that a replica that has
 * always been distant or slow is not named, and the other replicas in this window, so that a change of the whole
 * cluster names none. A replica is named only if it deviates in two windows in a row, because machines stall.
 *
 * Only + - * / and sqrt are used, so every machine gives the same answer.
 *
 * A delay below five times the usual variation does not count, and that variation is large on an overloaded machine.
 * A replica that catches up after a restart is not named. */
#include "detector.h"

#include <assert.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#define HISTORY      32   /* earlier windows that a replica is compared with */
#define HISTORY_MIN  2    /* times are not judged with fewer */
#define KEEP_USUAL   8    /* once the history is full, one of so many windows enters it */
#define KEEP_ODD     64   /* and one of so many that deviate: a lasting change becomes usual in some 1,000 windows */
#define DEVIATIONS   5.0  /* of a time */
#define LATE_MIN_MS  10.0 /* schedulers cause as much */
#define SHARE_MIN    0.02 /* of votes that any replica may lose */
#define SHARE_MAX    0.5  /* no history excuses more */
#define SHARE_WEIGHT 6.0  /* the sum of the deviations of a share at which a replica is named */
#define ALIKE        1.5  /* votes that go missing together: those of the phases of one proposal */
#define EXCUSED      2    /* windows after an absence in which a replica is not judged */
#define BEHIND_MAX   30   /* and those in which it may still be catching up, if it casts no vote */

static const struct test {
    enum tc_feature feature;
    enum tc_suspect_reason reason;
    bool is_share;
} tests[] = {
    {TC_FEATURE_MISSING, TC_SUSPECT_MISSING, true},   {TC_FEATURE_SKIPPED, TC_SUSPECT_UNEQUAL, true},
    {TC_FEATURE_SPREAD, TC_SUSPECT_UNEQUAL, false},   {TC_FEATURE_DELAY, TC_SUSPECT_DELAY, false},
    {TC_FEATURE_DELAY_HIGH, TC_SUSPECT_DELAY, false},
};
#define TESTS (sizeof tests / sizeof *tests)

/* One test of one replica. */
struct series {
    double history[HISTORY];
    uint64_t kept;
    uint32_t passed;  /* windows since the last that was kept */
    double suspicion; /* from 1 on the replica is named; a window adds at most a half */
};

struct replica {
    struct series series[TESTS];
    uint32_t excused, behind; /* windows that are left of these */
    bool is_judged;           /* in this window */
};

struct tc_detector {
    uint32_t n;
    struct replica replicas[];
};

struct tc_detector *tc_detector_new(uint32_t n)
{
    assert(n > 0 && n <= TC_REPLICAS_MAX);
    struct tc_detector *d = calloc(1, sizeof *d + n * sizeof *d->replicas);
    if (d)
        d->n = n;
    return d;
}

void tc_detector_free(struct tc_detector *d)
{
    free(d);
}

/* A replica that missed messages, as after a restart or behind a cut, must catch up before it can vote. */
static void update_excuse(struct replica *r, const struct tc_features *f)
{
    const bool was_absent = f->of[TC_FEATURE_ABSENT] > 0;
    if (was_absent)
        r->behind = BEHIND_MAX;
    else if (f->of[TC_FEATURE_MISSING] < SHARE_MAX)
        r->behind = 0;
    else if (r->behind > 0)
        r->behind--;
    if (r->behind > 0)
        r->excused = EXCUSED;
    r->is_judged = r->excused == 0;
    r->excused -= r->excused > 0;
}

static size_t count_history(const struct series *s)
{
    return s->kept < HISTORY ? s->kept : HISTORY;
}

static struct tc_centre recall(const struct series *s)
{
    double values[HISTORY];
    for (size_t i = 0; i < count_history(s); i++)
        values[i] = s->history[i];
    return tc_values_centre(values, count_history(s));
}

/* The usual share: votes go missing in few windows, where a median would be 0. */
static double recall_mean(const struct series *s)
{
    double sum = 0;
    for (size_t i = 0; i < count_history(s); i++)
        sum += s->history[i];
    return s->kept > 0 ? sum / (double)count_history(s) : 0;
}

static void remember(struct series *s, double value, bool is_odd)
{
    if (++s->passed < (is_odd && s->kept >= HISTORY_MIN ? KEEP_ODD : s->kept < HISTORY ? 1 : KEEP_USUAL))
        return;
    s->history[s->kept++ % HISTORY] = value;
    s->passed = 0;
}

/* What a window adds to the suspicion, -0.5 to 0.5, and the value that was expected. */
struct weight {
    double step, usual;
};

/* A cumulative sum of binomial deviations, less one for each window: few missing votes count if they go on. */
static struct weight weigh_share(double value, double trials, double own_mean, struct tc_centre peers)
{
    const double usual = tc_larger(SHARE_MIN, tc_larger(tc_smaller(own_mean, SHARE_MAX), peers.median));
    const double noise = tc_larger(sqrt(usual * (1 - usual) / tc_larger(trials / ALIKE, 1)), peers.deviation);
    const double deviations = value > usual && noise > 0 ? (value - usual) / noise : 0;
    return (struct weight){tc_smaller(0.5, (deviations - 1) / SHARE_WEIGHT), usual};
}

/* `changes`: by how much all replicas differ from their own histories. A short history understates the noise. */
static struct weight weigh_time(double value, size_t known, struct tc_centre own, struct tc_centre changes)
{
    if (known < HISTORY_MIN)
        return (struct weight){-0.5, NAN};
    const double noise = tc_larger(own.deviation * (1 + 2.0 / (double)known), changes.deviation);
    const double usual = own.median + tc_larger(0, changes.median);
    const bool is_late = value > LATE_MIN_MS && value - usual > tc_larger(LATE_MIN_MS, DEVIATIONS * noise);
    return (struct weight){is_late ? 0.5 : -0.5, usual};
}

static void run_test(struct tc_detector *d, size_t t, const struct tc_features *features, struct tc_suspicion *out)
{
    const struct test *test = &tests[t];
    struct tc_centre own[TC_REPLICAS_MAX];
    double values[TC_REPLICAS_MAX];
    size_t count = 0;
    for (uint32_t i = 0; i < d->n; i++) {
        own[i] = recall(&d->replicas[i].series[t]);
        const double value = features[i].of[test->feature] - (test->is_share ? 0 : own[i].median);
        if (!isnan(value))
            values[count++] = value;
    }
    const struct tc_centre peers = tc_values_centre(values, count);
    for (uint32_t i = 0; i < d->n; i++) {
        struct series *s = &d->replicas[i].series[t];
        const double value = features[i].of[test->feature];
        if (isnan(value) || !d->replicas[i].is_judged) {
            s->suspicion = 0;
            continue;
        }
        const struct weight w = test->is_share
                                    ? weigh_share(value, features[i].of[TC_FEATURE_DUE], recall_mean(s), peers)
                                    : weigh_time(value, count_history(s), own[i], peers);
        s->suspicion = tc_larger(0, tc_smaller(1.25, s->suspicion + w.step));
        if (w.step > 0 && s->suspicion >= 1 && out[i].reason == TC_SUSPECT_NONE)
            out[i] = (struct tc_suspicion){test->reason, test->feature, value, w.usual};
        remember(s, value, w.step >= 0.5);
    }
}

void tc_detector_judge(struct tc_detector *d, const struct tc_features *features, struct tc_suspicion *out)
{
    for (uint32_t i = 0; i < d->n; i++) {
        out[i] = (struct tc_suspicion){0};
        update_excuse(&d->replicas[i], &features[i]);
    }
    for (size_t t = 0; t < TESTS; t++)
        run_test(d, t, features, out);
}

const char *tc_suspect_reason_name(enum tc_suspect_reason reason)
{
    static const char *const names[TC_SUSPECT_REASON_COUNT] = {"", "delay", "missing", "unequal"};
    assert(reason < TC_SUSPECT_REASON_COUNT);
    return names[reason];
}

const char *tc_suspicion_text(const struct tc_suspicion *s, char text[static TC_SUSPICION_TEXT_MAX])
{
    const size_t size = TC_SUSPICION_TEXT_MAX;
    const double usual_ms = s->usual < 0 && s->usual > -0.05 ? 0 : s->usual; /* not "-0.0" */
    if (s->reason == TC_SUSPECT_NONE)
        text[0] = 0;
    else if (s->feature == TC_FEATURE_MISSING || s->feature == TC_FEATURE_SKIPPED)
        snprintf(text, size, "%.0f %% of its votes %s (expected: up to %.0f %%)", 100 * s->value,
                 s->feature == TC_FEATURE_MISSING ? "are missing" : "leave some peers out", 100 * s->usual);
    else if (s->feature == TC_FEATURE_SPREAD)
        snprintf(text, size, "its votes reach some peers %.1f ms later than others (expected: %.1f ms)", s->value,
                 usual_ms);
    else
        snprintf(text, size, "%s %.1f ms after those of the others (expected: %.1f ms)",
                 s->feature == TC_FEATURE_DELAY ? "its votes come" : "a fifth of its votes come at least", s->value,
                 usual_ms);
    return text;
}
