/* Writes one file for each finding with all data to verify it by hand, including the exact frames. */
#include "evidence.h"
#include "oracles/judge/causes.h"
#include "oracles/judge/live.h"
#include "proxy/base/fault_kinds.h"
#include "proxy/protocol/fields.h"
#include "recorder_parts.h"
#include "reports/json.h"

#include <stdio.h>

#define ARENA_MAX TC_MESSAGE_ARENA_MAX
#define HEX_MAX   ((size_t)256 << 10)   /* bytes of a frame that are written */
#define PAGE_ROOM ((uint64_t)384 << 10) /* space kept free for result.json and report.html */

/* Adds the type and the fields of the frame's first statement, and whether the protocol does not sign it. */
static void add_decoded(json_t *item, const struct tc_protocol *protocol, struct tc_slice frame)
{
    struct tc_arena arena;
    struct tc_message m = {.frame = frame};
    char text[2048];
    if (!protocol || !protocol->decode || frame.len == 0)
        return;
    tc_arena_init(&arena, ARENA_MAX);
    if (protocol->decode(protocol, frame, &arena, &m) == 0 && m.statement_count > 0) {
        json_object_set_new(item, "type", tc_json_text(m.type));
        if (!protocol->rows[m.statements[0].type].is_signed) {
            json_object_set_new(item, "signed", json_false());
            json_object_set_new(item, "signature_valid", json_false());
        }
        json_object_set_new(item, "decoded", tc_json_text(tc_fields_text(m.statements[0].fields, text, sizeof text)));
    } else {
        json_object_set_new(item, "decoded", tc_json_text("does not decode"));
    }
    tc_arena_free(&arena);
}

static void set_node(json_t *item, const char *name, uint16_t node)
{
    json_object_set_new(item, name, node == TC_NODE_NONE ? json_null() : json_integer(node));
}

static json_t *make_evidence_item(const struct tc_protocol *protocol, const struct tc_evidence *e)
{
    json_t *item = json_object();
    json_object_set_new(item, "time_ns", tc_json_time(e->time_ns));
    set_node(item, "from", e->from);
    set_node(item, "to", e->to);
    set_node(item, "signer", e->signer);
    json_object_set_new(item, "text", tc_json_text(e->text));
    json_object_set_new(item, "frame_bytes", json_integer((json_int_t)e->frame.len));
    if (e->frame.len > 0)
        json_object_set_new(item, "signature_valid", json_boolean(e->signature_valid));
    add_decoded(item, protocol, e->frame);
    return item;
}

static json_t *make_finding(const struct tc_protocol *protocol, const struct tc_finding *f)
{
    json_t *o = json_object();
    char id[TC_IDENTITY_MAX], mix[TC_MIX_NAME_SIZE];
    tc_finding_identify(f, id);
    json_object_set_new(o, "id", tc_json_text(id));
    json_object_set_new(o, "oracle", tc_json_text(f->oracle));
    json_object_set_new(o, "rule", tc_json_text(f->rule));
    json_object_set_new(o, "cause", tc_json_text(f->cause));
    json_object_set_new(o, "unprovoked", json_boolean(f->is_unprovoked));
    json_object_set_new(o, "property", tc_json_text(tc_property_name(f->property)));
    json_object_set_new(o, "time_ns", tc_json_time(f->time_ns));
    json_object_set_new(o, "text", tc_json_text(f->text));
    json_object_set_new(o, "because", tc_json_text(f->because));
    if (f->last_words[0])
        json_object_set_new(o, "last_words", tc_json_text(f->last_words));
    if (f->miss.bound_ns > 0) {
        json_object_set_new(o, "sequel", tc_json_text(tc_sequel_name(f->miss.sequel)));
        json_object_set_new(o, "bound_ns", tc_json_time(f->miss.bound_ns));
        json_object_set_new(o, "waited_ns", tc_json_time(f->miss.waited_ns));
    }
    json_object_set_new(o, "suspects", tc_json_nodes(&f->suspects));
    json_object_set_new(o, "view", f->has_view ? tc_json_time(f->view) : json_null());
    json_object_set_new(o, "sequence", f->has_sequence ? tc_json_time(f->sequence) : json_null());
    json_object_set_new(o, "signed_for", tc_json_nodes(&f->faults.signed_for));
    json_object_set_new(o, "preceded_by", json_pack("[s]", tc_mix_name(f->mix, mix)));
    json_object_set_new(o, "faulty_for_liveness", tc_json_nodes(&f->faults.liveness));
    json_t *items = json_array();
    for (uint32_t i = 0; i < f->evidence_count && i < TC_EVIDENCE_MAX; i++)
        json_array_append_new(items, make_evidence_item(protocol, &f->evidence[i]));
    json_object_set_new(o, "evidence", items);
    return o;
}

/* A copy of the finding's JSON with the frames of its evidence. */
static json_t *with_frames(json_t *finding, const struct tc_finding *f)
{
    json_t *full = json_deep_copy(finding);
    json_t *items = json_object_get(full, "evidence");
    for (size_t i = 0; i < json_array_size(items); i++) {
        struct tc_slice frame = f->evidence[i].frame;
        TC_AUTO(tc_buf) hex = {0};
        if (frame.len > HEX_MAX)
            frame.len = HEX_MAX;
        tc_buf_hex(&hex, frame);
        json_object_set_new(json_array_get(items, i), "frame", json_string(tc_buf_get(&hex)));
    }
    return full;
}

json_t *tc_evidence_json(const struct tc_protocol *protocol, const struct tc_finding *f, bool has_frames)
{
    json_t *finding = make_finding(protocol, f);
    if (!has_frames)
        return finding;
    json_t *full = with_frames(finding, f);
    json_decref(finding);
    return full;
}

static void add_causes(json_t *list, const struct tc_causes *causes, bool is_waived)
{
    for (uint32_t i = 0; i < causes->count; i++) {
        json_t *finding = make_finding(NULL, causes->items[i]);
        char id[TC_IDENTITY_MAX] = "";
        if (causes->follows[i])
            tc_finding_identify(causes->follows[i], id);
        tc_json_set_text(finding, "follows", id);
        json_object_del(finding, "evidence");
        json_object_set_new(finding, "waived", json_boolean(is_waived));
        json_array_append_new(list, finding);
    }
}

json_t *tc_evidence_list_causes(const struct tc_judge *judge, const struct tc_verdict_summary *summary)
{
    json_t *list = json_array();
    struct tc_causes causes;
    if (!judge || !summary)
        return list;
    if (summary->first) {
        tc_judge_list_causes(judge, summary->status, &causes);
        add_causes(list, &causes, false);
    }
    tc_judge_list_waived(judge, &causes);
    add_causes(list, &causes, true);
    return list;
}

/* 0, or the error, which is also kept in r. */
static int save_evidence(struct tc_recorder *r, const char *name, json_t *finding, const struct tc_finding *f,
                         bool decisive)
{
    struct tc_error err = {0};
    json_auto_t *full = with_frames(finding, f);
    if (decisive || tc_out_has_room(r->dir, name, PAGE_ROOM))
        tc_json_save(r->dir, name, full, &err);
    else
        tc_error_set(&err, TC_EIO, "%s/%s: not written, because the disk is nearly full", r->dir, name);
    tc_recorder_note_error(r, &err);
    return err.code;
}

json_t *tc_evidence_write(struct tc_recorder *r, const struct tc_protocol *protocol, const struct tc_finding *f,
                          uint32_t number, bool decisive)
{
    char name[64];
    json_t *finding = make_finding(protocol, f);
    snprintf(name, sizeof name, "evidence/%04u.json", number);
    json_object_set_new(finding, "file", json_string(name));
    if (r && save_evidence(r, name, finding, f, decisive) < 0)
        json_object_del(finding, "file");
    return finding;
}
