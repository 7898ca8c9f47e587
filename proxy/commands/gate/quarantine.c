/* Quarantine: missed thresholds and slower timings that do not fail the gate until a date. */
#include "compare.h"

#include <stdlib.h>
#include <string.h>
#include <time.h>

/* Whether a threshold on the metric could be read: with one of the statistics that metrics have. */
static bool is_metric(const struct tc_protocol *protocol, const char *name)
{
    static const char *const conditions[] = {"count>0", "value>0", "value>0s"};
    struct tc_error ignored = {0};
    for (size_t i = 0; i < sizeof conditions / sizeof *conditions; i++)
        if (tc_gate_check_condition(protocol, name, conditions[i], &ignored) == 0)
            return true;
    return false;
}

static bool is_comparison(const char *name)
{
    return strcmp(name, TC_GATE_TIMINGS) == 0 || strcmp(name, TC_GATE_BASELINE) == 0;
}

int tc_gate_check_quarantine(const struct tc_quarantine *q, const struct tc_quarantine_entry *e,
                             const struct tc_protocol *protocol, struct tc_error *err)
{
    if (is_metric(protocol, e->finding) || is_comparison(e->finding))
        return 0;
    return tc_error_set(
        err, TC_EUSAGE,
        "%s:%u: finding: expected the metric of a threshold, \"" TC_GATE_TIMINGS "\" or \"" TC_GATE_BASELINE
        "\", found \"%s\". For a bug, delete this entry, run the gate and the --accept that it prints, and add "
        "to the new file: owner = \"%s\", expires = \"%s\"",
        q->path, e->line, e->finding, e->owner, e->expires);
}

const char *tc_gate_get_today(void)
{
    static char today[16];
    struct tm utc;
    const time_t now = time(NULL);
    if (!today[0]) /* a gate that lasts past midnight keeps its day */
        strftime(today, sizeof today, "%Y-%m-%d", gmtime_r(&now, &utc));
    return today;
}

bool tc_gate_has_expired(const char *last_day)
{
    return *last_day && strcmp(tc_gate_get_today(), last_day) > 0;
}

const struct tc_quarantine_entry *tc_gate_use_quarantine(struct tc_quarantine *q, const char *name, const char *finding)
{
    for (uint32_t i = 0; i < q->count; i++) {
        struct tc_quarantine_entry *e = &q->entries[i];
        if (strcmp(e->name, name) != 0 || strcmp(e->finding, finding) != 0 || tc_gate_has_expired(e->expires))
            continue;
        e->is_used = true;
        return e;
    }
    return NULL;
}

void tc_gate_note_quarantine(const struct tc_gate_request *request, struct tc_gate_result *r)
{
    const struct tc_quarantine *q = request->quarantine;
    for (uint32_t i = 0; i < q->count; i++) {
        const struct tc_quarantine_entry *e = &q->entries[i];
        uint32_t at = 0;
        while (at < r->case_count && strcmp(r->cases[at].name, e->name) != 0)
            at++;
        if (tc_gate_has_expired(e->expires))
            tc_gate_note(r, "%s:%u: expired on %s, owner %s: findings of %s in %s count again", q->path, e->line,
                         e->expires, e->owner, e->finding, e->name);
        else if (at == r->case_count)
            tc_gate_note(r, "%s:%u: not used: this gate has no case '%s'", q->path, e->line, e->name);
        else if (!e->is_used && r->cases[at].verdict != TC_GATE_NOT_RUN)
            tc_gate_note(r, "%s:%u: not used: %s has no finding of %s; owner %s can remove the entry", q->path, e->line,
                         e->name, e->finding, e->owner);
    }
}
