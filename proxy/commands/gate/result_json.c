/* result.json of a gate. `cases` lists the worst case first. Each case lists all its runs in `results`, and each
 * run names its `directory`. `date` is the date at which all virtual runs began. */
#include "result.h"

#include "proxy/base/formats.h"
#include "reports/json.h"

#include <stdio.h>

static json_t *make_run(const struct tc_gate_run *run)
{
    char seed[24];
    json_t *o = json_object();
    snprintf(seed, sizeof seed, "0x%08llx", (unsigned long long)run->seed);
    tc_json_set(o, "seed", tc_json_text(seed));
    tc_json_set(o, "verdict", tc_json_text(tc_gate_verdict_name(run->verdict)));
    if (run->exit_code >= 0)
        tc_json_set(o, "exit", json_integer(run->exit_code));
    if (run->is_other)
        tc_json_set(o, "other", json_true());
    if (run->is_repeated)
        tc_json_set(o, "repeated", json_true());
    tc_json_set(o, "seconds", json_real(run->seconds));
    tc_json_set_text(o, "directory", run->dir);
    tc_json_set_text(o, "finding", run->finding);
    tc_json_set_text(o, "id", run->id);
    tc_json_set_text(o, "text", run->text);
    tc_json_set_text(o, "because", run->because);
    tc_json_set_text(o, "file", run->evidence);
    tc_json_set_text(o, "first_bad", run->first_bad);
    tc_json_set_text(o, "repeat", run->repeat);
    tc_result_store_summary(o, &run->summary);
    tc_json_set_text(o, "map", run->map);
    if (run->map)
        tc_json_set(o, "map_line", json_integer(run->map_line));
    tc_names_store(o, run->names);
    tc_json_set_text(o, "nearest", run->nearest);
    if (run->step)
        json_object_set(o, "step", run->step);
    if (run->claims)
        json_object_set(o, "claims", run->claims);
    if (run->oracles > 0) {
        tc_json_set(o, "oracles_judged", json_integer(run->judged));
        tc_json_set(o, "oracles_total", json_integer(run->oracles));
    }
    return o;
}

static json_t *make_case(const struct tc_gate_result *r, uint32_t at)
{
    const struct tc_gate_case *c = &r->cases[at];
    json_t *o = json_object(), *runs = json_array();
    tc_json_set(o, "name", tc_json_text(c->name));
    tc_json_set(o, "scenario", tc_json_text(c->scenario));
    tc_json_set(o, "protocol", tc_json_text(c->protocol));
    tc_json_set(o, "world", tc_json_text(c->world));
    tc_json_set(o, "verdict", tc_json_text(tc_gate_verdict_name(c->verdict)));
    tc_json_set_text(o, "need", c->need);
    tc_json_set_text(o, "file", c->file);
    tc_json_set_text(o, "provided", c->is_provided ? c->whose : "");
    tc_json_set(o, "remarks", c->remarks ? json_incref(c->remarks) : json_array());
    for (uint32_t i = 0; i < r->run_count; i++)
        if (r->runs[i].at == at)
            json_array_append_new(runs, make_run(&r->runs[i]));
    tc_json_set(o, "results", runs);
    return o;
}

json_t *tc_gate_json(const struct tc_gate_result *r)
{
    json_t *o = json_object(), *cases = json_array(), *notes = json_array();
    if (!o)
        return NULL;
    tc_json_set(o, "version", tc_json_text(TC_VERSION));
    tc_json_set(o, "format", json_integer(tc_format_number(TC_FORMAT_GATE)));
    tc_json_set(o, "gate", tc_json_text(r->name));
    tc_json_set(o, "name", tc_json_text(r->name));
    tc_json_set(o, "command", tc_json_text(r->command));
    tc_json_set(o, "started", tc_json_text(r->started));
    tc_json_set_text(o, "date", r->date);
    tc_json_set(o, "seed", json_sprintf("0x%08llx", (unsigned long long)r->seed));
    tc_json_set(o, "verdict", tc_json_text(r->interrupted ? "interrupted" : tc_gate_verdict_name(tc_gate_total(r))));
    tc_json_set(o, "exit", json_integer(tc_gate_exit_code(r)));
    tc_json_set(o, "seconds", json_real(r->seconds));
    for (uint32_t i = 0; i < r->case_count; i++)
        json_array_append_new(cases, make_case(r, tc_gate_nth(r, i)));
    tc_json_set(o, "findings", tc_found_write(&r->findings));
    tc_json_set_text(o, "accept", tc_buf_get(&r->accept));
    tc_json_set_text(o, "missing", tc_gate_exit_code(r) != 0 ? r->missing : "");
    tc_json_set(o, "questions_total", json_integer(r->questions));
    tc_json_set(o, "questions_skipped", json_integer(r->questions_skipped));
    tc_json_set(o, "cases", cases);
    for (uint32_t i = 0; i < r->note_count; i++)
        json_array_append_new(notes, tc_json_text(r->notes[i]));
    tc_json_set(o, "notes", notes);
    tc_json_set(o, "omissions", r->omissions ? json_incref(r->omissions) : json_array());
    tc_json_set(o, "untested", r->untested ? json_incref(r->untested) : json_array());
    return o;
}
