#include "decisions_internal.h"

#include "proxy/base/formats.h"
#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "reports/virtual.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>

static const char *const call_names[] = {"begin", "message", "hear", "decide",   "view",
                                         "timer", "phase",   "end",  "transfer", "write"};

const char *tc_decisions_call_name(enum tc_call_kind call)
{
    return (size_t)call < sizeof call_names / sizeof *call_names ? call_names[call] : "?";
}

static void add_hash(struct tc_buf *out, const char *name, uint64_t value)
{
    tc_buf_format(out, ",\"%s\":\"%016" PRIx64 "\"", name, value);
}

/* ---- first and last line ---- */

static void add_strategy(struct tc_buf *out, const struct tc_decisions_header *h)
{
    tc_buf_json_text(out, "strategy", h->strategy);
    tc_buf_json_number(out, "index", h->index);
    tc_buf_json_number(out, "decisions_max", h->decisions_max);
    tc_buf_format(out, ",\"limits\":{\"process_faults\":%u,\"network_faults\":%u,\"rounds_max\":%u",
                  h->limits.process_faults, h->limits.network_faults, h->limits.rounds_max);
    tc_buf_json_bool(out, "any_scope", h->limits.any_scope);
    tc_buf_add(out, "}");
}

void tc_decisions_header_line(struct tc_buf *out, const struct tc_decisions_header *h)
{
    tc_buf_add(out, "{\"turncoat\":\"");
    tc_buf_escape(out, TC_ESCAPE_JSON, h->version);
    tc_buf_add(out, "\"");
    tc_buf_json_number(out, "format", (uint64_t)tc_format_number(TC_FORMAT_DECISIONS));
    tc_buf_json_number(out, "script_api", (uint64_t)tc_format_number(TC_FORMAT_SCRIPT_API));
    tc_buf_json_text(out, "scenario", h->scenario);
    tc_buf_json_text(out, "path", h->path);
    add_hash(out, "content", h->content);
    tc_buf_json_text(out, "protocol", h->protocol);
    tc_buf_json_text(out, "world", h->world);
    tc_buf_json_text(out, "signatures", h->signatures);
    tc_buf_json_text(out, "bug", h->bug);
    tc_buf_format(out, ",\"seed\":\"0x%08" PRIx64 "\"", h->seed);
    add_strategy(out, h);
    tc_buf_add(out, ",\"options\":[");
    for (uint32_t i = 0; i < h->option_count; i++) {
        tc_buf_add(out, i ? ",\"" : "\"");
        tc_buf_escape(out, TC_ESCAPE_JSON, h->options[i]);
        tc_buf_add(out, "\"");
    }
    tc_buf_add(out, "]");
    tc_buf_json_text(out, "rule", h->rule);
    tc_buf_json_number(out, "kinds", h->kinds);
    tc_buf_json_number(out, "calls", h->calls);
    tc_buf_json_bool(out, "always", h->always);
    tc_buf_json_bool(out, "goes_on", h->goes_on);
    if (!tc_nodeset_empty(&h->late))
        tc_buf_json_nodes(out, "late", &h->late);
    if (h->has_claims)
        tc_buf_json_bool(out, "claims", true);
    if (h->is_brief)
        tc_buf_json_bool(out, "brief", true);
    if (h->pace_ns)
        tc_buf_json_number(out, "pace_ns", h->pace_ns);
    tc_buf_add(out, "}\n");
}

static void add_virtual(struct tc_buf *out, const struct tc_virtual *record)
{
    json_auto_t *object = tc_virtual_json(record);
    char *text = json_dumps(object, JSON_COMPACT);
    out->failed |= !text;
    tc_buf_format(out, ",\"virtual\":%s", text ? text : "");
    free(text);
}

void tc_decisions_end_line(struct tc_buf *out, const struct tc_decisions_end *end)
{
    tc_buf_add(out, "{\"end\":true");
    tc_buf_json_number(out, "decisions", end->decisions);
    tc_buf_json_number(out, "observations", end->observations);
    add_hash(out, "hash", end->hash);
    tc_buf_format(out, ",\"exit\":%d", end->exit_code);
    tc_buf_json_text(out, "verdict", end->verdict);
    tc_buf_json_text(out, "oracle", end->oracle);
    tc_buf_json_text(out, "rule", end->rule);
    if (end->added_ns[TC_RUN_DURING])
        tc_buf_json_number(out, "added_during_ns", end->added_ns[TC_RUN_DURING]);
    if (end->added_ns[TC_RUN_AFTER])
        tc_buf_json_number(out, "added_after_ns", end->added_ns[TC_RUN_AFTER]);
    for (uint32_t i = 0; i < end->earlier.count; i++)
        tc_buf_format(out, "%s{\"added_during_ns\":%" PRIu64 ",\"added_after_ns\":%" PRIu64 "}%s",
                      i == 0 ? ",\"earlier\":[" : ",", end->earlier.added_ns[i][TC_RUN_DURING],
                      end->earlier.added_ns[i][TC_RUN_AFTER], i + 1 == end->earlier.count ? "]" : "");
    if (end->until[0])
        tc_buf_json_text(out, "until", end->until);
    if (end->skips_after)
        tc_buf_json_bool(out, "skips_after", true);
    if (end->virtual_record)
        add_virtual(out, end->virtual_record);
    tc_buf_add(out, "}\n");
}

/* ---- answers of the attack ---- */

static void add_moment(struct tc_buf *out, const struct tc_tape *tape, uint32_t moment, bool name_message)
{
    const struct tc_moment *m = &tape->moments[moment];
    tc_buf_format(out, ",\"m\":%u", tape->dropped_moments + moment + 1);
    tc_buf_json_text(out, "call", tc_decisions_call_name(m->call));
    if (m->role)
        add_hash(out, "role", m->role);
    if (!name_message)
        return;
    tc_buf_format(out, ",\"at\":{\"key\":\"%016" PRIx64 "\"", m->key);
    if (m->from != TC_NODE_NONE)
        tc_buf_json_number(out, "from", m->from);
    if (m->to != TC_NODE_NONE)
        tc_buf_json_number(out, "to", m->to);
    if (m->occurrence)
        tc_buf_json_number(out, "occurrence", m->occurrence);
    tc_buf_add(out, "}");
}

void tc_decisions_item_line(struct tc_buf *out, const struct tc_tape *tape, const struct tc_tape_item *item)
{
    tc_buf_format(out, "{\"t\":%" PRIu64, tape->moments[item->moment].time_ns);
    add_moment(out, tape, item->moment, true);
    switch (item->kind) {
    case TC_TAPE_TRAITORS:
        tc_buf_json_nodes(out, "traitors", &item->nodes);
        break;
    case TC_TAPE_SIGNED:
        tc_buf_json_nodes(out, "signed", &item->nodes);
        break;
    case TC_TAPE_NOTE:
        tc_buf_json_text(out, "note", item->note);
        break;
    case TC_TAPE_CHECK:
        tc_buf_json_text(out, "check", item->check.name);
        tc_buf_json_text(out, "outcome", tc_outcome_name(item->check.outcome));
        tc_buf_json_text(out, "why", item->check.why);
        break;
    case TC_TAPE_FINISH:
        tc_buf_json_bool(out, "finish", true);
        break;
    case TC_TAPE_TIMER:
        tc_buf_json_number(out, "after_ns", item->timer.delay_ns);
        add_hash(out, "token", item->timer.token);
        break;
    case TC_TAPE_OP:
    case TC_TAPE_VERDICT:
        break;
    }
    tc_buf_add(out, "}\n");
}

static void add_op(struct tc_buf *out, const struct tc_op *op)
{
    if (op->verb == TC_RELEASE && op->name)
        tc_buf_json_text(out, "hold", op->name);
    if (tc_action_has(op->verb, TC_HAS_AMOUNT) && op->amount_ns)
        tc_buf_format(out, ",\"amount_ns\":%" PRId64, op->amount_ns);
    if (op->verb == TC_SKEW && op->drift_ppm)
        tc_buf_format(out, ",\"drift_ppm\":%" PRId64, op->drift_ppm);
    if (tc_action_has(op->verb, TC_NEEDS_PROGRAMS | TC_NEEDS_VIRTUAL_TIME) && op->how)
        tc_buf_json_text(out, "how", tc_how_name(op->how));
    if (op->verb == TC_DAMAGE && op->name)
        tc_buf_json_text(out, "files", op->name);
    if (op->verb == TC_BURST) {
        tc_buf_json_number(out, "request_count", op->request_count);
        tc_buf_json_number(out, "request_bytes", op->request_bytes);
    }
    if (op->verb != TC_PARTITION && op->verb != TC_TWIN && op->verb != TC_OUTAGE)
        return;
    tc_buf_add(out, ",\"blocks\":[");
    for (uint32_t i = 0; i < op->block_count && i < sizeof op->blocks / sizeof *op->blocks; i++) {
        tc_buf_add(out, i ? "," : "");
        tc_buf_json_nodes(out, NULL, &op->blocks[i]);
    }
    tc_buf_add(out, "]");
}

static void add_frames(struct tc_buf *out, const struct tc_tape_item *item, const struct tc_decision *d)
{
    tc_buf_add(out, ",\"frames\":[");
    for (uint32_t i = 0; i < item->verdict.frame_count; i++)
        tc_buf_format(out, "%s%zu", i ? "," : "", item->verdict.frames[i].len);
    tc_buf_add(out, "]");
    if (d->bytes.len > 0)
        return;
    /* The engine did not apply this decision, so its record has no bytes; a replay may apply it. */
    tc_buf_add(out, ",\"bytes\":\"");
    for (uint32_t i = 0; i < item->verdict.frame_count; i++)
        tc_buf_hex(out, item->verdict.frames[i]);
    tc_buf_add(out, "\"");
}

static void add_verdict(struct tc_buf *out, const struct tc_tape_item *item, const struct tc_decision *d)
{
    if (item->verdict.delay_ns)
        tc_buf_json_number(out, "delay_ns", item->verdict.delay_ns);
    if (item->verdict.window_ns)
        tc_buf_json_number(out, "window_ns", item->verdict.window_ns);
    if (item->verdict.duplicates)
        tc_buf_json_number(out, "duplicates", item->verdict.duplicates);
    if (item->verdict.hold_name)
        tc_buf_json_text(out, "hold", item->verdict.hold_name);
    if (item->verdict.frame_count)
        add_frames(out, item, d);
}

void tc_decisions_more(struct tc_buf *out, const struct tc_tape *tape, const struct tc_decision *d)
{
    const struct tc_tape_item *item = tc_tape_choice(tape, d->id);
    if (!item)
        return;
    assert(d->verb == (item->kind == TC_TAPE_OP ? item->op->verb : item->verdict.verb));
    add_moment(out, tape, item->moment, item->kind == TC_TAPE_OP);
    if (item->kind == TC_TAPE_OP)
        add_op(out, item->op);
    else
        add_verdict(out, item, d);
}
