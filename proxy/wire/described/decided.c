/* Decisions of described protocols: from lines of output, from an HTTP endpoint, or from replies to clients. */
#include "parts.h"

#include <stdio.h>
#include <stdlib.h>

#define ANSWER_MAX  ((size_t)1 << 20)
#define SCRATCH_MAX ((size_t)8 << 20)

/* A decided value that shows only its first bytes is that of the proposal that begins with them. */
static void set_decided_value(const struct tc_described *p, const struct tc_answer *answer, struct tc_value *value)
{
    const struct tc_seen_proposal *proposal = answer->is_prefix ? tc_seen_find(p->seen, answer->bytes) : NULL;
    const struct tc_field_value bytes = tc_value_field(answer->bytes);
    if (proposal)
        *value = proposal->value;
    else
        tc_value_read(&bytes, value);
}

static void fill_execution(const struct tc_described *p, const struct tc_answer *answer, struct tc_observation *out)
{
    *out = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = TC_NODE_NONE, .text = ""};
    out->executed.view = answer->view;
    out->executed.sequence = answer->sequence;
    out->executed.origin = TC_EXEC_EXECUTED;
    set_decided_value(p, answer, &out->executed.value);
}

int tc_described_line(struct tc_described *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    struct tc_answer answer;
    const struct tc_scope scope = {.text = line, .node = TC_NODE_NONE};
    if (protocol->description->decided < 0 || protocol->description->endpoint)
        return 0;
    const int rc = tc_described_ask(protocol, protocol->description->decided, &scope, arena, &answer);
    if (rc != 0) {
        *err = protocol->error;
        return rc;
    }
    if (answer.kind != TC_ANSWER_DECISION)
        return 0;
    fill_execution(protocol, &answer, out);
    return 1;
}

bool tc_described_reply(const struct tc_protocol *protocol, const struct tc_observation *message,
                        struct tc_observation *out)
{
    const struct tc_described *p = tc_described_of(protocol);
    const struct tc_message *m = message->kind == TC_OBS_MESSAGE ? message->message.message : NULL;
    const struct tc_statement *s = m && m->statement_count > 0 ? &m->statements[0] : NULL;
    if (!p || !p->description->decided_by_reply || !s || s->kind != TC_KIND_REPLY || !message->message.sent ||
        m->touched || m->from >= TC_REPLICAS_MAX || !s->has_sequence)
        return false;
    *out = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = m->from, .time_ns = message->time_ns, .text = ""};
    out->incarnation = message->incarnation;
    out->executed.view = s->view;
    out->executed.sequence = s->sequence;
    out->executed.value = s->value;
    out->executed.origin = TC_EXEC_EXECUTED;
    return true;
}

/* ---- an HTTP endpoint, asked once a round ---- */

struct tc_rpc {
    struct tc_described *protocol;
    struct tc_arena arena;
    struct tc_rpc_identity identity;
    uint64_t told; /* 1 + the last sequence number that was reported */
    uint16_t node;
    bool has_asked, from_start, has_answered;
};

static struct tc_rpc *create(const struct tc_protocol_env *env, uint16_t node, bool from_start)
{
    struct tc_rpc *rpc = calloc(1, sizeof *rpc);
    if (!rpc)
        return NULL;
    rpc->protocol = tc_described_of(env->protocol);
    rpc->node = node;
    rpc->from_start = from_start;
    tc_arena_init(&rpc->arena, SCRATCH_MAX);
    return rpc;
}

static bool ask(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    rpc->has_asked = !rpc->has_asked;
    if (rpc->has_asked)
        snprintf(path, TC_RPC_PATH_MAX, "%s", rpc->protocol->description->endpoint);
    return rpc->has_asked;
}

static size_t get_answer_max(const struct tc_rpc *rpc)
{
    return ANSWER_MAX;
}

static int answer(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *tell, void *self, struct tc_error *err)
{
    struct tc_answer first;
    struct tc_observation o;
    const struct tc_scope scope = {.text = body, .node = rpc->node};
    tc_arena_reset(&rpc->arena);
    const int rc = tc_described_ask(rpc->protocol, rpc->protocol->description->decided, &scope, &rpc->arena, &first);
    if (rc != 0)
        return tc_error_set(err, TC_EMALFORMED, "%s", rpc->protocol->error.text);
    const bool reports = rpc->has_answered || rpc->from_start; /* else these decisions are older than the run */
    for (const struct tc_answer *a = first.kind == TC_ANSWER_DECISION ? &first : NULL; a; a = a->next) {
        if (a->sequence < rpc->told)
            continue;
        rpc->told = a->sequence + 1;
        fill_execution(rpc->protocol, a, &o);
        o.node = rpc->node;
        if (reports)
            tell(self, &o);
    }
    rpc->has_answered = true;
    return 0;
}

static void forget(struct tc_rpc *rpc)
{
    rpc->has_asked = false;
}

static const struct tc_rpc_identity *get_identity(const struct tc_rpc *rpc)
{
    return &rpc->identity;
}

static void destroy(struct tc_rpc *rpc)
{
    if (rpc)
        tc_arena_free(&rpc->arena);
    free(rpc);
}

const struct tc_rpc_class tc_described_endpoint = {.create = create,
                                                   .ask = ask,
                                                   .answer_max = get_answer_max,
                                                   .answer = answer,
                                                   .unanswered = forget,
                                                   .identity = get_identity,
                                                   .destroy = destroy};

static int parse_line(const struct tc_protocol *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    const int rc = tc_described_line(tc_described_of(protocol), line, arena, out, err);
    return rc == 1 ? 0 : rc == 0 ? TC_LINE_KNOWN : rc;
}

const struct tc_driver *tc_described_driver(const struct tc_description *description)
{
    static const struct tc_driver silent = {0}, printing = {.parse_line = parse_line},
                                  asked = {.rpc = &tc_described_endpoint};
    if (description->decided < 0)
        return &silent;
    return description->endpoint ? &asked : &printing;
}
