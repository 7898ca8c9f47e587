/* Decisions of described protocols: from lines of output, from an HTTP endpoint, or from replies to clients. */
#include "names.h"

#include <stdio.h>
#include <stdlib.h>

#define ANSWER_MAX  ((size_t)1 << 20)
#define TOLD_KEPT   1024 /* decisions of an endpoint that are remembered */
#define POSTS_MAX   4096 /* requests of JSON-RPC in one round */
#define HOLE_ROUNDS 10   /* answers in which a missing sequence number is awaited */

static void put_suffix(const struct tc_answer *answer, struct tc_value *value)
{
    if (answer->suffix.len > 0 && answer->bytes.len + answer->suffix.len <= TC_VALUE_SIZE)
        memcpy(value->bytes + TC_VALUE_SIZE - answer->suffix.len, answer->suffix.data, answer->suffix.len);
}

/* A decided value that shows only its first bytes is that of the proposal that begins with them. It is unknown if two
 * proposals do, as after a fault that changed the end of a digest. All replicas that log the same bytes get the same
 * value, also if the proposal is seen only between their lines. */
static void set_decided_value(struct tc_described *p, const struct tc_answer *answer, struct tc_value *value)
{
    struct tc_slice prefix = answer->bytes;
    const struct tc_seen_proposal *proposal = answer->is_prefix ? tc_seen_find(p->seen, prefix) : NULL;
    if (answer->is_prefix && !proposal && prefix.len > TC_VALUE_KEPT) { /* of a long digest */
        prefix.len = TC_VALUE_KEPT;
        proposal = tc_seen_find(p->seen, prefix);
    }
    struct tc_value logged;
    if (answer->fields.base)
        tc_value_read_message(answer->fields, &logged);
    else
        tc_value_read_bytes(answer->bytes, &logged);
    *value = proposal ? proposal->value : logged;
    put_suffix(answer, value);
    put_suffix(answer, &logged);
    if (proposal && tc_seen_is_ambiguous(p->seen, proposal, prefix.len))
        *value = (struct tc_value){.state = TC_VALUE_ABSENT};
    else if (answer->is_prefix)
        *value = tc_seen_complete_decision(p->seen, answer->sequence, &logged, value);
}

/* The audit of row 0 counts the names in decisions. A shortened value that fits no proposal still differs from the
 * others. Another name does not, since one value may have several of a kind. */
static struct tc_value resolve_decision(struct tc_described *p, const struct tc_answer *answer)
{
    struct tc_audit *audit = &p->audits[0];
    struct tc_value logged;
    bool is_ambiguous;
    const struct tc_value value = tc_names_find_decided(p, answer, &is_ambiguous);
    audit->resolved += value.state == TC_VALUE_BYTES;
    audit->unresolved += value.state == TC_VALUE_ABSENT;
    if (is_ambiguous)
        return value;
    if (answer->named > 0) {
        if (value.state == TC_VALUE_ABSENT && !tc_seen_may_have_forgotten(p->seen, answer->sequence))
            audit->unproposed = answer->sequence + 1;
        return value;
    }
    tc_value_read_bytes(answer->bytes, &logged);
    put_suffix(answer, &logged);
    return tc_seen_complete_decision(p->seen, answer->sequence, &logged, &value);
}

/* Calls `decided`, and keeps its first error. */
static int ask_decided(struct tc_described *p, int function, const struct tc_scope *scope, struct tc_arena *arena,
                       struct tc_answer *out, struct tc_error *err)
{
    if (tc_described_ask(p, function, scope, arena, out) == 0)
        return 0;
    if (p->decided_error.code == 0)
        p->decided_error = p->last;
    return tc_error_set(err, TC_ESCRIPT, "%s", p->last.text);
}

/* The line without a CR at its end and without the escape sequences that set colours; itself if it has neither. */
static struct tc_slice strip_line(struct tc_slice line, struct tc_arena *arena)
{
    line.len -= line.len > 0 && line.data[line.len - 1] == '\r';
    uint8_t *plain = line.len > 0 && memchr(line.data, '\033', line.len) ? tc_arena_alloc(arena, line.len) : NULL;
    size_t len = 0;
    for (size_t i = 0; plain && i < line.len; i++) {
        if (line.data[i] != '\033' || i + 1 == line.len || line.data[i + 1] != '[')
            plain[len++] = line.data[i];
        else
            for (i += 2; i < line.len && line.data[i] < '@';)
                i++;
    }
    return plain ? (struct tc_slice){plain, len} : line;
}

static void fill_execution(struct tc_described *p, const struct tc_answer *answer, struct tc_observation *out)
{
    *out = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = TC_NODE_NONE, .text = ""};
    out->executed.view = answer->view;
    out->executed.sequence = answer->sequence;
    out->executed.origin = answer->is_transferred ? TC_EXEC_TRANSFERRED : TC_EXEC_EXECUTED;
    out->executed.state = answer->state;
    out->executed.time_ns = answer->time_ns;
    if (!answer->has_value)
        return;
    out->executed.is_shortened = answer->is_prefix;
    /* Where no proposal is read, the logs' own names are compared. A late proposal must not make them differ. */
    const bool is_name = answer->named > 0 || answer->suffix.len > 0;
    if (is_name && !tc_seen_note_decision(p->seen, answer->sequence))
        out->executed.value = resolve_decision(p, answer);
    else if (!is_name || !tc_seen_at(p->seen, 0))
        set_decided_value(p, answer, &out->executed.value);
    tc_members_decide(p, &out->executed.value, answer->sequence);
}

enum { OF_DECIDED, OF_MEMBERS, OF_HISTORY, OF_FACTS, PENDING_COUNT }; /* places in tc_described.pending */

/* A line on which the function fails is an observation with the reason as its text, and nothing else. */
static void read_reports(struct tc_described *p, int function, const struct tc_scope *scope, struct tc_arena *arena,
                         struct tc_answer *out)
{
    if (function == 0 || tc_described_ask(p, function, scope, arena, out) == 0)
        return;
    out->observations = tc_arena_zalloc(arena, sizeof *out->observations);
    out->observation_count = out->observations != NULL;
    if (out->observations)
        *out->observations = (struct tc_observation){
            .kind = scope->result == TC_RESULT_FACTS ? TC_OBS_FACT : TC_OBS_HISTORY, .text = p->last.text};
}

/* Asks `members`, `history` and `facts`. */
static void read_other_facts(struct tc_described *p, struct tc_scope scope, struct tc_arena *arena)
{
    const struct tc_description *d = p->description;
    scope.result = TC_RESULT_MEMBERS;
    if (d->members > 0 && scope.node < TC_REPLICAS_MAX &&
        tc_described_ask(p, d->members, &scope, arena, &p->pending[OF_MEMBERS]) != 0)
        tc_described_doubt(p);
    scope.result = TC_RESULT_HISTORY;
    read_reports(p, d->history, &scope, arena, &p->pending[OF_HISTORY]);
    scope.result = TC_RESULT_FACTS;
    read_reports(p, d->facts, &scope, arena, &p->pending[OF_FACTS]);
}

static bool take_next(const struct tc_protocol *protocol, struct tc_observation *out)
{
    struct tc_described *p = tc_described_of(protocol);
    if (p->more) {
        fill_execution(p, p->more, out);
        p->more = p->more->next;
        return true;
    }
    for (struct tc_answer *other = p->pending; other < p->pending + PENDING_COUNT; other++) {
        if (other->observation_count == 0)
            continue;
        *out = *other->observations++;
        out->node = out->peer = TC_NODE_NONE;
        other->observation_count--;
        return true;
    }
    return false;
}

int tc_described_line(struct tc_described *protocol, struct tc_slice line, struct tc_arena *arena,
                      struct tc_observation *out, struct tc_error *err)
{
    struct tc_answer answer = {0};
    const struct tc_scope scope = {
        .text = strip_line(line, arena), .bytes = line, .node = out->node, .incarnation = out->incarnation};
    protocol->more = NULL;
    memset(protocol->pending, 0, sizeof protocol->pending);
    const int rc = tc_protocol_logs_decisions(&protocol->base)
                       ? ask_decided(protocol, protocol->description->decided, &scope, arena, &answer, err)
                       : 0;
    if (rc != 0)
        return rc;
    protocol->pending[OF_DECIDED] = answer;
    read_other_facts(protocol, scope, arena);
    if (answer.kind != TC_ANSWER_DECISION)
        return take_next(&protocol->base, out);
    protocol->more = answer.next;
    fill_execution(protocol, &answer, out);
    return 1;
}

/* ---- an HTTP endpoint, asked once a round ---- */

struct tc_rpc {
    struct tc_described *protocol;
    const struct tc_protocol_env *env;
    struct tc_arena arena;
    struct tc_bytes request; /* of a gRPC call or JSON-RPC */
    struct tc_rpc_identity identity;
    uint64_t next;            /* 1 + the highest sequence number that was reported; 0: none */
    uint64_t told[TOLD_KEPT]; /* 1 + a sequence number that was reported, at its remainder */
    uint32_t waited;          /* answers in a row that lacked `next` between other decisions */
    uint32_t posts;           /* requests of JSON-RPC in this round */
    uint64_t posted_next;     /* `next` at the latest of them */
    uint16_t node;
    bool has_asked, from_start, has_answered;
};

static struct tc_rpc *create(const struct tc_protocol_env *env, uint16_t node, bool from_start)
{
    struct tc_rpc *rpc = calloc(1, sizeof *rpc);
    if (!rpc)
        return NULL;
    rpc->protocol = tc_described_of(env->protocol);
    rpc->env = env;
    rpc->node = node;
    rpc->from_start = from_start;
    tc_arena_init(&rpc->arena, TC_MESSAGE_ARENA_MAX);
    return rpc;
}

static bool ask(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    rpc->has_asked = !rpc->has_asked;
    if (rpc->has_asked)
        snprintf(path, TC_RPC_PATH_MAX, "%s", rpc->protocol->description->endpoint);
    return rpc->has_asked;
}

/* A round of JSON-RPC lasts as long as each response has a new decision. */
static bool ask_until_latest(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    const bool goes_on = rpc->posts == 0 || (rpc->next > rpc->posted_next && rpc->posts < POSTS_MAX);
    rpc->posts = goes_on ? rpc->posts + 1 : 0;
    rpc->posted_next = rpc->next;
    path[0] = '\0';
    return goes_on;
}

static size_t get_answer_max(const struct tc_rpc *rpc)
{
    return rpc->protocol->description->request ? TC_LARGE_FRAME_MAX : ANSWER_MAX;
}

static int compare_decisions(const void *a, const void *b)
{
    const struct tc_answer *x = a, *y = b;
    return (x->sequence > y->sequence) - (x->sequence < y->sequence);
}

/* The decisions of an answer by their sequence numbers. NULL: the arena is full. */
static struct tc_answer *sort_decisions(const struct tc_answer *first, struct tc_arena *arena, size_t *count)
{
    *count = 0;
    for (const struct tc_answer *a = first; a; a = a->next)
        ++*count;
    struct tc_answer *all = tc_arena_alloc(arena, *count * sizeof *all), *at = all;
    if (!all)
        return NULL;
    for (const struct tc_answer *a = first; a; a = a->next)
        *at++ = *a;
    qsort(all, *count, sizeof *all, compare_decisions);
    return all;
}

/* Reports the decisions that are new. One that is missing between others is awaited, as it may be listed late. Those
 * between two answers were not shown, which is no gap in the replica's log: a transfer without a value stands for them.
 */
static void tell_decisions(struct tc_rpc *rpc, const struct tc_answer *all, size_t count, tc_rpc_tell_fn *tell,
                           void *self)
{
    const bool reports = rpc->has_answered || rpc->from_start; /* else these decisions are older than the run */
    for (size_t i = 0; i < count; i++) {
        const uint64_t sequence = all[i].sequence;
        const bool skips = rpc->next > 0 && sequence > rpc->next && !all[i].is_transferred;
        struct tc_observation o;
        if (rpc->told[sequence % TOLD_KEPT] > sequence || sequence == UINT64_MAX)
            continue;
        if (reports && skips && i > 0 && !rpc->protocol->description->is_sparse && rpc->waited++ < HOLE_ROUNDS)
            return;
        if (reports && skips && i == 0) {
            o = (struct tc_observation){.kind = TC_OBS_EXECUTED, .node = rpc->node, .text = ""};
            o.executed.sequence = sequence - 1;
            o.executed.origin = TC_EXEC_TRANSFERRED;
            tell(self, &o);
        }
        fill_execution(rpc->protocol, &all[i], &o);
        o.node = rpc->node;
        rpc->told[sequence % TOLD_KEPT] = sequence + 1;
        if (sequence < rpc->next) {
            o.executed.origin = TC_EXEC_REPLAYED;
        } else {
            rpc->next = sequence + 1;
            rpc->waited = skips ? rpc->waited : 0;
        }
        if (reports)
            tell(self, &o);
    }
}

static int make_request(struct tc_rpc *rpc, uint64_t time_s, struct tc_slice *message, struct tc_error *err)
{
    struct tc_described *p = rpc->protocol;
    const struct tc_query query = {.has_next = rpc->from_start || rpc->next > 0, .next = rpc->next, .time_s = time_s};
    const struct tc_scope scope = {.env = rpc->env, .has_no_subject = true, .query = &query, .node = rpc->node};
    struct tc_answer made;
    tc_arena_reset(&rpc->arena);
    rpc->request.len = 0;
    int rc = ask_decided(p, p->description->request, &scope, &rpc->arena, &made, err);
    if (rc == 0 && made.kind == TC_ANSWER_NONE)
        return TC_ENOT_FOUND;
    if (rc == 0 && made.kind != TC_ANSWER_BYTES)
        return tc_error_set(err, TC_ESCRIPT, "decided.request: expected the bytes of a message as its result");
    if (rc == 0 && (rc = tc_bytes_append(&rpc->request, made.bytes)) != 0)
        return tc_error_set(err, rc, "no memory for a request");
    *message = tc_bytes_slice(&rpc->request);
    return rc;
}

static int answer(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *tell, void *self, struct tc_error *err)
{
    const struct tc_description *d = rpc->protocol->description;
    struct tc_answer first;
    size_t count;
    struct tc_scope scope = {.env = rpc->env, .text = body, .bytes = body, .node = rpc->node};
    tc_arena_reset(&rpc->arena);
    if (d->endpoint_type && d->codec->decode(d->schema, d->endpoint_type, body, &rpc->arena, &scope.message, NULL) != 0)
        return tc_error_set(err, TC_EMALFORMED, "an answer of %s does not decode", d->endpoint);
    if (tc_described_ask(rpc->protocol, d->decided, &scope, &rpc->arena, &first) != 0)
        return tc_error_set(err, TC_EMALFORMED, "%s", rpc->protocol->last.text);
    for (size_t i = 0; i < first.observation_count; i++) {
        first.observations[i].node = rpc->node;
        tell(self, &first.observations[i]);
    }
    if (first.kind == TC_ANSWER_DECISION) {
        const struct tc_answer *all = sort_decisions(&first, &rpc->arena, &count);
        if (!all)
            return tc_error_set(err, TC_EMALFORMED, "the answer lists too many decisions: %zu", count);
        tell_decisions(rpc, all, count, tell, self);
    }
    rpc->has_answered |= !d->request || first.kind == TC_ANSWER_DECISION;
    return 0;
}

static void forget(struct tc_rpc *rpc)
{
    rpc->has_asked = false;
    rpc->posts = 0;
}

static const struct tc_rpc_identity *get_identity(const struct tc_rpc *rpc)
{
    return &rpc->identity;
}

static void destroy(struct tc_rpc *rpc)
{
    if (!rpc)
        return;
    tc_arena_free(&rpc->arena);
    tc_bytes_free(&rpc->request);
    free(rpc);
}

const struct tc_rpc_class tc_described_endpoint = {.create = create,
                                                   .ask = ask,
                                                   .answer_max = get_answer_max,
                                                   .answer = answer,
                                                   .unanswered = forget,
                                                   .identity = get_identity,
                                                   .destroy = destroy};

const struct tc_rpc_class tc_described_call = {.create = create,
                                               .ask = ask,
                                               .request = make_request,
                                               .answer_max = get_answer_max,
                                               .answer = answer,
                                               .unanswered = forget,
                                               .identity = get_identity,
                                               .destroy = destroy};

static const struct tc_rpc_class json_rpc = {.create = create,
                                             .ask = ask_until_latest,
                                             .request = make_request,
                                             .posts_json = true,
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
    static const struct tc_driver drivers[][4] = {
        {{0}, {.rpc = &tc_described_endpoint}, {.rpc = &tc_described_call}, {.rpc = &json_rpc}},
        {{.parse_line = parse_line, .next_of_line = take_next},
         {.parse_line = parse_line, .next_of_line = take_next, .rpc = &tc_described_endpoint},
         {.parse_line = parse_line, .next_of_line = take_next, .rpc = &tc_described_call},
         {.parse_line = parse_line, .next_of_line = take_next, .rpc = &json_rpc}}};
    const int asked = description->endpoint_type ? 2 : description->request ? 3 : description->endpoint ? 1 : 0;
    const bool reads_lines = (description->decided >= 0 && !asked) || description->members > 0 ||
                             description->history > 0 || description->facts > 0;
    return &drivers[reads_lines][asked];
}
