#include "line.h"

#include "proxy/base/names.h"
#include "proxy/base/nodeset.h"
#include "proxy/base/notes.h"
#include "proxy/protocol/protocol.h"
#include "proxy/protocol/transactions.h"
#include "reports/story/disk.h"

#include <assert.h>
#include <string.h>

static void add_string_member(struct tc_buf *t, const char *name, const char *value)
{
    if (value && *value)
        tc_buf_json_text(t, name, value);
}

static void add_bytes_member(struct tc_buf *t, const char *name, struct tc_slice bytes)
{
    if (bytes.len == 0)
        return;
    tc_buf_format(t, ",\"%s\":\"", name);
    tc_buf_hex(t, bytes);
    tc_buf_add(t, "\"");
}

static void add_value_member(struct tc_buf *t, const char *name, const struct tc_value *value)
{
    if (value->state == TC_VALUE_NIL)
        add_string_member(t, name, "nil");
    else if (value->state == TC_VALUE_BYTES)
        add_bytes_member(t, name, (struct tc_slice){value->bytes, sizeof value->bytes});
}

static void add_executed(struct tc_buf *t, const struct tc_observation *o)
{
    tc_buf_json_number(t, "view", o->executed.view);
    tc_buf_json_number(t, "seq", o->executed.sequence);
    add_value_member(t, "digest", &o->executed.value);
    if (o->executed.is_shortened)
        tc_buf_json_bool(t, "shortened", true);
    add_value_member(t, "state", &o->executed.state);
    add_string_member(t, "origin", tc_execution_origin_name(o->executed.origin));
    tc_buf_add(t, ",\"ops\":[");
    for (uint32_t i = 0; i < o->executed.operation_count; i++) {
        const struct tc_operation *op = &o->executed.operations[i];
        tc_buf_format(t, "%s{\"client\":%u", i ? "," : "", op->client);
        tc_buf_json_number(t, "ts", op->timestamp);
        add_bytes_member(t, "digest", (struct tc_slice){op->digest, sizeof op->digest});
        tc_buf_json_bool(t, "fresh", op->fresh);
        tc_buf_add(t, "}");
    }
    tc_buf_add(t, "]");
}

static void add_disk(struct tc_buf *t, const struct tc_observation *o)
{
    add_string_member(t, "fault", tc_verb_name(o->disk.verb));
    add_string_member(t, "change", tc_disk_change_name(o->disk.change));
    tc_buf_json_number(t, "offset", o->disk.offset);
    tc_buf_json_number(t, "bytes", o->disk.bytes);
    if (o->disk.call)
        add_string_member(t, "call", tc_disk_call_name(o->disk.call));
}

static void add_client(struct tc_buf *t, const struct tc_observation *o)
{
    tc_buf_json_number(t, "ts", o->client.timestamp);
    add_value_member(t, "digest", &o->client.digest);
    add_bytes_member(t, "op", o->client.operation);
    if (o->kind != TC_OBS_REPLIED)
        return;
    add_bytes_member(t, "result", o->client.result);
    tc_buf_json_number(t, "latency_ns", o->client.latency_ns);
    tc_buf_json_bool(t, "ok", o->client.ok);
}

static void add_faults_members(struct tc_buf *t, const struct tc_faults *f)
{
    tc_buf_json_nodes(t, "signed_for", &f->signed_for);
    tc_buf_json_nodes(t, "liveness", &f->liveness);
    tc_buf_json_nodes(t, "down", &f->down);
    if (!tc_nodeset_empty(&f->missing))
        tc_buf_json_nodes(t, "missing", &f->missing);
    if (!tc_nodeset_empty(&f->joining))
        tc_buf_json_nodes(t, "joining", &f->joining);
    if (!tc_nodeset_empty(&f->disk_failed))
        tc_buf_json_nodes(t, "disk_failed", &f->disk_failed);
    if (f->healed_ns != TC_NEVER_NS)
        tc_buf_json_number(t, "healed_ns", f->healed_ns);
    tc_buf_json_number(t, "bitten", f->effective);
    tc_buf_json_bool(t, "active", f->active);
    if (f->away)
        tc_buf_json_bool(t, "away", true);
    if (f->is_settling)
        tc_buf_json_bool(t, "settling", true);
}

/* Writes the first of the two votes only: the second differs in nothing but its value. */
static void add_accused(struct tc_buf *t, const struct tc_observation *o)
{
    const struct tc_message *m = o->accused.message;
    tc_buf_json_number(t, "seq", o->accused.sequence);
    add_value_member(t, "digest", &o->accused.block);
    if (o->accused.unchecked)
        tc_buf_json_bool(t, "unchecked", true);
    if (!m || m->statement_count < 2)
        return;
    const struct tc_statement *vote = &m->statements[1];
    if (vote->signer != TC_NODE_NONE)
        tc_buf_json_number(t, "accused", vote->signer);
    add_string_member(t, "phase", tc_phase_name(vote->phase));
    tc_buf_json_number(t, "of_view", vote->view);
    tc_buf_json_number(t, "of_seq", vote->sequence);
}

static void add_member(struct tc_buf *t, const struct tc_observation *o)
{
    tc_buf_json_number(t, "seq", o->member.sequence);
    tc_buf_json_number(t, "index", o->member.index);
    tc_buf_json_number(t, "count", o->member.count);
    tc_buf_json_number(t, "power", o->member.power);
    if (o->member.node != TC_NODE_NONE)
        tc_buf_json_number(t, "member", o->member.node);
    add_bytes_member(t, "key", (struct tc_slice){o->member.public_key, sizeof o->member.public_key});
}

/* Its hashes and times are the words of the struct, which JSON numbers cannot hold. */
static void add_history(struct tc_buf *t, const struct tc_history_entry *h)
{
    const uint64_t words[] = {h->client, h->call_at, h->return_at, h->key, h->value, h->expected, h->result};
    add_string_member(t, "name", h->client_name);
    add_string_member(t, "key", h->key_name);
    tc_buf_json_number(t, "code", h->code);
    tc_buf_add(t, ",\"words\":\"");
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        tc_buf_format(t, "%s%llx", i > 0 ? " " : "", (unsigned long long)words[i]);
    tc_buf_add(t, "\"");
    tc_buf_json_bool(t, "called", h->has_call);
    tc_buf_json_bool(t, "returned", h->has_return);
    tc_buf_json_bool(t, "ok", !h->is_unknown);
    if (h->has_found)
        tc_buf_json_bool(t, "found", h->found);
}

static void add_transaction(struct tc_buf *t, const struct tc_observation *o)
{
    add_string_member(t, "stage", tc_transaction_stage_name(o->transaction.stage));
    add_value_member(t, "hash", &o->transaction.hash);
    tc_buf_json_number(t, "bytes", o->transaction.bytes);
}

static void add_undecoded(struct tc_buf *t, const struct tc_observation *o)
{
    tc_buf_json_number(t, "peer", o->peer);
    tc_buf_json_number(t, "bytes", o->undecoded.bytes);
    tc_buf_json_bool(t, "datagram", o->undecoded.is_datagram);
}

static void add_outage(struct tc_buf *t, const struct tc_observation *o)
{
    add_string_member(t, "event", tc_outage_event_name(o->outage.event));
    tc_buf_json_number(t, "began_ns", o->outage.began_ns);
    tc_buf_json_number(t, "end_ns", o->outage.end_ns);
    if (o->peer == TC_NODE_NONE)
        return;
    tc_buf_json_number(t, "peer", o->peer);
    tc_buf_json_bool(t, "directed", o->outage.is_directed);
    tc_buf_json_number(t, "dials", o->outage.dials);
    tc_buf_json_number(t, "dialled_ns", o->outage.dialled_ns);
    tc_buf_json_number(t, "pause_ns", o->outage.pause_ns);
}

static void add_clock(struct tc_buf *t, const struct tc_observation *o)
{
    if (o->clock.carried_ns == 0) {
        tc_buf_json_bool(t, "wrong", o->clock.is_wrong);
        return;
    }
    tc_buf_json_number(t, "seq", o->clock.sequence);
    tc_buf_json_number(t, "time_ns", (uint64_t)o->clock.carried_ns);
    tc_buf_json_number(t, "true_ns", (uint64_t)o->clock.true_ns);
}

static void add_details(struct tc_buf *t, const struct tc_observation *o)
{
    switch (o->kind) {
    case TC_OBS_EXECUTED:
        add_executed(t, o);
        break;
    case TC_OBS_VIEW:
        tc_buf_json_number(t, "view", o->view.view);
        tc_buf_json_bool(t, "active", o->view.active);
        tc_buf_json_number(t, "timeout_ns", o->view.timeout_ns);
        break;
    case TC_OBS_DISK:
        add_disk(t, o);
        break;
    case TC_OBS_STABLE:
        tc_buf_json_number(t, "seq", o->stable.sequence);
        add_value_member(t, "state", &o->stable.state);
        break;
    case TC_OBS_REQUESTED:
    case TC_OBS_REPLIED:
        add_client(t, o);
        break;
    case TC_OBS_NODE_UP:
        if (o->joins_by)
            add_string_member(t, "join", tc_how_name(o->joins_by));
        break;
    case TC_OBS_NODE_EXIT:
        tc_buf_format(t, ",\"status\":%d", o->exit.status);
        tc_buf_json_bool(t, "asked", o->exit.asked);
        break;
    case TC_OBS_PANICKED:
        if (o->exit.asked)
            tc_buf_json_bool(t, "asked", true);
        break;
    case TC_OBS_ACCUSED:
        add_accused(t, o);
        break;
    case TC_OBS_TRANSACTION:
        add_transaction(t, o);
        break;
    case TC_OBS_OUTAGE:
        add_outage(t, o);
        break;
    case TC_OBS_UNDECODED:
        add_undecoded(t, o);
        break;
    case TC_OBS_CLOCK:
        add_clock(t, o);
        break;
    case TC_OBS_MEMBER:
        add_member(t, o);
        break;
    case TC_OBS_HISTORY:
        add_history(t, &o->history);
        break;
    case TC_OBS_PHASE:
        add_string_member(t, "phase", tc_run_phase_name(o->phase.phase));
        break;
    case TC_OBS_FAULTS:
        add_faults_members(t, &o->faults);
        break;
    case TC_OBS_CHECK:
        add_string_member(t, "name", o->check.name);
        add_string_member(t, "outcome", tc_outcome_name(o->check.outcome));
        break;
    case TC_OBS_OVERFLOW:
        if (o->not_carried)
            tc_buf_json_bool(t, "not_carried", true);
        break;
    default:
        break;
    }
}

void tc_record_hashed_members(struct tc_buf *t, const struct tc_observation *o)
{
    tc_buf_format(t, "{\"t\":%llu,\"e\":\"%s\"", (unsigned long long)o->time_ns, tc_observation_name(o->kind));
    tc_buf_json_number(t, "id", o->id);
    if (o->node != TC_NODE_NONE)
        tc_buf_json_number(t, "node", o->node);
    if (o->peer != TC_NODE_NONE && (o->kind == TC_OBS_COMPLAINT || o->kind == TC_OBS_LINK_UP ||
                                    o->kind == TC_OBS_LINK_DOWN || o->kind == TC_OBS_SPLICED))
        tc_buf_json_number(t, "peer", o->peer);
    if (o->incarnation)
        tc_buf_json_number(t, "incarnation", o->incarnation);
    add_details(t, o);
    if (o->kind != TC_OBS_DISK)
        add_string_member(t, "text", o->text);
    tc_buf_add(t, "}\n");
}

static bool is_explained_exit(const struct tc_observation *o)
{
    return o->kind == TC_OBS_NODE_EXIT && !o->exit.asked && o->exit.message && *o->exit.message;
}

/* The member "kind" of the observation's line; NULL: it has none. */
static const char *find_kind(const struct tc_observation *o)
{
    switch (o->kind) {
    case TC_OBS_NOTE:
    case TC_OBS_OVERFLOW:
        return tc_note_kind_name(o->note.kind);
    case TC_OBS_NODE_EXIT:
    case TC_OBS_HALTED:
    case TC_OBS_PANICKED:
        if (o->exit.is_endless)
            return TC_RECORD_ENDLESS;
        if (o->exit.is_disk_full)
            return TC_RECORD_DISK_FULL;
        return is_explained_exit(o) ? "explained" : NULL;
    case TC_OBS_NODE_UP:
        return o->erased_by ? tc_verb_name(o->erased_by) : NULL;
    case TC_OBS_FAULTS:
        return tc_nodeset_empty(&o->faults.wiped) ? NULL : "wiped";
    default:
        return NULL;
    }
}

void tc_record_unhashed_members(struct tc_buf *t, const struct tc_observation *o)
{
    static const char end[] = "}\n";
    const char *kind = o->kind == TC_OBS_DISK ? "file" : find_kind(o);
    if (!kind || t->failed)
        return;
    assert(t->len > strlen(end));
    t->len -= strlen(end);
    tc_buf_format(t, TC_RECORD_UNHASHED "\"%s\"", kind);
    if (o->kind == TC_OBS_DISK) /* the path may lead through a temporary directory */
        add_string_member(t, "text", o->text);
    if (o->kind == TC_OBS_NOTE && o->note.table) {
        add_string_member(t, "name", o->note.name);
        tc_buf_add(t, ",\"table\":");
        tc_buf_add(t, o->note.table);
    }
    if (is_explained_exit(o)) {
        add_string_member(t, "message", o->exit.message);
        add_string_member(t, "place", o->exit.place ? o->exit.place : "");
    }
    if (o->kind == TC_OBS_FAULTS)
        tc_buf_json_nodes(t, "wiped", &o->faults.wiped);
    tc_buf_add(t, end);
}

void tc_record_decision(struct tc_buf *t, const struct tc_protocol *protocol, const struct tc_decision *d)
{
    tc_buf_format(t, "{\"id\":%llu,\"t\":%llu", (unsigned long long)d->id, (unsigned long long)d->time_ns);
    add_string_member(t, "rule", d->rule);
    add_string_member(t, "verb", tc_verb_name(d->verb));
    if (d->from != TC_NODE_NONE)
        tc_buf_json_number(t, "from", d->from);
    if (d->to != TC_NODE_NONE)
        tc_buf_json_number(t, "to", d->to);
    if (tc_action_has(d->verb, TC_ON_REPLICA) && d->node != TC_NODE_NONE)
        tc_buf_json_number(t, "node", d->node);
    tc_buf_json_bool(t, "bitten", d->effective);
    tc_buf_format(t, ",\"key\":\"%016llx\"", (unsigned long long)d->key);
    tc_buf_json_number(t, "occurrence", d->occurrence);
    if (d->count)
        tc_buf_json_number(t, "count", d->count);
    add_string_member(t, "kind", tc_kind_name(d->kind));
    add_string_member(t, "phase", tc_protocol_phase_name(protocol, d->phase));
    add_string_member(t, tc_action_has(d->verb, TC_ON_SIDE) ? "side" : "type", d->type);
    if (d->has_view)
        tc_buf_json_number(t, "view", d->view);
    if (d->has_sequence)
        tc_buf_json_number(t, "seq", d->sequence);
    add_value_member(t, "digest", &d->value);
    if (d->asked_ns)
        tc_buf_json_number(t, "asked_ns", d->asked_ns);
    if (d->measured_ns)
        tc_buf_json_number(t, "measured_ns", d->measured_ns);
    add_string_member(t, "why", d->why);
    add_bytes_member(t, "bytes", d->bytes);
    tc_buf_add(t, "}\n");
}
