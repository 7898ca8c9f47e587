/* The texts of a hunt's short summary. */
#include "document.h"

#include "found_hunt.h"
#include "proxy/base/nodeset.h"
#include "reports/advice.h"

#include <string.h>

/* The groups of an older result have no ids. */
const struct tc_hunt_group *tc_hunt_group_of(const struct tc_hunt_result *r, const struct tc_found *found)
{
    for (const struct tc_hunt_group *g = r->groups; found && g < r->groups + r->group_count; g++)
        if (strcmp(g->id, tc_buf_get(&found->id)) == 0)
            return g;
    return NULL;
}

static void add_cause(struct tc_buf *out, const struct tc_hunt_group *g)
{
    char list[256];
    json_auto_t *traitors = tc_json_nodes(&g->traitors);
    if (g->is_unprovoked || g->kept == 0) {
        tc_buf_add(out, "This also happens without any fault.");
    } else {
        tc_buf_format(out, "%u fault%s enough to cause this", g->kept, g->kept == 1 ? " is" : "s are");
        if (g->cause == TC_HUNT_NETWORK)
            tc_buf_add(out, ", without a traitor");
        else if (g->cause == TC_HUNT_FORGED)
            tc_buf_add(out, ", without a valid signature");
        else if (!tc_nodeset_empty(&g->traitors))
            tc_buf_format(out, ", with %s as the traitor%s", tc_json_node_list(traitors, list, sizeof list),
                          json_array_size(traitors) == 1 ? "" : "s");
        tc_buf_add(out, g->cause == TC_HUNT_OUTSIDE ? ". That is more traitors than the protocol tolerates." : ".");
    }
    if (g->confirmed < g->confirmed_of)
        tc_buf_format(out, " It recurred in only %u of %u repetitions.", g->confirmed, g->confirmed_of);
    if (g->live < g->live_of)
        tc_buf_format(out, " It depends on timing: in real time it recurred in %u of %u runs.", g->live, g->live_of);
}

static void add_leading(struct tc_summary *s, const struct tc_hunt_group *g)
{
    tc_buf_add(&s->means, tc_advice_find(g->oracle, g->has_rule ? g->rule : "", g->has_rule ? "" : g->rule)->means);
    if (g->cause != TC_HUNT_UNKNOWN || g->is_unprovoked)
        add_cause(tc_summary_entry(&s->notes), g);
    else
        tc_buf_add(tc_summary_entry(&s->notes), "The hunt has not reduced this finding to the faults that it needs.");
}

static void add_tried(struct tc_buf *out, const struct tc_hunt_result *r)
{
    const struct tc_hunt_sum total = tc_hunt_total(r);
    uint32_t count = 0, shown = 0;
    for (uint32_t i = 0; i < r->strategy_count; i++)
        count += r->strategies[i].sum.runs > 0;
    tc_buf_add(out, "The hunt made ");
    tc_buf_counted(out, total.runs, "run");
    if (count > 0)
        tc_buf_add(out, count == 1 ? " with the strategy" : " with the strategies");
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        if (r->strategies[i].sum.runs == 0)
            continue;
        shown++;
        tc_buf_format(out, "%s %s", shown == 1 ? "" : shown == count ? " and" : ",", r->strategies[i].name);
    }
    tc_buf_add(out, ". In all, ");
    tc_buf_counted(out, total.effective, "fault");
    tc_buf_add(out, " took effect.");
}

static void add_no_finding(struct tc_summary *s, const struct tc_hunt_result *r, int exit_code)
{
    add_tried(&s->happened, r);
    if (exit_code == 0) {
        tc_buf_add(&s->headline, "the hunt found no violation");
        tc_buf_add(&s->happened, " These runs are a sample of all attacks, so they do not prove the replicas correct.");
        tc_buf_add(&s->check, "To search further, raise --budget or --runs, or use another --seed.");
    } else if (exit_code == 3) {
        tc_buf_add(&s->headline, tc_hunt_doubt(r)->headline);
        tc_buf_add(&s->check, tc_hunt_doubt(r)->cure);
    } else if (tc_hunt_total(r).violated > 0) {
        tc_buf_add(&s->headline, "a run failed, but the hunt did not keep its finding");
    } else {
        tc_buf_add(&s->headline, "the hunt ended early, and had found no violation until then");
    }
}

/* tc_hunt_notes has the labels of result.json and JUnit. */
static void add_untested(void *summary, const char *label, const char *text)
{
    static const char *const leads[][2] = {{"no verdict", "there is no verdict for "},
                                           {"not tried", "the strategy "},
                                           {"left out", "faults that could not be injected "},
                                           {"never sent", "message types that were never sent: "},
                                           {"never applied", "rules that never applied: "}};
    struct tc_buf *entry = tc_summary_entry(&((struct tc_summary *)summary)->untested);
    for (size_t i = 0; i < sizeof leads / sizeof *leads; i++)
        if (strcmp(label, leads[i][0]) == 0)
            tc_buf_add(entry, leads[i][1]);
    tc_buf_escape(entry, TC_ESCAPE_TSV, text);
}

/* Why the hunt did not make all its runs. An inconclusive hunt says that in its headline. */
static void add_ending(struct tc_summary *s, const struct tc_hunt_result *r, int exit_code)
{
    if (r->error[0]) {
        tc_buf_add(tc_summary_entry(&s->notes), "An error ended the hunt: ");
        tc_buf_escape(&s->notes, TC_ESCAPE_TSV, r->error);
    }
    if (exit_code != 3 && (r->interrupted || (!r->complete && !r->error[0])))
        tc_buf_format(tc_summary_entry(&s->notes), "%s was interrupted. To continue, run its command with --resume.",
                      r->shards_merged > 0 ? "A shard" : "The hunt");
    if (r->shards_merged > 0 && r->shards_merged < r->shards)
        tc_buf_format(tc_summary_entry(&s->untested), "this report has only %u of the %u shards", r->shards_merged,
                      r->shards);
}

static void add_counts(struct tc_summary *s, const struct tc_hunt_result *r)
{
    const struct tc_hunt_sum total = tc_hunt_total(r);
    const struct tc_hunt_slow *slowest = NULL;
    if (total.inconclusive > 0 && r->group_count == 0) {
        tc_buf_counted(tc_summary_entry(&s->notes), total.inconclusive, "run");
        tc_buf_format(&s->notes, " found no opening for %s faults.", total.inconclusive == 1 ? "its" : "their");
    }
    if (total.expected > 0) {
        tc_buf_counted(tc_summary_entry(&s->notes), total.expected, "run");
        tc_buf_add(&s->notes, " failed as expected, with more faulty replicas than the protocol tolerates.");
    }
    if (r->groups_lost > 0) {
        tc_buf_counted(tc_summary_entry(&s->notes), r->groups_lost, "more run");
        tc_buf_add(&s->notes, " failed with findings that the hunt had no room to keep.");
    }
    for (const struct tc_hunt_slow *slow = r->slowest; slow < r->slowest + r->slow_count; slow++)
        slowest = !slowest || slow->times > slowest->times ? slow : slowest;
    if (slowest)
        tc_buf_format(tc_summary_entry(&s->notes),
                      "A traitor made the cluster up to %.1f times slower. The report says how.", slowest->times);
}

static void add_code(struct tc_summary *s, const struct tc_hunt_code *code)
{
    if (code->program_count == 0)
        return;
    struct tc_buf *note = tc_summary_entry(&s->notes);
    for (uint32_t i = 0; i < code->program_count; i++) {
        tc_buf_add(note, i > 0 ? " " : "");
        tc_hunt_add_reached(&code->programs[i], note);
    }
    if (!code->has_list)
        return;
    tc_buf_format(note, " See " TC_HUNT_UNREACHED " beside the report.%s", code->is_partial || code->unread ? " " : "");
    tc_hunt_add_unread(code, note);
}

void tc_hunt_summarise(struct tc_summary *s, const struct tc_hunt_result *r, const char *dir)
{
    const int exit_code = tc_hunt_exit_code(r);
    s->outcome = tc_summary_outcome(exit_code);
    add_ending(s, r, exit_code);
    tc_found_of_hunt(r, dir, &s->findings);
    const struct tc_found *gravest = tc_summary_lead(s);
    const struct tc_hunt_group *lead = tc_hunt_group_of(r, gravest);
    if (gravest)
        tc_summary_adopt(s, gravest);
    else
        add_no_finding(s, r, exit_code);
    if (lead)
        add_leading(s, lead);
    tc_hunt_notes(r, add_untested, s);
    add_code(s, &r->code);
    add_counts(s, r);
    if (s->repeat.len == 0)
        tc_buf_add(&s->repeat, r->command);
}
