/* report.html: one file that needs no network, and the run directory only for links to evidence and tables. The
 * sections are ordered by the reader's questions: the verdict, its story, how to repeat the run, the timeline, the
 * evidence, the faults, and the result of each oracle. */
#include "run_parts.h"

#include "proxy/base/worlds.h"
#include "reports/document/idioms.h"
#include "reports/steps.h"
#include "reports/words.h"
#include "timeline.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct tc_doc *tc_page_section(struct tc_doc *root, const json_t *result, const char *id, const char *title,
                               const char *lead)
{
    struct tc_doc *section = tc_doc_section(root, id, title);
    struct tc_doc *text = tc_doc_page_lead(section, NULL);
    tc_words_add(tc_doc_buf(text), tc_words_protocol(result), lead);
    return section;
}

static void add_masthead(struct tc_doc *root, const char *dir, const json_t *result)
{
    const json_t *cluster = json_object_get(result, "cluster");
    const struct tc_world *world = tc_world_of(tc_json_string(result, "world"));
    struct tc_doc *mast = tc_doc_mast(root);
    tc_doc_add(mast, TC_DOC_SPAN, tc_json_string(result, "name"));
    struct tc_doc *protocol = tc_doc_add(mast, TC_DOC_SPAN, tc_json_string(result, "protocol"));
    if (json_is_object(cluster))
        tc_doc_format(protocol, ", %lld replicas, f = %lld", (long long)tc_json_integer(cluster, "replicas"),
                      (long long)tc_json_integer(cluster, "faults_max"));
    if (*tc_json_string(result, "bug"))
        tc_doc_addf(mast, TC_DOC_SPAN, "seeded bug %s", tc_json_string(result, "bug"));
    if (world->has_machines)
        tc_doc_add(mast, TC_DOC_SPAN, "virtual time");
    if (world->can_attack)
        tc_doc_addf(mast, TC_DOC_SPAN, "seed %s", tc_json_string(result, "seed"));
    tc_page_link_owners(mast, dir);
    tc_doc_add(mast, TC_DOC_TIME, tc_json_string(json_object_get(result, "environment"), "started"));
}

static void add_note(struct tc_doc *parent, const char *before, const char *text)
{
    if (text && *text)
        tc_doc_addf(parent, TC_DOC_PARAGRAPH, "%s%s", before, text)->class = "note";
}

static void add_repeat_lines(struct tc_doc *verdict, const json_t *result)
{
    const json_t *lines = json_object_get(result, "repeat");
    if (json_array_size(lines) == 0)
        return;
    struct tc_doc *group = tc_doc_styled(verdict, TC_DOC_GROUP, "repeat", NULL);
    tc_doc_add(group, TC_DOC_HEADING, "Repeat this run");
    for (size_t i = 0; i < json_array_size(lines); i++)
        tc_doc_add(group, TC_DOC_COMMAND, json_string_value(json_array_get(lines, i)));
}

static struct tc_doc *add_headline(struct tc_doc *root, const json_t *result, const struct tc_summary *summary)
{
    const uint64_t duration_ns = tc_json_ns(result, "duration_ns");
    TC_AUTO(tc_buf) detail = {0};
    tc_buf_format(&detail, "exit %lld", (long long)tc_json_integer(result, "exit"));
    if (duration_ns != TC_NEVER_NS) {
        tc_buf_add(&detail, ", after ");
        tc_buf_duration(&detail, duration_ns);
    }
    struct tc_doc *headline = tc_summary_headline(root, summary, tc_buf_get(&detail));
    return headline;
}

/* The script's traceback at its error, one call on each line, as written by Lua. */
static void add_traceback(struct tc_doc *verdict, const json_t *result)
{
    const char *error = tc_json_string(result, "error");
    const size_t end = tc_page_first_line(error);
    struct tc_doc *listing = tc_doc_add(verdict, TC_DOC_LISTING, NULL);
    for (const char *rest = error + end + strspn(error + end, "; \n\t"); *rest;) {
        const size_t step = strcspn(rest, "\n\t");
        tc_doc_format(listing, "%.*s\n", (int)step, rest);
        rest += step + strspn(rest + step, "\n\t");
    }
}

static void add_routine_notes(struct tc_doc *parent, const json_t *result)
{
    const json_t *notes = json_object_get(result, "notes");
    for (size_t i = 0; i < json_array_size(notes); i++)
        if (tc_page_is_routine_note(result, i))
            add_note(parent, "", json_string_value(json_array_get(notes, i)));
}

/* Where a story tells the finding, its evidence and the notes follow the timeline. */
static bool has_evidence_section(const json_t *result)
{
    return json_is_object(json_object_get(result, "first")) && json_array_size(json_object_get(result, "story")) > 0;
}

/* The story stands between the advice and the caveats. If it tells the only finding, the summary omits that. */
static void add_verdict(struct tc_doc *root, const json_t *result, const struct tc_summary *summary)
{
    struct tc_summary advice = *summary, caveats = *summary;
    advice.also = advice.warnings = advice.untested = advice.notes = advice.repeat = (struct tc_buf){0};
    caveats.nearest = caveats.happened = caveats.means = caveats.check = caveats.repeat = (struct tc_buf){0};
    caveats.findings = (struct tc_found_list){0};
    caveats.view = (struct tc_found_view){0};
    const bool is_told = has_evidence_section(result) && summary->outcome <= TC_SUMMARY_FAILED;
    if (is_told && summary->findings.count <= 1)
        advice.happened = (struct tc_buf){0};
    struct tc_doc *verdict = add_headline(root, result, summary);
    tc_summary_details(verdict, &advice);
    add_traceback(verdict, result);
    add_note(verdict, "Verdict of the oracles until then: ", tc_json_string(result, "judged_brief"));
    if (is_told)
        tc_doc_styled(verdict, TC_DOC_HEADING, "at-halt", "What happened");
    tc_page_story(verdict, result, true);
    tc_summary_details(verdict, &caveats);
    if (!has_evidence_section(result))
        tc_page_because(verdict, result);
    tc_page_claims_folded(verdict, result);
    if (!has_evidence_section(result))
        add_routine_notes(verdict, result);
    add_repeat_lines(verdict, result);
    tc_doc_names_legend(verdict, tc_names_of(result));
    add_note(verdict, "This report is not complete: ", tc_json_string(result, "write_error"));
}

static void add_measurements(struct tc_doc *root, const char *dir, const json_t *result, const json_t *plots)
{
    char lead[160];
    snprintf(lead, sizeof lead, "Measured %s.%s", tc_world_of(tc_json_string(result, "world"))->measured,
             *tc_json_string(result, "attack") ? " The attack is shaded." : "");
    struct tc_doc *section = tc_page_section(root, result, "measurements", "Measurements", lead);
    tc_page_phases(section, result);
    struct tc_doc *group = tc_doc_styled(section, TC_DOC_GROUP, "plots", NULL);
    for (size_t i = 0; i < json_array_size(plots); i++)
        tc_page_plot(group, dir, json_array_get(plots, i));
}

static void add_foot(struct tc_doc *root, const char *dir, const json_t *result)
{
    static const char *const beside[] = {"decisions.jsonl", "observations.jsonl", "trace.pcap", "metrics.tsv",
                                         "messages.tsv"};
    const char *files[sizeof beside / sizeof *beside + 2] = {"result.json"};
    size_t count = 1;
    for (size_t i = 0; i < sizeof beside / sizeof *beside; i++) {
        char path[640];
        snprintf(path, sizeof path, "%s/%s", dir, beside[i]);
        if (access(path, F_OK) == 0)
            files[count++] = beside[i];
    }
    tc_page_footer(root, tc_json_string(result, "version"), files);
}

void tc_html_write(const char *dir, const json_t *result, const json_t *plots, const struct tc_sequence *sequence,
                   struct tc_buf *out)
{
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, tc_json_string(result, "name"));
    TC_AUTO(tc_summary) summary = {0};
    tc_summary_of_run(&summary, result);
    tc_doc_format(tc_doc_title(root), ": %s", tc_summary_word(summary.outcome));
    root->has_contents = true;
    add_masthead(root, dir, result);
    add_verdict(root, result, &summary);
    if (json_array_size(tc_steps_list(result)) > 0)
        tc_page_steps(tc_doc_section(root, "steps", "Steps"), result, false);
    if (sequence)
        tc_timeline_add(root, dir, sequence);
    if (has_evidence_section(result)) {
        struct tc_doc *section = tc_doc_section(root, "evidence", "Evidence");
        tc_page_because(section, result);
        add_routine_notes(section, result);
    }
    tc_page_faults(root, result);
    add_measurements(root, dir, result, plots);
    tc_page_oracles(root, result);
    tc_page_signatures(root, result);
    tc_page_health(root, result);
    tc_page_suspects(root, result);
    tc_page_members(root, result);
    tc_page_thresholds(root, result);
    tc_page_cost(root, result);
    tc_page_metrics(root, result);
    tc_page_setup(root, result);
    add_foot(root, dir, result);
    tc_doc_name_replicas(root, tc_names_of(result));
    tc_doc_page(&document, out);
    tc_doc_free(&document);
}
