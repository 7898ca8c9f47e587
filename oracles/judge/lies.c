#include "lies.h"

#include "proxy/base/characters.h"
#include "proxy/protocol/editor.h"
#include "proxy/protocol/fields.h"

#include <stdio.h>
#include <string.h>

#define SIGNATURE_LEN_MIN 8 /* bytes; shorter ones are flags or names */

/* ---- fields that look like a signature ---- */

/* Whether the text begins with the word, which is in lower case, in any case. */
static bool begins_with(const char *text, const char *word)
{
    while (*word && *word == (tc_is_capital(*text) ? *text - 'A' + 'a' : *text)) {
        text++;
        word++;
    }
    return !*word;
}

/* Whether a word of the name ends at `len` and is one of these. Words begin after a separator or with a capital letter.
 * Returns where it begins, or -1. */
static int find_word(const char *name, size_t len, const char *const *words)
{
    for (; *words; words++) {
        const size_t word_len = strlen(*words);
        if (word_len > len || !begins_with(name + len - word_len, *words))
            continue;
        const size_t at = len - word_len;
        if (at == 0 || !tc_is_letter(name[at - 1]) || tc_is_capital(name[at]))
            return (int)at;
    }
    return -1;
}

/* By the last word, as in leaderSig or signature_bytes. Not "signatures": those are the votes of others. */
static bool is_signature_name(const char *name)
{
    static const char *const forms[] = {"bytes", "hex", "base64", "b64", "data", "share", NULL};
    static const char *const words[] = {"sig",  "sign", "signature", "mac",           "macs",     "hmac",
                                        "auth", "seal", "authtag",   "authenticator", "auth_tag", NULL};
    size_t len = strlen(name);
    const int form = find_word(name, len, forms);
    if (form > 0)
        len = (size_t)form - !tc_is_letter(name[form - 1]);
    return find_word(name, len, words) >= 0;
}

static bool is_filled(struct tc_fields fields, const char *name)
{
    struct tc_field_value value = {0};
    if (tc_fields_get(fields, name, 0, &value) != 0)
        return false;
    if (value.type == TC_FIELD_MESSAGE)
        return value.message.base != NULL;
    if (value.type == TC_FIELD_BYTES || value.type == TC_FIELD_STRING)
        return value.bytes.len >= SIGNATURE_LEN_MIN;
    const uint64_t number = value.type == TC_FIELD_INT ? (uint64_t)value.int_value : value.uint_value;
    return number > UINT16_MAX || tc_fields_length(fields, name) >= SIGNATURE_LEN_MIN;
}

/* Only at the top: a signature further down may well be that of an embedded request or certificate. NULL: none. */
static const char *find_signature(struct tc_fields fields)
{
    const size_t count = fields.base ? tc_fields_count(fields) : 0;
    for (size_t i = 0; i < count; i++) {
        const char *name = tc_fields_name(fields, i);
        if (is_signature_name(name) && is_filled(fields, name))
            return name;
    }
    return NULL;
}

/* The field with a signature that the protocol's description cannot make, or NULL. */
static const char *find_stale_signature(const struct tc_protocol *protocol, const struct tc_message *m)
{
    if (!protocol->has_partial_signatures || m->statement_count == 0 || protocol->rows[m->statements[0].type].is_signed)
        return NULL;
    const char *name = find_signature(m->statements[0].fields);
    return name ? name : find_signature(m->envelope);
}

/* The inner signature that the description does not read in this message, and so has not renewed; or NULL. */
static const char *find_stale_inner(const struct tc_protocol *protocol, const struct tc_message *m)
{
    if (!protocol->has_wrong_inner || m->statement_count == 0 || m->statements[0].value.state == TC_VALUE_NIL)
        return NULL;
    const struct tc_message_row *row = &protocol->rows[m->statements[0].type];
    const char *name = NULL;
    struct tc_arena arena;
    struct tc_slice signature;
    tc_arena_init(&arena, TC_MESSAGE_ARENA_MAX);
    struct tc_edit e = {.protocol = protocol, .arena = &arena, .m = *m};
    for (uint32_t i = 0, found; !name && i < row->inner_count; i++)
        if (tc_edit_find_inner(&e, row->inner_names[i], &found, &signature) == TC_EUNSUPPORTED)
            name = row->inner_names[i];
    tc_arena_free(&arena);
    return name;
}

/* ---- observations ---- */

static bool is_lie(const struct tc_lies *lies, const struct tc_message *m)
{
    bool is_forged = tc_nodeset_has(lies->forged, m->from);
    for (uint32_t i = 0; i < m->statement_count; i++) {
        const struct tc_statement *s = &m->statements[i];
        is_forged |= s->signer < TC_NODES_MAX && tc_nodeset_has(lies->forged, s->signer);
        /* A client that votes does so with a key of a replica, which the vote does not name. */
        is_forged |= s->kind == TC_KIND_VOTE && s->signer >= TC_CLIENT_FIRST && s->signer < TC_NODES_MAX;
    }
    return is_forged;
}

/* Whether only a signature tells the vote's value, and it fits no proposal. It might as well be garbage. */
static bool is_nameless(const struct tc_protocol *protocol, const struct tc_statement *s)
{
    struct tc_value name;
    return s->value.state == TC_VALUE_ABSENT && protocol->read_name && protocol->read_name(protocol, s, &name) &&
           name.state == TC_VALUE_ABSENT;
}

static void note_lie(struct tc_lies *lies, const struct tc_protocol *protocol, const struct tc_message *m)
{
    lies->delivered++;
    if (m->to < TC_NODES_MAX)
        lies->unread[m->to]++;
    lies->has_unread = true;
    lies->unplaced += m->statement_count > 0 && m->statements[0].kind == TC_KIND_VOTE &&
                      (!m->statements[0].has_view || is_nameless(protocol, m->statements));
    if (lies->is_taken_up)
        return;
    const char *inner = find_stale_inner(protocol, m);
    const char *field = inner ? inner : find_stale_signature(protocol, m);
    if (!field)
        return;
    const struct tc_statement *s = m->statements;
    if (lies->unsigned_count++ == 0) {
        snprintf(lies->unsigned_field, sizeof lies->unsigned_field, "%s", field);
        lies->is_inner = inner != NULL;
        lies->unsigned_type = protocol->rows[s->type].name;
    }
    if (s->value.state == TC_VALUE_BYTES)
        lies->waiting[lies->waiting_count++ % TC_LIES_KEPT] =
            (struct tc_lie){.value = s->value, .sequence = s->sequence, .has_sequence = s->has_sequence, .to = m->to};
}

/* A replica voted for the value or decided it. `sequence` NULL: not known. */
static void note_support(struct tc_lies *lies, uint16_t replica, const struct tc_value *value, const uint64_t *sequence)
{
    const uint64_t kept = lies->waiting_count < TC_LIES_KEPT ? lies->waiting_count : TC_LIES_KEPT;
    for (uint64_t i = 0; i < kept && !lies->is_taken_up && value->state == TC_VALUE_BYTES; i++) {
        const struct tc_lie *lie = &lies->waiting[i];
        lies->is_taken_up = lie->to == replica && memcmp(lie->value.bytes, value->bytes, TC_VALUE_SIZE) == 0 &&
                            (!sequence || !lie->has_sequence || lie->sequence == *sequence);
    }
}

static void note_message(struct tc_lies *lies, const struct tc_oracle_env *env, const struct tc_observation *o)
{
    const struct tc_message *m = o->message.message;
    const struct tc_statement *s = m->statements;
    if (m->touched) {
        if (o->message.delivered && !tc_nodeset_has(&env->faults->signed_for, m->to) && is_lie(lies, m))
            note_lie(lies, env->protocol, m);
    } else if (o->message.sent && m->statement_count > 0 && s->kind == TC_KIND_VOTE) {
        lies->has_views |= s->has_view;
        note_support(lies, s->signer, &s->value, s->has_sequence ? &s->sequence : NULL);
    }
}

static void note_readers(struct tc_lies *lies, const struct tc_faults *faults, const struct tc_observation *o)
{
    if (lies->has_unread && o->time_ns > lies->now_ns) {
        lies->has_unread = false;
        for (uint16_t node = 0; node < TC_NODES_MAX; node++) {
            if (!tc_nodeset_has(&lies->down, node))
                lies->unread[node] = 0;
            lies->has_unread |= lies->unread[node] > 0;
        }
    }
    lies->now_ns = o->time_ns;
    lies->down = o->kind == TC_OBS_FAULTS ? o->faults.down : faults->down;
    const bool is_crash = o->kind == TC_OBS_NODE_EXIT && !o->exit.asked; /* a lie may have caused it */
    if ((is_crash || o->kind == TC_OBS_NODE_UP) && o->node < TC_NODES_MAX) {
        lies->missed += is_crash ? 0 : lies->unread[o->node];
        lies->unread[o->node] = 0;
    }
}

/* A message is observed as delivered even if its connection refuses it, or its receiver does not run. */
static uint64_t count_received(const struct tc_lies *lies)
{
    uint64_t lost = lies->refused + lies->missed;
    for (uint16_t node = 0; lies->has_unread && node < TC_NODES_MAX; node++)
        lost += tc_nodeset_has(&lies->down, node) ? lies->unread[node] : 0;
    return lies->delivered > lost ? lies->delivered - lost : 0;
}

void tc_lies_observe(struct tc_lies *lies, const struct tc_oracle_env *env, const struct tc_observation *observation)
{
    if (!lies->forged || tc_nodeset_empty(lies->forged))
        return;
    note_readers(lies, env->faults, observation);
    if (observation->kind == TC_OBS_MESSAGE) {
        note_message(lies, env, observation);
    } else if (observation->kind == TC_OBS_EXECUTED) {
        note_support(lies, observation->node, &observation->executed.value, &observation->executed.sequence);
    } else if (observation->kind == TC_OBS_NOTE && observation->not_carried && lies->refused++ == 0) {
        snprintf(lies->refusal, sizeof lies->refusal, "%s", observation->text);
    }
}

bool tc_lies_prove_nothing(const struct tc_lies *lies)
{
    return lies->has_views && lies->delivered > 0 && lies->unplaced == lies->delivered;
}

enum tc_lies_outcome tc_lies_describe(const struct tc_lies *lies, struct tc_text *t)
{
    if (!lies->forged || tc_nodeset_empty(lies->forged))
        return TC_LIES_NONE;
    const uint64_t count = count_received(lies);
    if (count == 0) {
        tc_text_add(t, "messages were forged for %s, but none reached a correct replica",
                    tc_say_whos(lies->forged).text);
        if (lies->refused > 0)
            tc_text_add(t, " as the attack sent it (%s)", lies->refusal);
        else if (lies->delivered > 0)
            tc_text_add(t, " that was running");
        return TC_LIES_OPEN;
    }
    if (lies->unsigned_count > 0 && !lies->is_taken_up) {
        tc_text_add(t, "no correct replica took up a forged %s, whose '%s' turncoat cannot make: ", lies->unsigned_type,
                    lies->unsigned_field);
        if (lies->is_inner)
            tc_text_add(t, "its `read` in the protocol's file returns nil, as for a scheme that turncoat lacks");
        else
            tc_text_add(t, "add to the protocol's file sign = ed25519 { over = …, into = \"%s\" }, with its scheme",
                        lies->unsigned_field);
        return TC_LIES_OPEN;
    }
    tc_text_add(t, "%s", tc_say_number(count).text);
    tc_text_add(t, count == 1 ? " forged message reached a correct node" : " forged messages reached correct nodes");
    if (lies->is_inner)
        tc_text_add(t, "; turncoat cannot make the '%s' of a forged %s, so replicas may have refused it",
                    lies->unsigned_field, lies->unsigned_type);
    if (tc_lies_prove_nothing(lies))
        tc_text_add(t, "; " TC_LIES_UNPLACED);
    return TC_LIES_SHOWN;
}
