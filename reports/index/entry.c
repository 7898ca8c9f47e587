#include "entry.h"

#include "reports/findings/groups.h"
#include "reports/page/blocks.h"
#include "reports/page/found_show.h"

#include <string.h>

static const char *choose_kind(const json_t *result)
{
    return tc_json_has(result, "hunt")        ? "hunt"
           : tc_json_has(result, "gate")      ? "gate"
           : tc_json_has(result, "questions") ? "probe"
           : tc_json_has(result, "points")    ? "sweep"
                                              : "run";
}

/* The verdict of a result that consists of many runs, by its exit code. */
static const char *choose_verdict(const json_t *result)
{
    if (tc_json_is(result, "verdict", "skipped"))
        return "skipped";
    switch (tc_json_integer(result, "exit")) {
    case 0:
        return "holds";
    case 1:
        return "violated";
    case 2:
        return "threshold";
    case 3:
    case 125:
        return "inconclusive";
    case 130:
        return "interrupted";
    default:
        return "error";
    }
}

/* The first line of a text, cut between two characters. */
static void set_text(json_t *entry, const char *name, const char *text)
{
    TC_AUTO(tc_buf) cut = {0};
    size_t len = strcspn(text, "\n");
    const bool is_long = len > TC_INDEX_TEXT_MAX;
    if (is_long)
        len = TC_INDEX_TEXT_MAX;
    while (is_long && len > 0 && ((unsigned char)text[len] & 0xc0u) == 0x80u)
        len--;
    tc_buf_bytes(&cut, text, len);
    tc_buf_add(&cut, is_long ? "…" : "");
    if (len > 0)
        tc_json_set(entry, name, tc_json_text(tc_buf_get(&cut)));
}

static void set_args(json_t *entry, const json_t *result)
{
    TC_AUTO(tc_buf) text = {0};
    TC_JSON_EACH (arg, json_object_get(result, "args")) {
        const char *value = json_string_value(arg) ? json_string_value(arg) : "", *dot = strchr(value, '.');
        const size_t decimals = dot ? strspn(dot + 1, "0123456789") : 0;
        const bool is_long = decimals > 4 && !dot[1 + decimals]; /* 1/3 */
        tc_buf_add(&text, arg_at > 0 ? " " : "");
        tc_buf_bytes(&text, value, strlen(value) - (is_long ? decimals - 4 : 0));
        tc_buf_add(&text, is_long ? "…" : "");
    }
    set_text(entry, "args", tc_buf_get(&text));
}

/* What decided the verdict of a run: the finding, else the judge's sentence. */
static void set_run_text(json_t *entry, const json_t *result)
{
    const json_t *first = json_object_get(result, "first");
    TC_AUTO(tc_buf) text = {0};
    if (json_is_object(first))
        tc_buf_format(&text, "%s%s: %s", tc_json_true(result, "as_expected") ? "as expected, " : "",
                      tc_json_string(first, "oracle"), tc_json_string(first, "text"));
    else if (!tc_json_is(result, "verdict", "holds"))
        tc_buf_add(&text, tc_json_string(result, "sentence"));
    set_text(entry, "text", tc_buf_get(&text));
}

static void set_hunt_text(json_t *entry, const json_t *result)
{
    const json_t *found = json_object_get(result, "violations"), *first = json_array_get(found, 0);
    TC_AUTO(tc_buf) text = {0};
    tc_buf_count(&text, (uint64_t)tc_json_integer(json_object_get(result, "total"), "runs"));
    tc_buf_add(&text, " runs");
    if (first)
        tc_buf_format(&text, ", %zu kind%s of violation: %s: %s", json_array_size(found),
                      json_array_size(found) == 1 ? "" : "s", tc_json_string(first, "oracle"),
                      tc_json_string(first, "text"));
    else if (*tc_json_string(result, "why"))
        tc_buf_format(&text, ": %s", tc_json_string(result, "why"));
    set_text(entry, "text", tc_buf_get(&text));
}

/* "16 cases, 2 did not pass: slow-leader, …", or the count of the findings if they explain the verdict. */
static void set_gate_text(json_t *entry, const json_t *result)
{
    const json_t *cases = json_object_get(result, "cases");
    TC_AUTO(tc_buf) text = {0}, names = {0};
    TC_AUTO(tc_found_list) list = {0};
    size_t failed = 0;
    tc_found_read(json_object_get(result, "findings"), &list);
    tc_json_set(entry, "findings", json_integer(tc_found_count_entries(&list)));
    const char *first = tc_json_string(json_array_get(cases, 0), "name");
    if (json_array_size(cases) == 1 && strncmp(first, TC_FOUND_CASE, strlen(TC_FOUND_CASE)) == 0)
        tc_json_set(entry, "single", json_true());
    TC_JSON_EACH (item, cases) {
        const char *verdict = tc_json_string(item, "verdict");
        if (strcmp(verdict, "passed") != 0 && strcmp(verdict, "quarantined") != 0 && strcmp(verdict, "known") != 0 &&
            strcmp(verdict, "not tested") != 0)
            tc_buf_format(&names, "%s%s", failed++ ? ", " : "", tc_json_string(item, "name"));
    }
    tc_buf_format(&text, "%zu case%s", json_array_size(cases), json_array_size(cases) == 1 ? "" : "s");
    if (failed > 0 && !tc_found_gravest(&list)) {
        tc_buf_format(&text, ", %zu did not pass: %s", failed, tc_buf_get(&names));
    } else if (list.count > 0) {
        tc_buf_add(&text, ", ");
        tc_found_count(&list, &text);
    }
    set_text(entry, "text", tc_buf_get(&text));
}

/* The attack's phase is the one that every run of a scenario has, also without an attack. */
static void set_measured(json_t *entry, const json_t *result)
{
    TC_JSON_EACH (phase, json_object_get(result, "phases")) {
        if (!tc_json_is(phase, "name", "during"))
            continue;
        if (tc_json_integer(phase, "latency_p50_ns") > 0 &&
            !tc_json_is_processor_bound(tc_json_metric(result, "decision_latency", "phase:during", "p50")))
            tc_json_set(entry, "latency_ns", tc_json_time(tc_json_ns(phase, "latency_p50_ns")));
        if (tc_json_has(phase, "decisions_per_s") &&
            !tc_json_is_processor_bound(tc_json_metric(result, "decisions", "phase:during", "rate")))
            tc_json_set(entry, "rate", json_real(tc_json_number(phase, "decisions_per_s")));
    }
}

json_t *tc_index_entry(const json_t *result)
{
    static const char *const copied[] = {"name", "protocol", "world", "attack", "bug", "program", "seed"};
    const char *kind = choose_kind(result);
    const bool is_run = strcmp(kind, "run") == 0;
    json_t *entry = json_object();
    if (!entry)
        return NULL;
    tc_json_set(entry, "kind", tc_json_text(kind));
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        set_text(entry, copied[i], tc_json_string(result, copied[i]));
    set_args(entry, result);
    tc_json_set(entry, "verdict", tc_json_text(is_run ? tc_page_verdict(result) : choose_verdict(result)));
    tc_json_set(entry, "exit", json_integer(tc_json_integer(result, "exit")));
    if (strcmp(kind, "hunt") == 0)
        set_hunt_text(entry, result);
    else if (strcmp(kind, "gate") == 0)
        set_gate_text(entry, result);
    else if (strcmp(kind, "probe") == 0)
        set_text(entry, "text", tc_json_string(result, "sentence"));
    else
        set_run_text(entry, result);
    set_measured(entry, result);
    return entry;
}
