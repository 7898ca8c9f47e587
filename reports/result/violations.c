/* The violations of a hunt: as findings, as the runs of tests, and as sections. A hunt has a test for each strategy and
 * oracle, so that the names do not depend on the result. */
#include "violations.h"

#include "oracles/judge/live.h"
#include "proxy/base/shell.h"
#include "proxy/base/worlds.h"
#include "reports/advice.h"
#include "reports/page/found_run.h"
#include "reports/result_read.h"
#include "view.h"

#include <string.h>
#include <unistd.h>

#define RANKS 8u /* of rank_violation */

bool tc_hunt_has_processes(const json_t *result)
{
    return tc_world_of(tc_json_string(result, "world"))->has_processes;
}

/* Sets `path` to that of a file of the violation, and returns whether it exists. */
static bool find_file(const json_t *result, const json_t *v, const char *dir, const char *file, struct tc_buf *path)
{
    const bool is_below = tc_json_integer(result, "shards_merged") == 0;
    tc_buf_free(path);
    tc_buf_format(path, "%s%s%s/%s", is_below ? dir : "", is_below ? "/" : "", tc_json_string(v, "dir"), file);
    return *tc_json_string(v, "dir") && access(tc_buf_get(path), F_OK) == 0;
}

static bool find_run(const json_t *result, const json_t *v, const char *dir, struct tc_buf *path)
{
    return find_file(result, v, dir, "shrunk", path) || find_file(result, v, dir, "full", path);
}

/* The commands that repeat it, the shortest first. Released by the caller. */
static json_t *list_commands(const json_t *result, const json_t *v, const char *dir)
{
    static const char *const recordings[] = {"shrunk.jsonl", "decisions.jsonl"};
    json_t *commands = json_array();
    TC_AUTO(tc_buf) path = {0};
    char line[TC_SHELL_LINE_MAX];
    if (*tc_json_string(v, "attack_command"))
        json_array_append(commands, json_object_get(v, "attack_command"));
    for (size_t i = 0; i < sizeof recordings / sizeof *recordings; i++) {
        if (!find_file(result, v, dir, recordings[i], &path))
            continue;
        tc_shell_line(line, sizeof line, "replay", tc_buf_get(&path));
        json_array_append_new(commands, tc_json_text(line));
    }
    if (json_array_size(commands) == 0)
        json_array_append_new(commands, tc_json_text(tc_json_string(result, "command")));
    return commands;
}

/* ---- findings ---- */

/* Gives it the form of a run's finding first. Older results lack `property`, and have that form in `waived`. */
static void describe_finding(const json_t *result, const json_t *v, struct tc_found *found)
{
    static const char *const copied[] = {"id",      "oracle",     "property",    "text",
                                         "because", "last_words", "preceded_by", "follows"};
    json_auto_t *named = json_pack("{s:O*}", TC_NAMES_KEY, tc_names_of(result)), *finding = json_object();
    for (size_t i = 0; tc_oracle_at(NULL, i); i++)
        if (tc_json_is(v, "oracle", tc_oracle_at(NULL, i)->name))
            tc_json_set_text(finding, "property", tc_property_name(tc_oracle_at(NULL, i)->property));
    for (size_t i = 0; i < sizeof copied / sizeof *copied; i++)
        json_object_set(finding, copied[i], json_object_get(v, copied[i]));
    const bool has_rule = tc_json_true(v, "has_rule") || json_is_string(json_object_get(v, "cause"));
    tc_json_set_text(finding, "cause", tc_json_string(v, "cause"));
    tc_json_set_text(finding, has_rule ? "rule" : "cause", tc_json_string(v, "rule"));
    tc_found_describe(named, finding, found);
}

/* A stored run knows more about the finding than the hunt does, such as what the replicas logged. */
static void prefer_stored_run(const char *dir, struct tc_found *found)
{
    struct tc_error ignored = {0};
    TC_AUTO(tc_found_list) stored = {0};
    json_auto_t *result = tc_result_read(dir, &ignored);
    if (result) /* the finding counts, even if an error or an interrupt ended that run */
        tc_json_set(result, "exit", json_integer(1));
    tc_found_of_run(result, dir, &stored);
    struct tc_found *same = tc_found_get(&stored, tc_buf_get(&found->id));
    if (same && same->state == TC_FOUND_NEW) {
        tc_found_free(found);
        *found = *same;
        *same = (struct tc_found){0};
        tc_buf_free(&found->repeat);
    } else if (result) {
        tc_buf_add(&found->directory, dir);
    }
}

static void add_finding(const json_t *result, const json_t *v, const char *dir, struct tc_found_list *list)
{
    const int64_t cause = tc_json_integer(v, "cause");
    const bool needs_none = tc_violation_is_without_traitor(v);
    json_auto_t *commands = list_commands(result, v, dir);
    TC_AUTO(tc_buf) path = {0};
    struct tc_found found = {0};
    describe_finding(result, v, &found);
    if (find_run(result, v, dir, &path))
        prefer_stored_run(tc_buf_get(&path), &found);
    tc_buf_add(&found.repeat, json_string_value(json_array_get(commands, 0)));
    tc_buf_free(&found.follows); /* a merge may lack the stored run, and must make the same groups */
    tc_buf_add(&found.follows, tc_json_string(v, "follows"));
    found.mixes |= tc_found_read_mixes(v);
    found.traitors = needs_none ? 0 : (uint32_t)json_array_size(json_object_get(v, "traitors"));
    if (!needs_none && cause == TC_HUNT_FORGED) /* a sender without a key is more than a faulty network */
        found.traitors = 1;
    found.has_traitors = needs_none || found.traitors > 0;
    /* The scenario's own attack keeps all its faults, since only its recording is shrunk. */
    found.is_short = tc_json_true(v, "minimal") && (tc_json_has(v, "faults") || !*tc_json_string(v, "attack_command"));
    tc_found_add(list, &found);
}

/* Among findings of the same harm, those come first that are within the protocol's bound, provoked, and stored. */
static unsigned rank_violation(const json_t *v)
{
    return 4u * (tc_json_integer(v, "cause") == TC_HUNT_OUTSIDE) + 2u * tc_json_true(v, "without_attack") +
           !tc_json_true(v, "stored");
}

void tc_violations_list_findings(const json_t *result, const char *dir, struct tc_found_list *list)
{
    const json_t *violations = json_object_get(result, "violations"), *waived = json_object_get(result, "waived");
    for (unsigned rank = 0; rank < RANKS; rank++)
        TC_JSON_EACH (violation, violations)
            if (rank_violation(violation) == rank)
                add_finding(result, violation, dir, list);
    TC_JSON_EACH (item, waived) {
        struct tc_found found = {0};
        describe_finding(result, item, &found);
        found.state = TC_FOUND_WAIVED;
        tc_buf_add(&found.repeat, tc_json_string(result, "command"));
        tc_found_add(list, &found);
    }
}

/* ---- words ---- */

/* Adds "2 of 2 repetitions, 1 of 3 live runs". Returns whether a repetition or a live run has missed it. */
static bool add_rates(const json_t *v, struct tc_buf *out)
{
    static const struct {
        const char *key, *runs;
        bool is_expected;
    } rates[] = {{"confirmed", "repetitions", true},
                 {"others", "other seeds", false},
                 {"honest", "runs without the traitor", false},
                 {"live", "live runs", true}};
    bool is_unsteady = false;
    for (size_t i = 0; i < sizeof rates / sizeof *rates; i++) {
        const json_t *pair = json_object_get(v, rates[i].key);
        const long long hits = json_integer_value(json_array_get(pair, 0));
        const long long runs = json_integer_value(json_array_get(pair, 1));
        if (runs > 0)
            tc_buf_format(out, "%s%lld of %lld %s", out->len > 0 ? ", " : "", hits, runs, rates[i].runs);
        is_unsteady |= rates[i].is_expected && hits < runs;
    }
    return is_unsteady;
}

void tc_violation_summarise(const json_t *v, struct tc_summary *s)
{
    const char *rule = tc_json_string(v, "rule");
    const bool has_rule = tc_json_true(v, "has_rule");
    TC_AUTO(tc_buf) rates = {0};
    tc_buf_add(&s->means,
               tc_advice_find(tc_json_string(v, "oracle"), has_rule ? rule : "", has_rule ? "" : rule)->means);
    tc_buf_add(tc_summary_entry(&s->notes), "Cause: ");
    tc_violation_add_cause(v, &s->notes);
    tc_buf_add(&s->notes, ".");
    if (add_rates(v, &rates))
        tc_buf_format(&s->notes, " It depends on timing, and recurred in %s.", tc_buf_get(&rates));
    if (*tc_json_string(v, "faults") && *tc_json_string(v, "attack_command"))
        tc_buf_add(&s->notices,
                   "Copy the attack.lua of this finding into your project, and run it as a regression test.");
}

/* ---- tests and sections ---- */

static void set_facts(const json_t *v, json_t *facts)
{
    const json_t *all = json_object_get(v, "all");
    struct tc_buf cause = {0}, rates = {0}, origin = {0};
    if (tc_json_true(v, "without_attack"))
        tc_json_set_text(facts, "note",
                         "broken without any attack: a mistake of the program or of its description; the hunt went on "
                         "past it");
    tc_violation_add_cause(v, &cause);
    tc_json_set(facts, "cause", tc_json_take_text(&cause));
    (void)add_rates(v, &rates);
    tc_json_set(facts, "recurs in", tc_json_take_text(&rates));
    tc_json_set_text(facts, "not live", tc_json_string(v, "live_why"));
    tc_buf_format(&origin, "run %lld, seed %s, strategy %s, after %.1f s; ",
                  (long long)tc_json_integer(all, "first_run"), tc_json_string(v, "seed"),
                  tc_json_string(v, "strategy"), tc_json_number(all, "first_seconds"));
    tc_buf_counted(&origin, (uint64_t)tc_json_integer(all, "runs"), "run");
    tc_buf_add(&origin, " in all");
    tc_json_set(facts, "found in", tc_json_take_text(&origin));
}

/* A violation as a run, which the caller releases. A broken rule is in its heading, and is no further reason. */
static json_t *describe_violation(const struct tc_view *view, const json_t *v)
{
    json_t *run = tc_row_make_run(TC_ROW_VIOLATED, tc_json_string(v, "text"));
    json_t *commands = list_commands(view->result, v, view->dir);
    const char *faults = tc_json_string(v, "faults");
    TC_AUTO(tc_buf) path = {0}, schedule = {0};
    set_facts(v, json_object_get(run, "facts"));
    json_object_set(run, "id", json_object_get(v, "id"));
    tc_json_set_text(run, "finding", tc_json_string(v, "oracle"));
    tc_json_set_text(run, "rule", tc_json_string(v, "rule"));
    tc_json_set_text(run, "because", tc_json_true(v, "has_rule") ? "" : tc_json_string(v, "because"));
    tc_json_set_text(run, "first_bad", tc_json_string(v, "first_bad"));
    tc_buf_bytes(&schedule, faults, strlen(faults) - (*faults != '\0')); /* without the end of its last line */
    tc_json_set_text(run, "schedule", tc_buf_get(&schedule));
    if (find_run(view->result, v, view->dir, &path))
        tc_json_set_text(run, "directory", tc_buf_get(&path));
    if (find_file(view->result, v, view->dir, "attack.lua", &path))
        tc_json_set_text(run, "attack", tc_buf_get(&path));
    json_object_set(run, "repeat", json_array_get(commands, 0));
    json_array_remove(commands, 0);
    tc_json_set(run, "commands", commands);
    return run;
}

static void add_test(struct tc_view *view, const json_t *strategy, const char *oracle, const json_t *violations)
{
    const char *name = tc_json_string(strategy, "name"), *cannot = tc_json_string(strategy, "cannot");
    json_t *test = tc_row_add(view, "%s %s", name, oracle);
    TC_AUTO(tc_buf) why = {0};
    tc_json_set(test, "seconds", json_real(tc_json_number(strategy, "busy_ns") / 1e9));
    TC_JSON_EACH (v, violations)
        if (tc_json_integer(json_object_get(json_object_get(v, "strategies"), name), "runs") > 0)
            tc_row_add_run(test, describe_violation(view, v));
    if (*cannot)
        tc_buf_format(&why, "it can do nothing here: %s", cannot);
    else if (tc_json_integer(strategy, "bitten") == 0)
        tc_buf_add(&why, "no fault took effect in any run: nothing was tested");
    if (why.len > 0)
        tc_row_add_run(test, tc_row_make_run(TC_ROW_UNTESTED, tc_buf_get(&why)));
}

void tc_violations_list_tests(struct tc_view *view)
{
    const json_t *strategies = json_object_get(view->result, "strategies");
    const json_t *violations = json_object_get(view->result, "violations");
    const struct tc_protocol *protocol = tc_protocol_find(tc_json_string(view->result, "protocol"));
    json_auto_t *oracles = json_object();
    for (size_t i = 0; tc_oracle_at(protocol, i); i++)
        if (!tc_oracle_at(protocol, i)->needs_simulation || !tc_hunt_has_processes(view->result))
            tc_set_add(oracles, tc_oracle_at(protocol, i)->name, NULL);
    TC_JSON_EACH (violation, violations)
        tc_set_add(oracles, tc_json_string(violation, "oracle"), violation);
    TC_JSON_EACH (strategy, strategies)
        for (void *at = json_object_iter(oracles); at; at = json_object_iter_next(oracles, at))
            add_test(view, strategy, json_object_iter_key(at), json_object_iter_value(at));
}

void tc_violation_add_section(struct tc_doc *root, const struct tc_view *view, const json_t *v)
{
    const size_t traitors = tc_violation_is_without_traitor(v) ? 0 : json_array_size(json_object_get(v, "traitors"));
    json_auto_t *run = describe_violation(view, v);
    TC_AUTO(tc_buf) title = {0};
    tc_buf_add(&title, tc_json_string(v, "oracle"));
    if (*tc_json_string(v, "rule"))
        tc_buf_format(&title, " (%s)", tc_json_string(v, "rule"));
    if (traitors > 0)
        tc_buf_format(&title, ", with %zu traitor%s", traitors, traitors == 1 ? "" : "s");
    else if (tc_json_integer(v, "cause") != TC_HUNT_UNKNOWN)
        tc_buf_add(&title, ", with no traitor");
    tc_doc_format(tc_doc_verdict_line(root, TC_TONE_BAD, "VIOLATED"), "  %s", tc_buf_get(&title));
    tc_doc_text(tc_doc_line(root, 2), tc_json_string(v, "text"));
    tc_view_explain(root, view, tc_buf_get(&title), run);
    tc_doc_add(root, TC_DOC_GAP, NULL);
}
