/* Calls the functions of a protocol file, and keeps what went wrong in them and in the adapter. */
#include "parts.h"

#include <stdio.h>

#define SHOWN_BYTES 24

int tc_described_fail(struct tc_described *p, bool is_forged, struct tc_slice bytes, const char *part, const char *why)
{
    char shown[2 * SHOWN_BYTES + 1] = "";
    for (size_t i = 0; i < bytes.len && i < SHOWN_BYTES; i++)
        snprintf(shown + 2 * i, 3, "%02x", bytes.data[i]);
    const int len = (int)strcspn(why, "\n"); /* without a traceback */
    if (bytes.len > 0)
        tc_error_set(&p->last, TC_ESCRIPT, "%s failed on %zu bytes (%s%s): %.*s", part, bytes.len, shown,
                     bytes.len > SHOWN_BYTES ? "…" : "", len, why);
    else
        tc_error_set(&p->last, TC_ESCRIPT, "%s failed: %.*s", part, len, why);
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
