/* The sentences that terminal, page, junit.xml and result.json share. */
#include "hunt.h"

#include "oracles/facts/text.h"
#include "proxy/base/worlds.h"

#include <string.h>

bool tc_hunt_has_processes(const struct tc_hunt_result *r)
{
    return tc_world_of(r->world)->has_processes;
}

static void add_share(struct tc_buf *out, uint64_t part, uint64_t whole, const char *what)
{
    tc_buf_format(out, "%s of %s%s", tc_say_number(part).text, tc_say_number(whole).text, what);
}

void tc_hunt_add_attribution(const struct tc_hunt_group *g, struct tc_buf *out)
{
    if (g->cause == TC_HUNT_UNKNOWN) {
        tc_buf_add(out, g->is_known ? "not examined, because it is known" : tc_hunt_cause_name(g->cause));
    } else if (g->cause == TC_HUNT_NETWORK) {
        tc_buf_add(out, g->kept == 0 ? "no fault is needed: it also occurs without one"
                                     : "network alone suffices: no message has to be changed");
    } else if (g->honest_of == 0) {
        tc_buf_add(out, "whether the network alone suffices is not known (0 runs without the traitor)");
    } else {
        tc_buf_add(out, g->honest > 0 ? "network alone suffices in " : "network alone does not suffice (");
        add_share(out, g->honest, g->honest_of, " runs without the traitor");
        tc_buf_add(out, g->honest > 0 ? ", not in this one" : ")");
    }
    if (g->cause == TC_HUNT_FORGED)
        tc_buf_add(out, ", but no valid signature is needed");
    else if (g->cause == TC_HUNT_OUTSIDE)
        tc_buf_add(out, ", and more than f must sign: outside of the model");
}

void tc_hunt_add_repeats(const struct tc_hunt_group *g, struct tc_buf *out)
{
    tc_buf_format(out, "confirmed %u of %u times", g->confirmed, g->confirmed_of);
    if (g->neighbours_of > 0)
        tc_buf_format(out, "; %u of %u runs of %s with other seeds have it, too", g->neighbours, g->neighbours_of,
                      g->strategy);
    if (g->live_of > 0)
        tc_buf_format(out, "; it recurs in %u of %u live runs, where timing differs", g->live, g->live_of);
    else if (g->live_why[0])
        tc_buf_format(out, "; not tried live: %s", g->live_why);
    if (g->others_of > 0)
        tc_buf_format(out, "; it recurs with %u of %u other seeds", g->others, g->others_of);
}

void tc_hunt_add_reached(const struct tc_hunt_program *program, struct tc_buf *out)
{
    if (program->problem[0]) {
        tc_buf_format(out, "The coverage of %s is unknown: %s. Its data is in %s of the hunt's directory.",
                      program->name, program->problem, program->data);
        return;
    }
    tc_buf_add(out, "The runs reached ");
    add_share(out, program->reached, program->total, " ");
    tc_buf_format(out, "%s of %s (%u %%).", program->unit, program->name,
                  program->total ? (unsigned)(100 * program->reached / program->total) : 0);
}

void tc_hunt_add_unread(const struct tc_hunt_code *code, struct tc_buf *out)
{
    if (code->is_partial)
        tc_buf_format(out, "Only the runs since --resume count.%s", code->unread > 0 ? " " : "");
    if (code->unread > 0)
        add_share(out, code->unread, code->starts,
                  " replica processes left no counters, as after a crash; they may have reached more.");
}

static void add_unreached(const struct tc_reach_list *list, struct tc_buf *out)
{
    uint32_t count = 0;
    for (uint32_t i = 0; i < list->count; i++)
        if (list->items[i].runs == 0)
            tc_buf_format(out, "%s%s", count++ ? ", " : "", list->items[i].name);
}

struct teller {
    tc_hunt_note_fn *note;
    void *self;
    struct tc_buf text;
};

static void send_note(struct teller *t, const char *label)
{
    if (t->text.len > 0)
        t->note(t->self, label, tc_buf_get(&t->text));
    tc_buf_free(&t->text);
}

/* Strategies that lack the same are named together. */
static void send_lacks(struct teller *t, const struct tc_hunt_result *r, uint32_t first)
{
    const char *lacks = r->strategies[first].lacks;
    for (uint32_t i = 0; i < r->strategy_count && *lacks; i++) {
        if (r->strategies[i].cannot[0] || strcmp(r->strategies[i].lacks, lacks) != 0)
            continue;
        if (i < first)
            return;
        tc_buf_format(&t->text, "%s%s", t->text.len ? ", " : "by the strategy ", r->strategies[i].name);
    }
    if (t->text.len > 0)
        tc_buf_format(&t->text, ": %s", lacks);
    send_note(t, "left out");
}

void tc_hunt_notes(const struct tc_hunt_result *r, tc_hunt_note_fn *note, void *self)
{
    struct teller t = {.note = note, .self = self};
    if (r->unconfirmed[0]) {
        tc_buf_add(&t.text, r->unconfirmed);
        send_note(&t, "unconfirmed");
    }
    if (r->failed_runs > 0) {
        add_share(&t.text, r->failed_runs, tc_hunt_total(r).runs, " runs");
        tc_buf_format(&t.text, "%s%s", r->failure[0] ? "; the first: " : "", r->failure);
        send_note(&t, "no verdict");
    }
    for (uint32_t i = 0; i < r->strategy_count; i++) {
        if (r->strategies[i].cannot[0])
            tc_buf_format(&t.text, "%s can do nothing here: %s", r->strategies[i].name, r->strategies[i].cannot);
        send_note(&t, "not tried");
    }
    for (uint32_t i = 0; i < r->strategy_count; i++)
        if (!r->strategies[i].cannot[0])
            send_lacks(&t, r, i);
    if (r->pairs > 0 && r->pairs < r->pairs_of)
        add_share(&t.text, r->pairs_of - r->pairs, r->pairs_of,
                  " pairs of a kind of fault and an event of the protocol");
    send_note(&t, "never met");
    add_unreached(&r->types, &t.text);
    send_note(&t, "never sent");
    add_unreached(&r->rules, &t.text);
    send_note(&t, "never applied");
}

uint64_t tc_hunt_rate(const struct tc_hunt_result *r, const struct tc_hunt_sum *sum)
{
    const double rate = (double)sum->runs * (tc_hunt_has_processes(r) ? 3600e9 : 1e9) / (double)sum->busy_ns;
    return sum->busy_ns > 0 && rate < 1e18 ? (uint64_t)(rate + 0.5) : TC_NEVER_NS;
}

void tc_hunt_add_effort(const struct tc_hunt_result *r, struct tc_buf *out)
{
    const struct tc_hunt_sum total = tc_hunt_total(r);
    const double rate = r->seconds > 0 ? (double)total.runs * 3600 / r->seconds : 0;
    tc_buf_format(out, "%s%s", tc_say_number(total.runs).text, total.runs == 1 ? " run" : " runs");
    if (tc_hunt_has_processes(r) && rate >= 1 && rate < 1e18)
        tc_buf_format(out, " (%s an hour)", tc_say_number((uint64_t)rate).text);
    tc_buf_format(out, ", %s effective faults", tc_say_number(total.effective).text);
    if (r->states == 0)
        return;
    tc_buf_format(out, "%s%s states", r->shards_merged > 1 ? ", at least " : ", ", tc_say_number(r->states).text);
}
