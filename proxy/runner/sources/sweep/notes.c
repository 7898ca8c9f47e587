/* The notes of a sweep's runs. Most run directories are removed, so the sweep must say what they assumed or waived. */
#include "verdict.h"

static void append_note(json_t *run, enum tc_note_kind kind, const char *key, const char *text)
{
    tc_json_add_note(run, kind, text);
    json_array_append_new(json_object_get(run, "note_keys"), tc_json_text(key));
}

static void keep_waiver(const json_t *claim, json_t *run)
{
    TC_AUTO(tc_buf) key = {0}, text = {0};
    tc_buf_format(&key, "waived/%s", tc_json_string(claim, "name"));
    tc_buf_format(&text, "%s is broken, but waived", tc_json_string(claim, "name"));
    append_note(run, TC_NOTE_PLAIN, tc_buf_get(&key), tc_buf_get(&text));
}

/* Models that differ only in their figures have one key, since a sweep may vary those. */
static void keep_signature_model(const json_t *signatures, json_t *run)
{
    json_t *scheme = json_object_get(signatures, "scheme");
    TC_AUTO(tc_buf) key = {0}, text = {0};
    const json_t *value;
    const char *name;
    tc_buf_add(&key, tc_note_kind_name(TC_NOTE_SIGNATURE_MODEL));
    json_object_foreach(scheme, name, value)
    {
        if (json_is_string(value))
            tc_buf_format(&key, "/%s", json_string_value(value));
        else if (json_is_true(value))
            tc_buf_format(&key, "/%s", name);
    }
    tc_buf_format(&text, "%s. Source: %s", tc_json_string(signatures, "summary"), tc_json_string(scheme, "source"));
    append_note(run, TC_NOTE_SIGNATURE_MODEL, tc_buf_get(&key), tc_buf_get(&text));
}

static void keep_note(const json_t *run_result, size_t index, json_t *run)
{
    const enum tc_note_kind kind = tc_json_note_kind(run_result, index);
    const char *text = tc_json_string_at(run_result, "notes", index);
    switch (kind) {
    case TC_NOTE_VIRTUAL_TIME:
    case TC_NOTE_NO_TRACE: /* Every run of their world has these. */
        break;
    case TC_NOTE_SIGNATURE_MODEL:
        keep_signature_model(json_object_get(run_result, "signatures"), run);
        break;
    case TC_NOTE_PLAIN:
    case TC_NOTE_COMMAND:
    case TC_NOTE_SIGNATURE_GAPS:
    case TC_NOTE_UNKNOWN_WAIVERS: /* These may state other facts at each point. */
        append_note(run, kind, "", text);
        break;
    default: /* The others state one fact, with the figures of their run. */
        append_note(run, kind, tc_note_kind_name(kind), text);
    }
}

void tc_sweep_keep_notes(const json_t *run_result, json_t *run)
{
    tc_json_set(run, "notes", json_array());
    tc_json_set(run, "note_kinds", json_array());
    tc_json_set(run, "note_keys", json_array());
    TC_JSON_EACH (claim, json_object_get(run_result, "claims"))
        if (tc_json_true(claim, "waived") && tc_json_is(claim, "outcome", "broken"))
            keep_waiver(claim, run);
    for (size_t i = 0; i < json_array_size(json_object_get(run_result, "notes")); i++)
        keep_note(run_result, i, run);
}
