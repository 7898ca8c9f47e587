/* Calls the functions of a protocol file, and keeps what went wrong in them and in the adapter.
 * 'turncoat help protocol file' says which claims stay open after each failure. */
#include "parts.h"
#include "proxy/base/characters.h"
#include "proxy/base/order.h"

#include <stdio.h>

#define SHOWN_BYTES 24 /* of binary data */
#define SHOWN_TEXT  72 /* bytes of text; the reason must still fit into the message */

/* The length of the printable UTF-8 character, tab, line end or escape (of a colour) at `at`. 0 for other bytes. */
static size_t measure_character(struct tc_slice bytes, size_t at)
{
    const uint8_t first = bytes.data[at];
    if (first < 0x7f)
        return first >= ' ' || first == '\t' || first == '\n' || first == '\r' || first == '\033' ? 1 : 0;
    return first > 0x7f ? tc_utf8_read(bytes.data + at, bytes.len - at, &(uint32_t){0}) : 0;
}

/* Writes the beginning of the bytes: text in quotes and on one line, other data in hexadecimal digits. */
static void show_bytes(struct tc_slice bytes, char *out, size_t size)
{
    size_t len = 0;
    while (len < bytes.len && len < SHOWN_TEXT && measure_character(bytes, len) > 0)
        len += measure_character(bytes, len);
    if (len == bytes.len || len >= SHOWN_TEXT) {
        snprintf(out, size, "'%.*s%s'", (int)len, (const char *)bytes.data, len < bytes.len ? "…" : "");
        for (char *at = out; *at; at++)
            if ((uint8_t)*at < ' ')
                *at = ' ';
        return;
    }
    char digits[2 * SHOWN_BYTES + 1];
    tc_hex_write(digits, bytes.data, tc_min(bytes.len, SHOWN_BYTES));
    snprintf(out, size, "%s%s", digits, bytes.len > SHOWN_BYTES ? "…" : "");
}

int tc_described_fail(struct tc_described *p, bool is_forged, struct tc_slice bytes, const char *part, const char *why)
{
    const int len = (int)strcspn(why, "\n"); /* without a traceback */
    if (bytes.len > 0) {
        char shown[SHOWN_TEXT + 16];
        show_bytes(bytes, shown, sizeof shown);
        tc_error_set(&p->last, TC_ESCRIPT, "%s failed on %zu bytes (%s): %.*s", part, bytes.len, shown, len, why);
    } else {
        tc_error_set(&p->last, TC_ESCRIPT, "%s failed: %.*s", part, len, why);
    }
    if (!is_forged && p->error.code == 0)
        p->error = p->last;
    return TC_ESCRIPT;
}

void tc_described_doubt(struct tc_described *p)
{
    if (p->failure.code == 0)
        p->failure = p->last;
}

int tc_parts_fail(const struct tc_described *p, struct tc_parts *parts, struct tc_arena *arena)
{
    const struct tc_slice copy =
        tc_arena_copy(arena, (struct tc_slice){(const uint8_t *)p->last.text, strlen(p->last.text) + 1});
    if (!parts->failure)
        parts->failure = copy.data ? (const char *)copy.data : "a function of the protocol's file failed";
    return TC_EMALFORMED;
}

const char *tc_described_failure(const struct tc_message *m)
{
    const struct tc_parts *parts = m->parts;
    return parts ? parts->failure : NULL;
}

int tc_described_ask(struct tc_described *p, int function, const struct tc_scope *scope, struct tc_arena *arena,
                     struct tc_answer *out)
{
    struct tc_error err;
    const struct tc_functions *functions = &p->description->functions;
    *out = (struct tc_answer){0};
    if (functions->call(functions->self, p, function, scope, arena, out, &err) == 0)
        return 0;
    return tc_described_fail(p, scope->is_forged, scope->bytes, functions->name(functions->self, function), err.text);
}

bool tc_described_ask_number(struct tc_described *p, int function, const struct tc_scope *scope, uint64_t *out)
{
    struct tc_answer answer;
    tc_arena_reset(&p->scratch);
    const int rc = tc_described_ask(p, function, scope, &p->scratch, &answer);
    if (rc != 0)
        tc_described_doubt(p);
    *out = answer.number;
    return rc == 0 && answer.kind == TC_ANSWER_NUMBER;
}

struct tc_scope tc_parts_scope(const struct tc_parts *parts, struct tc_fields message)
{
    return (struct tc_scope){.message = message,
                             .is_forged = parts->is_forged,
                             .bytes =
                                 parts->layer_count > 1 ? parts->layers[parts->layer_count - 1].bytes : parts->payload,
                             .path = parts->call.path,
                             .is_answer = parts->call.part == TC_CALL_ANSWER,
                             .head = parts->head,
                             .envelope = parts->layer_count > 0 ? parts->layers[0].fields : (struct tc_fields){0},
                             .node = TC_NODE_NONE};
}

struct tc_scope tc_statement_scope(const struct tc_statement *s)
{
    struct tc_scope scope = s->parts ? tc_parts_scope(s->parts, s->fields) : (struct tc_scope){.message = s->fields};
    scope.statement = s;
    scope.row = s->type;
    scope.node = s->signer;
    return scope;
}
