#include "signatures.h"

#include "proxy/base/noun.h"
#include "proxy/run/session/trial.h"
#include "reports/record/signatures.h"

#include <stdio.h>

/* NULL: the run has none. */
static const struct tc_signature_totals *get_totals(const struct tc_run *run)
{
    const struct tc_signature_cost *cost = run->session.signatures;
    return cost && run->request->world->can_attack ? tc_signature_cost_totals(cost) : NULL;
}

static bool has_bandwidth(const struct tc_run *run)
{
    static struct tc_sim_config simulated;
    const struct tc_link_conditions *links = &run->scenario->cluster.links.conditions;
    if (run->request->world->has_models) {
        tc_trial_world(run->scenario, &simulated);
        links = &simulated.network.links;
    }
    bool is_given = links->bandwidth_bytes_per_s > 0 || links->uplink_bytes_per_s > 0;
    for (uint32_t i = 0; i < links->pair_count; i++)
        is_given |= links->pairs[i].has_bandwidth;
    return is_given;
}

static void add_scheme(const struct tc_signature_model *scheme, struct tc_buf *out)
{
    tc_buf_add(out, "signatures are a model of cost: ");
    tc_buf_escape(out, TC_ESCAPE_TERMINAL, scheme->name);
    tc_buf_format(out, ", %s bytes, ", tc_say_number(scheme->bytes).text);
    tc_buf_duration(out, scheme->sign_ns);
    tc_buf_add(out, " to sign, ");
    tc_buf_duration(out, scheme->verify_ns);
    tc_buf_format(out, " to verify%s%s", scheme->has_cache ? " (once at each node)" : "",
                  scheme->is_aggregated ? ", one for a certificate" : "");
}

static void add_largest(const struct tc_signature_totals *totals, struct tc_buf *out)
{
    const int row = tc_signatures_largest(totals);
    if (row < 0)
        return;
    const struct tc_signature_tally *tally = &totals->types[row];
    tc_buf_format(out, ". Largest message: %s, %s bytes (%s as sent) for %s%s", totals->protocol->rows[row].name,
                  tc_say_number(tally->largest_bytes).text, tc_say_number(tally->largest_actual_bytes).text,
                  tc_say_number(tally->largest_signatures).text,
                  tally->largest_signatures == 1 ? " signature" : " signatures");
}

/* The slowest message of a change of views. The timer of other programs is known only if their file states it. */
static void add_view_change(const struct tc_run *run, const struct tc_signature_totals *totals, struct tc_buf *out)
{
    const uint64_t timer_ns = run->session.cluster.view_timeout_ns;
    const char *name = NULL;
    uint64_t longest_ns = 0;
    for (size_t i = 0; i < totals->protocol->row_count; i++) {
        const struct tc_message_row *row = &totals->protocol->rows[i];
        if ((row->kind == TC_KIND_VIEW_CHANGE || row->kind == TC_KIND_NEW_VIEW) &&
            totals->types[i].longest_ns > longest_ns) {
            name = row->name;
            longest_ns = totals->types[i].longest_ns;
        }
    }
    if (!name)
        return;
    tc_buf_format(out, ". The slowest %s took ", name);
    tc_buf_duration(out, longest_ns);
    if (longest_ns > timer_ns && (run->scenario->cluster.start || run->scenario->cluster.view_timeout_given)) {
        tc_buf_add(out, ", longer than the view timer of ");
        tc_buf_duration(out, timer_ns);
    }
}

static void begin_gap(struct tc_buf *out)
{
    tc_buf_add(out, out->len > 0 ? "; " : "signatures: ");
}

/* What the model assumes or leaves out. */
static void add_gaps(const struct tc_run *run, const struct tc_signature_totals *totals, struct tc_buf *out)
{
    if (run->request->pass_through) {
        begin_gap(out);
        tc_buf_add(out, "nothing is charged, because --observe none decodes no message");
        return;
    }
    if (!has_bandwidth(run)) {
        begin_gap(out);
        tc_buf_add(out,
                   "their bytes take no time, because no bandwidth is given (links = { uplink = 125e6 } is 1 Gbit/s)");
    }
    if (totals->is_assumed) {
        begin_gap(out);
        tc_buf_format(out, "none is known in %s, so each described message counts as signed once",
                      totals->protocol->name);
    }
    for (size_t i = 0; i < totals->protocol->row_count; i++) {
        if (totals->types[i].hidden == 0)
            continue;
        begin_gap(out);
        tc_buf_format(out, "each %s counts with %u that turncoat does not decode",
                      tc_noun_of_type(totals->protocol->rows[i].name).text, totals->types[i].hidden);
    }
    if (totals->undecoded > 0) {
        begin_gap(out);
        tc_buf_format(out, "none is charged for undecodable messages: %s", tc_say_number(totals->undecoded).text);
    }
}

/* A description may leave signatures out, which only its author can tell. */
static void add_unsigned_types(const struct tc_signature_totals *totals, struct tc_buf *out)
{
    size_t count = 0;
    for (size_t i = 0; totals->protocol->has_partial_signatures && i < totals->protocol->row_count; i++) {
        const struct tc_message_row *row = &totals->protocol->rows[i];
        if (totals->types[i].messages == 0 || totals->types[i].largest_signatures > 0 || row->kind == TC_KIND_OTHER)
            continue;
        if (count++ == 0)
            begin_gap(out);
        tc_buf_format(out, "%s%s", count == 1 ? "none is known, or charged, in " : ", ", row->name);
    }
}

static void print_note(const struct tc_buf *text)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, tc_buf_get(text));
    if (line.len > 0)
        printf("note      %s\n", tc_buf_get(&line));
}

void tc_run_signatures_show(const struct tc_run *run)
{
    const struct tc_signature_totals *totals = get_totals(run);
    TC_AUTO(tc_buf) model = {0}, gaps = {0};
    if (!totals)
        return;
    add_scheme(totals->scheme, &model);
    add_gaps(run, totals, &gaps);
    print_note(&model);
    print_note(&gaps);
}

void tc_run_signatures_report(const struct tc_run *run, struct tc_run_info *info)
{
    static struct tc_buf summary, model, gaps;
    const struct tc_signature_totals *totals = get_totals(run);
    if (!totals)
        return;
    tc_buf_free(&model);
    tc_buf_free(&gaps);
    tc_buf_free(&summary);
    add_scheme(totals->scheme, &summary);
    add_scheme(totals->scheme, &model);
    add_largest(totals, &model);
    add_view_change(run, totals, &model);
    add_gaps(run, totals, &gaps);
    add_unsigned_types(totals, &gaps);
    info->signatures = totals;
    info->signature_summary = tc_buf_get(&summary);
    tc_run_note(info, TC_NOTE_SIGNATURE_MODEL, tc_buf_get(&model));
    tc_run_note(info, TC_NOTE_SIGNATURE_GAPS, tc_buf_get(&gaps));
}
