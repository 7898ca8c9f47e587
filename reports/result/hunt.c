/* What is particular to a hunt: its summary, what it did not test, and the sections on its strategies and its reach. */
#include "view.h"

#include "oracles/facts/text.h"
#include "violations.h"

#include <math.h>
#include <string.h>

#define RESUME "To continue, run its command, or that of its shard, with --resume."

/* Of the plot. */
#define WIDTH  440.0
#define HEIGHT 230.0
#define LEFT   58.0
#define RIGHT  (WIDTH - 24)
#define TOP    18.0
#define BOTTOM (HEIGHT - 28)
#define TICKS  5    /* steps of an axis, at most */
#define LIMIT  1e15 /* of both axes, for edited results */

static uint64_t get_count(const json_t *object, const char *key)
{
    return tc_json_integer(object, key) > 0 ? (uint64_t)tc_json_integer(object, key) : 0;
}

static uint64_t get_total(const json_t *result, const char *key)
{
    return get_count(json_object_get(result, "total"), key);
}

/* ---- words ---- */

static void add_share(struct tc_buf *out, uint64_t part, uint64_t whole, const char *what)
{
    tc_buf_format(out, "%s of %s %s", tc_say_number(part).text, tc_say_number(whole).text, what);
}

void tc_hunt_add_effort(const json_t *result, struct tc_buf *out)
{
    const double seconds = tc_json_number(result, "seconds");
    const double rate = seconds > 0 ? (double)get_total(result, "runs") * 3600 / seconds : 0;
    tc_buf_counted(out, get_total(result, "runs"), "run");
    if (tc_hunt_has_processes(result) && rate >= 1 && rate < 1e18)
        tc_buf_format(out, " (%s an hour)", tc_say_number((uint64_t)rate).text);
    tc_buf_format(out, ", %s effective faults", tc_say_number(get_total(result, "bitten")).text);
    if (get_count(result, "states") > 0)
        tc_buf_format(out, ", %s%s states", get_count(result, "shards_merged") > 1 ? "at least " : "",
                      tc_say_number(get_count(result, "states")).text);
}

static void add_sums(const json_t *result, struct tc_buf *out)
{
    tc_hunt_add_effort(result, out);
    tc_buf_add(out, ", ");
    tc_buf_counted(out, json_array_size(json_object_get(result, "violations")), "kind");
    tc_buf_add(out, " of violation");
}

void tc_hunt_add_reached(const json_t *program, struct tc_buf *out)
{
    const uint64_t reached = get_count(program, "reached"), total = get_count(program, "total");
    if (*tc_json_string(program, "problem")) {
        tc_buf_format(out, "The coverage of %s is unknown: %s. Its data is in %s of the hunt's directory.",
                      tc_json_string(program, "name"), tc_json_string(program, "problem"),
                      tc_json_string(program, "data"));
        return;
    }
    tc_buf_add(out, "The runs reached ");
    add_share(out, reached, total, tc_json_string(program, "unit"));
    tc_buf_format(out, " of %s (%u %%).", tc_json_string(program, "name"),
                  total ? (unsigned)(100 * reached / total) : 0);
}

void tc_hunt_add_unread(const json_t *code, struct tc_buf *out)
{
    const uint64_t unread = get_count(code, "processes_without_data");
    if (tc_json_true(code, "since_resume"))
        tc_buf_format(out, "Only the runs since --resume count.%s", unread > 0 ? " " : "");
    if (unread > 0)
        add_share(out, unread, get_count(code, "processes"),
                  "replica processes left no counters, as after a crash; they may have reached more.");
}

/* ---- what it did not test ---- */

struct doubt {
    bool holds;
    const char *headline, *cure;
};

static struct doubt find_doubt(const json_t *result)
{
    const json_t *strategies = json_object_get(result, "strategies");
    const uint64_t merged = get_count(result, "shards_merged"), runs = get_total(result, "runs");
    const struct doubt doubts[] = {
        {json_array_size(strategies) > 0 && !tc_json_find(strategies, "cannot", ""),
         "no chosen strategy can attack this cluster, so nothing was tested",
         "Choose another --strategy, or add what the strategy needs to the cluster or protocol file."},
        {*tc_json_string(result, "unconfirmed"),
         "a finding rests on a line of the protocol file that no test has confirmed",
         "Delete that line's `unconfirmed` if it is right, or correct it, and hunt again."},
        {get_count(result, "failed_runs") > 0, "some runs ended without a verdict",
         "Fix what kept the first of these runs from its verdict, and hunt again."},
        {merged > 0 && merged < get_count(result, "shards"), "some shards are missing",
         "Run the missing shards, and give all shards to 'turncoat report'."},
        {!tc_json_true(result, "complete"), "the hunt was interrupted before it had made all its runs", RESUME},
        {runs == 0, "the hunt ended before its first run with faults, so nothing was tested",
         "Raise --budget or --runs. A hunt on processes first spends some time on watching the cluster."},
        {get_total(result, "bitten") == 0 || runs <= get_total(result, "inconclusive"),
         "no fault took effect in any run, so nothing was tested",
         "Check that a client keeps the replicas busy. Then raise --during or --runs."}};
    for (size_t i = 0; i < sizeof doubts / sizeof *doubts; i++)
        if (doubts[i].holds)
            return doubts[i];
    return (struct doubt){0};
}

const char *tc_hunt_find_doubt(const json_t *result)
{
    return find_doubt(result).headline;
}

/* Adds an entry of one line, unless the text is empty, and frees the text. */
static void add_gap(const char *lead, struct tc_buf *text, struct tc_buf *out)
{
    if (text->len > 0) {
        tc_buf_add(tc_summary_entry(out), lead);
        tc_buf_escape(out, TC_ESCAPE_TSV, tc_buf_get(text));
    }
    tc_buf_free(text);
}

static void add_unreached(const char *lead, const json_t *items, struct tc_buf *out)
{
    struct tc_buf names = {0};
    TC_JSON_EACH (item, items)
        if (get_count(item, "runs") == 0)
            tc_buf_format(&names, "%s%s", names.len ? ", " : "", tc_json_string(item, "name"));
    add_gap(lead, &names, out);
}

/* Strategies that lack the same are named together. */
static void add_strategy_gaps(const json_t *strategies, struct tc_buf *out)
{
    json_auto_t *lacks = json_object();
    struct tc_buf text = {0};
    TC_JSON_EACH (strategy, strategies) {
        if (*tc_json_string(strategy, "cannot"))
            tc_buf_format(&text, "%s can do nothing here: %s", tc_json_string(strategy, "name"),
                          tc_json_string(strategy, "cannot"));
        else if (*tc_json_string(strategy, "lacks"))
            tc_set_add(lacks, tc_json_string(strategy, "lacks"), strategy);
        add_gap("the strategy ", &text, out);
    }
    for (void *at = json_object_iter(lacks); at; at = json_object_iter_next(lacks, at)) {
        const json_t *alike = json_object_iter_value(at);
        for (size_t i = 0; i < json_array_size(alike); i++)
            tc_buf_format(&text, "%s%s", i > 0 ? ", " : "", tc_json_string(json_array_get(alike, i), "name"));
        tc_buf_format(&text, ": %s", json_object_iter_key(at));
        add_gap("faults that were left out by the strategy ", &text, out);
    }
}

static void add_gaps(const json_t *result, struct tc_buf *out)
{
    const uint64_t pairs = get_count(result, "pairs"), all_pairs = get_count(result, "pairs_of");
    const char *failure = tc_json_string(result, "failure");
    struct tc_buf text = {0};
    tc_buf_add(&text, tc_json_string(result, "unconfirmed"));
    add_gap("unconfirmed: ", &text, out);
    if (get_count(result, "failed_runs") > 0) {
        add_share(&text, get_count(result, "failed_runs"), get_total(result, "runs"), "runs");
        tc_buf_format(&text, "%s%s", *failure ? "; the first: " : "", failure);
    }
    add_gap("there is no verdict for ", &text, out);
    add_strategy_gaps(json_object_get(result, "strategies"), out);
    if (pairs > 0 && pairs < all_pairs)
        add_share(&text, all_pairs - pairs, all_pairs, "pairs of a kind of fault and an event of the protocol");
    add_gap("never met: ", &text, out);
    add_unreached("message types that were never sent: ", json_object_get(result, "types"), out);
    add_unreached("rules that never applied: ", json_object_get(result, "rules"), out);
}

static void list_tests(struct tc_view *view)
{
    const char *error = tc_json_string(view->result, "error");
    struct tc_buf gaps = {0};
    tc_violations_list_tests(view);
    if (*error || tc_result_exit_code(view->result) == 3) {
        json_t *test = tc_row_add(view, "%s", *error ? "all runs ended in order" : "the hunt is conclusive");
        tc_json_set_text(test, "group", "hunt");
        tc_row_add_run(test, *error ? tc_row_make_run(TC_ROW_ERROR, error)
                                    : tc_row_make_run(TC_ROW_INCONCLUSIVE, tc_buf_get(&view->summary.headline)));
    }
    add_gaps(view->result, &gaps);
    tc_remark_add_lines(&view->remarks, TC_REMARK_NOTE, &gaps);
}

/* ---- the summary ---- */

static void add_no_finding(const json_t *result, struct tc_summary *s)
{
    const struct doubt doubt = find_doubt(result);
    json_auto_t *used = json_object();
    TC_JSON_EACH (strategy, json_object_get(result, "strategies"))
        if (get_count(strategy, "runs") > 0)
            tc_set_add(used, tc_json_string(strategy, "name"), NULL);
    tc_buf_add(&s->happened, "The hunt made ");
    tc_buf_counted(&s->happened, get_total(result, "runs"), "run");
    if (json_object_size(used) > 0)
        tc_buf_add(&s->happened, json_object_size(used) == 1 ? " with the strategy " : " with the strategies ");
    tc_set_add_keys(used, SIZE_MAX, false, &s->happened);
    tc_buf_add(&s->happened, ". In all, ");
    tc_buf_counted(&s->happened, get_total(result, "bitten"), "fault");
    tc_buf_add(&s->happened, " took effect.");
    if (s->outcome == TC_SUMMARY_PASSED) {
        tc_buf_add(&s->headline, "the hunt found no violation");
        tc_buf_add(&s->happened, " These runs are a sample of all attacks, so they do not prove the replicas correct.");
        tc_buf_add(&s->check, "To search further, raise --budget or --runs, or use another --seed.");
    } else if (s->outcome == TC_SUMMARY_INCONCLUSIVE && doubt.headline) {
        tc_buf_add(&s->headline, doubt.headline);
        tc_buf_add(&s->check, doubt.cure);
    } else if (get_total(result, "violated") > 0) {
        tc_buf_add(&s->headline, "a run failed, but the hunt did not keep its finding");
    } else {
        tc_buf_add(&s->headline, "the hunt ended early, and had found no violation until then");
    }
}

/* The violation of the gravest finding; NULL if there is none. */
static const json_t *find_lead(const json_t *result, const struct tc_summary *s)
{
    const struct tc_found *gravest = tc_found_gravest(&s->findings);
    return gravest ? tc_json_find(json_object_get(result, "violations"), "id", tc_buf_get(&gravest->id)) : NULL;
}

static void add_count(uint64_t count, const char *noun, const char *rest, struct tc_buf *out)
{
    if (count == 0)
        return;
    tc_buf_counted(tc_summary_entry(out), count, noun);
    tc_buf_add(out, rest);
}

static void add_code(const json_t *code, struct tc_buf *out)
{
    const json_t *programs = json_object_get(code, "programs");
    for (size_t i = 0; i < json_array_size(programs); i++) {
        tc_buf_add(i > 0 ? out : tc_summary_entry(out), i > 0 ? " " : "");
        tc_hunt_add_reached(json_array_get(programs, i), out);
    }
    if (!*tc_json_string(code, "list"))
        return;
    tc_buf_format(out, " See %s beside the report. ", tc_json_string(code, "list"));
    tc_hunt_add_unread(code, out);
}

static void summarise(const json_t *result, const char *dir, struct tc_summary *s)
{
    const char *error = tc_json_string(result, "error");
    const bool is_cut = tc_json_true(result, "interrupted") || (!tc_json_true(result, "complete") && !*error);
    const struct tc_found *gravest = tc_summary_lead(s);
    double times = 0;
    if (*error) {
        tc_buf_add(&s->notes, "An error ended the hunt: ");
        tc_buf_escape(&s->notes, TC_ESCAPE_TSV, error);
    }
    if (is_cut && s->outcome != TC_SUMMARY_INCONCLUSIVE) /* else the headline says so */
        tc_buf_add(tc_summary_entry(&s->notes), "The hunt was interrupted. " RESUME);
    if (gravest) {
        tc_summary_adopt(s, gravest);
        tc_violation_summarise(find_lead(result, s), s);
    } else {
        add_no_finding(result, s);
        tc_buf_add(&s->repeat, tc_json_string(result, "command"));
    }
    add_gaps(result, &s->untested);
    add_code(json_object_get(result, "code_coverage"), &s->notes);
    add_count(gravest ? 0 : get_total(result, "inconclusive"), "run", " found no opening for a fault.", &s->notes);
    add_count(get_total(result, "expected"), "run",
              " failed as expected, with more faulty replicas than the protocol tolerates.", &s->notes);
    add_count(get_count(result, "violations_lost"), "more run",
              " failed with findings that the hunt had no room to keep.", &s->notes);
    TC_JSON_EACH (item, json_object_get(result, "slowest"))
        times = fmax(times, tc_json_number(item, "times"));
    if (times > 0)
        tc_buf_format(tc_summary_entry(&s->notes),
                      "A traitor made the cluster up to %.1f times slower. The report says how.", times);
}

/* ---- what it reached ---- */

/* 1, 2 or 5 times a power of ten, of which TICKS reach the top. */
static double choose_step(double top)
{
    static const double factors[] = {2, 2.5, 2};
    double step = 1;
    for (size_t i = 0; step * TICKS < top; i++)
        step *= factors[i % 3];
    return step;
}

static double scale_value(double value, double most, double from, double to)
{
    return from + (to - from) * fmin(fmax(value / most, 0), 1);
}

static void add_plot(struct tc_doc *parent, const json_t *points)
{
    const json_t *last = json_array_get(points, json_array_size(points) - 1);
    const double runs = fmax(1, fmin(tc_json_number(last, "runs"), LIMIT)), run_step = choose_step(runs);
    const double top = fmax(1, fmin(tc_json_number(last, "states"), LIMIT));
    const double step = choose_step(top), most = ceil(top / step) * step;
    struct tc_doc *figure = tc_doc_add(parent, TC_DOC_FIGURE, NULL);
    figure->tone = TC_TONE_INFO;
    tc_doc_add(tc_doc_title(figure), TC_DOC_STRONG, "States");
    tc_doc_text(tc_doc_title(figure),
                "The different situations that the hunt has seen after so many runs, judged by messages, logs and the "
                "replicas' progress. While the curve rises, a longer hunt is likely to see new situations.");
    struct tc_buf *out = tc_doc_drawing(figure);
    tc_buf_format(out, "<svg viewBox=\"0 0 %.0f %.0f\" role=\"img\" aria-label=\"States over time\">", WIDTH, HEIGHT);
    for (int i = 0; i * step <= most; i++) {
        const double y = scale_value(i * step, most, BOTTOM, TOP);
        tc_buf_format(out,
                      "<path class=\"grid\" d=\"M%.0f %.1fH%.0f\"/><text x=\"%.0f\" y=\"%.1f\" "
                      "text-anchor=\"end\">%s</text>",
                      LEFT, y, RIGHT, LEFT - 8, y + 4, tc_say_number((uint64_t)(i * step)).text);
    }
    for (int i = 0; i * run_step <= runs; i++)
        tc_buf_format(out, "<text x=\"%.1f\" y=\"%.0f\" text-anchor=\"middle\">%.0f</text>",
                      scale_value(i * run_step, runs, LEFT, RIGHT), BOTTOM + 19, i * run_step);
    tc_buf_format(out, "<path d=\"M%.0f %.0f", LEFT, BOTTOM);
    TC_JSON_EACH (point, points)
        tc_buf_format(out, "L%.1f %.1f", scale_value(tc_json_number(point, "runs"), runs, LEFT, RIGHT),
                      scale_value(tc_json_number(point, "states"), most, BOTTOM, TOP));
    tc_buf_add(out, "\"/></svg>");
}

/* What a life of a cluster reached is known only for all its runs together, so a hunt with lives counts clusters. */
static void add_items(struct tc_doc *parent, const json_t *result, const char *key, const char *title)
{
    const json_t *items = json_object_get(result, key);
    struct tc_doc *group = tc_doc_add(parent, TC_DOC_GROUP, NULL);
    tc_doc_add(group, TC_DOC_HEADING, json_array_size(items) > 0 ? title : NULL);
    struct tc_doc *list = tc_doc_styled(group, TC_DOC_LIST, "names", NULL);
    TC_JSON_EACH (entry, items) {
        const uint64_t runs = get_count(entry, "runs");
        struct tc_doc *item = tc_doc_add(list, TC_DOC_ITEM, NULL);
        tc_doc_add(item, TC_DOC_CODE, tc_json_string(entry, "name"));
        if (runs == 0)
            tc_doc_status(item, TC_TONE_WARN, "never");
        else
            tc_buf_counted(tc_doc_buf(tc_doc_add(item, TC_DOC_SMALL, "in ")), runs,
                           get_count(result, "lives") > 0 ? "cluster" : "run");
    }
}

static void add_reach(struct tc_doc *root, const json_t *result)
{
    const json_t *points = json_object_get(result, "over_time");
    const char *list = tc_json_string(json_object_get(result, "code_coverage"), "list");
    if (get_count(result, "states") == 0 && json_array_size(json_object_get(result, "types")) == 0 && !*list)
        return;
    struct tc_doc *section = tc_doc_section(root, NULL, "What was reached");
    section->formats = TC_PAGE;
    struct tc_doc *lead =
        tc_doc_page_lead(section, "The hunt says nothing about the code behind a message that no node "
                                  "sent, or behind a rule that never applied. ");
    if (*list)
        tc_doc_format(tc_doc_link(lead, list, list), " lists the code that no run reached.");
    struct tc_doc *columns = tc_doc_styled(section, TC_DOC_GROUP, "pair", NULL);
    if (json_array_size(points) > 0 && get_count(result, "states") > 0)
        add_plot(columns, points);
    add_items(columns, result, "types", "Message types");
    add_items(columns, result, "rules", "Rules");
}

/* ---- its strategies ---- */

static void add_strategy(struct tc_doc *table, const json_t *result, const json_t *strategy)
{
    const json_t *first = NULL;
    const double busy = tc_json_number(strategy, "busy_ns") / (tc_hunt_has_processes(result) ? 3600e9 : 1e9);
    const double rate = busy > 0 ? tc_json_number(strategy, "runs") / busy : -1;
    struct tc_doc *row = tc_doc_row(table);
    tc_doc_cell(row, tc_json_string(strategy, "name"));
    tc_page_cell_count(row, strategy, "runs");
    tc_doc_cell_count(row, rate >= 0 && rate < 1e18 ? (uint64_t)llround(rate) : TC_NEVER_NS);
    tc_page_cell_count(row, strategy, "bitten");
    tc_page_cell_count(row, strategy, "inconclusive");
    tc_page_cell_count(row, strategy, "violated");
    TC_JSON_EACH (violation, json_object_get(result, "violations")) {
        const json_t *own = json_object_get(json_object_get(violation, "strategies"), tc_json_string(strategy, "name"));
        first = tc_json_ns(own, "first_run") < tc_json_ns(first, "first_run") ? own : first;
    }
    if (first)
        tc_doc_addf(row, TC_DOC_CELL, "run %lld, %.1f s", (long long)tc_json_integer(first, "first_run"),
                    tc_json_number(first, "first_seconds"));
    else
        tc_doc_cell(row, *tc_json_string(strategy, "cannot") ? "can do nothing here" : NULL);
}

static void add_strategies(struct tc_doc *root, const json_t *result)
{
    const json_t *slowest = json_object_get(result, "slowest");
    const bool is_hourly = tc_hunt_has_processes(result);
    const struct tc_column columns[] = {
        {.name = "strategy", .width = 14},
        {.name = "runs", .is_number = true, .width = 8},
        {.name = is_hourly ? "runs/hour of one processor" : "runs/s of one processor",
         .terminal_name = is_hourly ? "runs/h" : "runs/s",
         .is_number = true,
         .width = 8},
        {.name = "effective faults", .is_number = true, .width = 18},
        {.name = "inconclusive", .is_number = true, .width = 14},
        {.name = "failed", .terminal_name = "violated", .is_number = true, .width = 10},
        {.name = "first find", .gap = 2},
    };
    struct tc_doc *section = tc_doc_section(root, "strategies", "Strategies");
    tc_hunt_add_effort(result, tc_doc_buf(tc_doc_page_lead(section, NULL)));
    struct tc_doc *table = tc_doc_table(section, columns, sizeof columns / sizeof *columns);
    TC_JSON_EACH (strategy, json_object_get(result, "strategies"))
        add_strategy(table, result, strategy);
    struct tc_doc *pairs = tc_doc_pairs(section, strlen("slowest "));
    /* Each round adds the slowest actions on one type of the traitor's messages to those of the rounds before. */
    TC_JSON_EACH (slow, slowest)
        tc_doc_format(tc_doc_pair(pairs, slow_at == 0 ? "slowest" : NULL, NULL), "round %lld %8.1f times slower   %s",
                      (long long)tc_json_integer(slow, "round"), tc_json_number(slow, "times"),
                      tc_json_string(slow, "action"));
    if (!*tc_json_string(result, "corpus"))
        return;
    struct tc_doc *corpus = tc_doc_pair(pairs, "corpus", NULL);
    tc_buf_counted(tc_doc_buf(corpus), get_count(result, "corpus_size"), "schedule");
    tc_doc_format(corpus, " in %s", tc_json_string(result, "corpus"));
}

static void add_sections(struct tc_doc *root, const struct tc_view *view)
{
    const json_t *lead = find_lead(view->result, &view->summary);
    if (lead)
        tc_violation_add_section(root, view, lead);
    TC_JSON_EACH (violation, json_object_get(view->result, "violations"))
        if (violation != lead)
            tc_violation_add_section(root, view, violation);
    add_reach(root, view->result);
    add_strategies(root, view->result);
}

const struct tc_result_kind tc_result_hunt = {
    .key = "hunt",
    .command = "hunt",
    .suite = "hunt ",
    .summary_lines = TC_SUMMARY_LINES - 1,
    .list_findings = tc_violations_list_findings,
    .summarise = summarise,
    .list_tests = list_tests,
    .add_sums = add_sums,
    .add_sections = add_sections,
};
