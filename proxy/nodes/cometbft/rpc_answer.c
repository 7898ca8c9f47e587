/* Converts the answers of a CometBFT node to observations, and counts what a node does not answer.
 * 'turncoat help rpc' says how missing and wrong answers are handled. */
#include "proxy/base/bytes.h"
#include "proxy/base/notes.h"
#include "rpc_internal.h"

#include <assert.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define MALFORMED_TRIES 10 /* a malformed answer counts as this many tries */
#define MEMBERS_MAX     1000
#define NO_EVIDENCE     "E3B0C44298FC1C149AFBF4C8996FB92427AE41E4649B934CA495991B7852B855" /* SHA256("") */

static struct tc_observation make_observation(const struct tc_rpc *rpc, enum tc_observation_kind kind)
{
    return (struct tc_observation){.kind = kind, .node = rpc->node, .peer = TC_NODE_NONE, .text = ""};
}

static void report(const struct tc_rpc *rpc, const struct tc_observation *o)
{
    rpc->report(rpc->report_self, o);
}

/* ---- /status and /net_info ---- */

static int read_status(struct tc_rpc *rpc, const json_t *result)
{
    const json_t *validator = json_object_get(result, "validator_info");
    const json_t *sync = json_object_get(result, "sync_info"), *node = json_object_get(result, "node_info");
    struct tc_rpc_identity *identity = &rpc->identity;
    if (!json_is_object(sync))
        return TC_EMALFORMED;
    tc_rpc_copy(node, "network", identity->network, sizeof identity->network);
    tc_rpc_copy(node, "id", identity->id, sizeof identity->id);
    identity->key = tc_rpc_signer(validator);
    identity->has_key = tc_cometbft_key_name(&identity->key, identity->public_key);
    identity->height = tc_rpc_number(sync, "latest_block_height");
    identity->is_behind = !rpc->from_start && json_is_true(json_object_get(sync, "catching_up"));
    rpc->height = rpc->from_start ? 0 : identity->height;
    rpc->has_status = !identity->is_behind;
    return 0;
}

static int read_peers(struct tc_rpc *rpc, const json_t *result)
{
    const json_t *list = json_object_get(result, "peers");
    uint32_t count = 0;
    if (!json_is_array(list) && !json_is_null(list)) /* Go writes an empty list as either */
        return TC_EMALFORMED;
    for (size_t i = 0; i < json_array_size(list) && count < TC_RPC_PEERS_MAX; i++) {
        const json_t *peer = json_array_get(list, i), *node = json_object_get(peer, "node_info");
        struct tc_rpc_peer *to = &rpc->peers[count];
        tc_rpc_copy(node, "id", to->id, sizeof to->id);
        tc_rpc_copy(node, "moniker", to->name, sizeof to->name);
        tc_rpc_copy(peer, "remote_ip", to->address, sizeof to->address);
        to->is_dialled = json_is_true(json_object_get(peer, "is_outbound"));
        count += to->id[0] != '\0';
    }
    rpc->identity.peers = rpc->peers;
    rpc->identity.peer_count = count;
    rpc->peers_tries = 0;
    const struct tc_observation o = make_observation(rpc, TC_OBS_BYPASS);
    report(rpc, &o);
    return 0;
}

/* ---- /blockchain ---- */

/* Handles the application's state in the header of `height`, which is the state after the height before it. If the node
 * answered another one, both are reported. A header without a state means that the application has none, so it is not
 * requested. That is not certain for the first header, which has the state before the first block. */
static void compare_state(struct tc_rpc *rpc, uint64_t height, const struct tc_value *state)
{
    const bool exists = state->state == TC_VALUE_BYTES;
    for (uint32_t i = 0; i < rpc->todo_count; i++) {
        struct tc_rpc_todo *todo = &rpc->todo[i];
        if (todo->height + 1 == height)
            todo->state = *state;
        if (!exists && (todo->height + 1 == height || (todo->height == height && height > 1)))
            todo->results = false;
    }
    if (!exists || rpc->answered_state.state != TC_VALUE_BYTES || rpc->answered_height + 1 != height ||
        tc_values_equal(state, &rpc->answered_state))
        return;
    struct tc_observation o = make_observation(rpc, TC_OBS_STABLE);
    o.stable.sequence = height - 1;
    o.stable.state = *state;
    report(rpc, &o);
}

/* Requests the members if they change. A header names those of its own height and of the next one, which is requested
 * at once, because a chain that halts has no later header. */
static void expect_members(struct tc_rpc *rpc, const json_t *header, struct tc_rpc_todo *todo)
{
    const struct tc_value now = tc_rpc_hash(tc_rpc_text(header, "validators_hash"));
    const struct tc_value next = tc_rpc_hash(tc_rpc_text(header, "next_validators_hash"));
    const bool changes = next.state == TC_VALUE_BYTES && !tc_values_equal(&now, &next);
    const struct tc_value *newest = changes ? &next : &now;
    todo->members = !tc_values_equal(newest, &rpc->members_hash);
    todo->members_at = todo->height + changes;
    rpc->members_hash = *newest;
}

/* Queues the details of a new height. False: the header does not have the block's hash, so its fields are not used. */
static bool add_todo(struct tc_rpc *rpc, const json_t *header, uint64_t height, const struct tc_value *block)
{
    assert(rpc->todo_count < TC_RPC_TODO_MAX); /* headers are requested only if there is room for TC_RPC_HEADERS_MAX */
    struct tc_rpc_todo *todo = &rpc->todo[rpc->todo_count++];
    *todo = (struct tc_rpc_todo){.height = height, .block = *block, .results = true};
    expect_members(rpc, header, todo);
    tc_arena_reset(&rpc->arena);
    const struct tc_value hash = tc_rpc_header_hash(header, &rpc->arena);
    if (!tc_values_equal(&hash, block)) {
        tc_rpc_count_loss(rpc, &rpc->left_out.false_words, height);
        return false;
    }
    todo->evidence = strcmp(tc_rpc_text(header, "evidence_hash"), NO_EVIDENCE) != 0;
    todo->evidence_hash = tc_rpc_hash(tc_rpc_text(header, "evidence_hash"));
    return true;
}

/* Reports the block of a new height, or another block for the last height, which is in every answer. */
static void read_header(struct tc_rpc *rpc, const json_t *meta)
{
    const json_t *header = json_object_get(meta, "header");
    const uint64_t height = tc_rpc_number(header, "height");
    const struct tc_value block = tc_rpc_hash(tc_rpc_text(json_object_get(meta, "block_id"), "hash"));
    const struct tc_value before = rpc->last, state = tc_rpc_hash(tc_rpc_text(header, "app_hash"));
    struct tc_observation o = make_observation(rpc, TC_OBS_EXECUTED);
    if (height < rpc->height || height == 0 || block.state != TC_VALUE_BYTES)
        return;
    o.executed.sequence = height;
    o.executed.value = rpc->last = block;
    if (height == rpc->height) {
        if (before.state == TC_VALUE_BYTES && !tc_values_equal(&before, &block))
            report(rpc, &o);
        return;
    }
    if (rpc->has_headers && height > rpc->height + 1) /* the node restored a snapshot */
        o.executed.origin = TC_EXEC_TRANSFERRED;
    rpc->has_headers = true;
    rpc->height = height;
    const bool is_valid = add_todo(rpc, header, height, &block);
    o.executed.time_ns = is_valid ? tc_rpc_time_ns(tc_rpc_text(header, "time")) : 0;
    report(rpc, &o);
    if (is_valid)
        compare_state(rpc, height, &state);
}

static int read_headers(struct tc_rpc *rpc, const json_t *result)
{
    const json_t *metas = json_object_get(result, "block_metas");
    const uint64_t before = rpc->height;
    if (!json_is_array(metas) || json_array_size(metas) > TC_RPC_HEADERS_MAX)
        return TC_EMALFORMED;
    for (size_t i = json_array_size(metas); i > 0; i--) /* the highest comes first */
        read_header(rpc, json_array_get(metas, i - 1));
    rpc->more_headers = rpc->height > before && rpc->height < tc_rpc_number(result, "last_height");
    return 0;
}

/* A node that began with a snapshot lacks earlier headers: "min height 41 can't be greater than max height 20". */
static void read_base(struct tc_rpc *rpc, const json_t *error)
{
    static const char words[] = "min height ";
    const char *text = tc_rpc_text(error, "data");
    if (rpc->asked != TC_RPC_ASK_HEADERS || strncmp(text, words, strlen(words)) != 0)
        return;
    const uint64_t base = strtoull(text + strlen(words), NULL, 10);
    rpc->base = base != rpc->base && base <= INT64_MAX ? base : 0; /* a refused base is given up */
}

/* ---- /validators ---- */

static void report_member(const struct tc_rpc *rpc, const struct tc_rpc_todo *todo, const json_t *validator,
                          uint32_t count)
{
    struct tc_observation o = make_observation(rpc, TC_OBS_MEMBER);
    o.member.sequence = todo->members_at;
    o.member.index = todo->members_read;
    o.member.count = count;
    o.member.power = tc_rpc_number(validator, "voting_power");
    const struct tc_signer_key key = tc_rpc_signer(validator);
    o.member.node = tc_cometbft_key_name(&key, o.member.public_key)
                        ? tc_keyring_find(rpc->env->keys, rpc->env->cluster->n, o.member.public_key)
                        : TC_NODE_NONE;
    report(rpc, &o);
}

/* Reads one page. */
static int read_members(struct tc_rpc *rpc, const json_t *result)
{
    const json_t *list = json_object_get(result, "validators");
    struct tc_rpc_todo *todo = tc_rpc_get_asked(rpc);
    if (todo->members_at == 0)
        todo->members_at = tc_rpc_number(result, "block_height");
    if (!json_is_array(list) || todo->members_at == 0)
        return TC_EMALFORMED;
    const uint64_t least = todo->members_read + (uint64_t)json_array_size(list);
    const uint64_t total = tc_rpc_number(result, "total") > least ? tc_rpc_number(result, "total") : least;
    const uint32_t count = total > MEMBERS_MAX ? MEMBERS_MAX : (uint32_t)total;
    const uint32_t before = todo->members_read;
    for (size_t i = 0; i < json_array_size(list) && todo->members_read < count; i++) {
        report_member(rpc, todo, json_array_get(list, i), count);
        todo->members_read++;
    }
    todo->page++;
    todo->members = todo->members_read > before && todo->members_read < count; /* an empty page is the last */
    if (!todo->members && todo->members_read < total)
        tc_rpc_count_loss(rpc, &rpc->left_out.details, todo->height);
    return 0;
}

/* ---- /block and /block_results ---- */

static void report_evidence(struct tc_rpc *rpc, const struct tc_rpc_todo *todo, const json_t *piece, bool is_unchecked)
{
    struct tc_message message;
    tc_arena_reset(&rpc->arena);
    if (tc_rpc_evidence(rpc->env, piece, &rpc->arena, &message) != 0)
        return;
    struct tc_observation o = make_observation(rpc, TC_OBS_ACCUSED);
    o.accused.sequence = todo->height;
    o.accused.block = todo->block;
    o.accused.message = &message;
    o.accused.unchecked = is_unchecked;
    report(rpc, &o);
}

/* Reports evidence only if it matches the hash in the header; otherwise a faulty node could add evidence to a block
 * that others decided, too. If the hash cannot be computed, the evidence is reported as unchecked. */
static int read_block(struct tc_rpc *rpc, const json_t *result)
{
    const json_t *block = json_object_get(result, "block");
    const json_t *list = json_object_get(json_object_get(block, "evidence"), "evidence");
    struct tc_rpc_todo *todo = &rpc->todo[rpc->at];
    if (!json_is_object(block) || (list && !json_is_array(list) && !json_is_null(list)))
        return TC_EMALFORMED;
    todo->evidence = false;
    tc_arena_reset(&rpc->arena);
    struct tc_value hash;
    const bool is_unchecked = tc_rpc_evidence_hash(list, &rpc->arena, &hash) == TC_EUNSUPPORTED;
    const bool is_false =
        !is_unchecked && (hash.state != TC_VALUE_BYTES || !tc_values_equal(&hash, &todo->evidence_hash));
    if (is_unchecked || is_false)
        tc_rpc_count_loss(rpc, is_false ? &rpc->left_out.false_words : &rpc->left_out.unchecked, todo->height);
    for (size_t i = 0; !is_false && i < json_array_size(list) && i < TC_RPC_EVIDENCE_MAX; i++)
        report_evidence(rpc, todo, json_array_get(list, i), is_unchecked);
    return 0;
}

static int read_results(struct tc_rpc *rpc, const json_t *result)
{
    struct tc_rpc_todo *todo = &rpc->todo[rpc->at];
    struct tc_observation o = make_observation(rpc, TC_OBS_STABLE);
    o.stable.sequence = todo->height;
    o.stable.state = tc_rpc_base64_hash(tc_rpc_text(result, "app_hash"));
    if (tc_rpc_number(result, "height") != todo->height)
        return TC_EMALFORMED;
    todo->results = false;
    rpc->lacks_results = false;
    if (o.stable.state.state != TC_VALUE_BYTES)
        return 0;
    report(rpc, &o);
    if (todo->height > rpc->answered_height) {
        rpc->answered_height = todo->height;
        rpc->answered_state = o.stable.state;
    }
    if (todo->state.state == TC_VALUE_BYTES && !tc_values_equal(&todo->state, &o.stable.state)) {
        o.stable.state = todo->state;
        report(rpc, &o);
    }
    return 0;
}

/* ---- all answers ---- */

static int read_result(struct tc_rpc *rpc, const json_t *result)
{
    switch (rpc->asked) {
    case TC_RPC_ASK_STATUS:
        return read_status(rpc, result);
    case TC_RPC_ASK_PEERS:
        return read_peers(rpc, result);
    case TC_RPC_ASK_HEADERS:
        return read_headers(rpc, result);
    case TC_RPC_ASK_PRESENT:
    case TC_RPC_ASK_MEMBERS:
        return read_members(rpc, result);
    case TC_RPC_ASK_BLOCK:
        return read_block(rpc, result);
    case TC_RPC_ASK_RESULTS:
        return read_results(rpc, result);
    default:
        return TC_EMALFORMED;
    }
}

/* Results exist before the next height does. A node that still does not answer them later may be configured not to
 * keep them, so they are requested only a few times more, and not again if those of an earlier height never came. */
static uint32_t count_tries(const struct tc_rpc *rpc, const struct tc_rpc_todo *todo, uint32_t tries)
{
    if (rpc->asked != TC_RPC_ASK_RESULTS || rpc->height <= todo->height)
        return tries;
    return rpc->lacks_results ? TC_RPC_TRIES_MAX : TC_RPC_TRIES_MAX / 4;
}

/* Repeats the question in the next round. */
static void retry_later(struct tc_rpc *rpc, uint32_t tries)
{
    if (rpc->asked == TC_RPC_ASK_PEERS)
        rpc->peers_tries++;
    if (rpc->asked == TC_RPC_ASK_PRESENT) {
        rpc->present = (struct tc_rpc_todo){.members = true, .tries = rpc->present.tries + tries};
        rpc->present_asked = true;
    }
    if (rpc->asked <= TC_RPC_ASK_HEADERS || rpc->at >= rpc->todo_count)
        return;
    struct tc_rpc_todo *todo = &rpc->todo[rpc->at++];
    todo->tries += count_tries(rpc, todo, tries);
    todo->page = todo->members_read = 0;
}

/* Reports each kind of loss at its first height, and again whenever its count has doubled. */
static void report_losses(struct tc_rpc *rpc)
{
    const struct tc_rpc_left_out *left = &rpc->left_out;
    const struct {
        enum tc_observation_kind kind;
        uint64_t count;
        const char *what;
    } rows[TC_RPC_LOSSES] = {
        {TC_OBS_OVERFLOW, left->details, "members or evidence could not be read"},
        {TC_OBS_OVERFLOW, left->false_words, "members or evidence are not those of the block that it names"},
        {TC_OBS_NOTE, left->unchecked,
         "evidence of another kind than two votes, or too much of it, could not be checked"},
        {TC_OBS_NOTE, left->states, "the application's state is not answered"}};
    for (size_t i = 0; i < TC_RPC_LOSSES; i++) {
        char text[192];
        struct tc_observation o = make_observation(rpc, rows[i].kind);
        o.note.kind = TC_NOTE_NODE;
        if (rows[i].count == 0 || rows[i].count < 2 * rpc->reported_losses[i])
            continue;
        snprintf(text, sizeof text,
                 "rpc of replica %u: %s (%" PRIu64 " height%s so far, height %" PRIu64 " the highest)", rpc->node,
                 rows[i].what, rows[i].count, rows[i].count == 1 ? "" : "s", left->last_height);
        o.text = text;
        report(rpc, &o);
        rpc->reported_losses[i] = rows[i].count;
    }
}

/* A gateway may block /net_info. After some tries it is not requested any more. */
static void report_hidden_peers(const struct tc_rpc *rpc)
{
    char text[128];
    struct tc_observation o = make_observation(rpc, TC_OBS_NOTE);
    o.note.kind = TC_NOTE_NODE;
    if (rpc->asked != TC_RPC_ASK_PEERS || rpc->peers_tries < TC_RPC_PEERS_TRIES_MAX)
        return;
    snprintf(text, sizeof text, "rpc of replica %u does not answer /net_info: connections past turncoat cannot be seen",
             rpc->node);
    o.text = text;
    report(rpc, &o);
}

/* Parses an answer. Of a long one only the needed values are parsed, which bounds the memory. */
static json_t *parse_answer(const struct tc_rpc *rpc, struct tc_slice body, json_error_t *why)
{
    static const char *const evidence[] = {"result", "block", "evidence", NULL};
    static const char *const height[] = {"result", "height", NULL}, *const hash[] = {"result", "app_hash", NULL};
    if (body.len <= TC_RPC_PARSED_MAX || rpc->asked == TC_RPC_ASK_PEERS)
        return json_loadb((const char *)body.data, body.len, 0, why);
    if (rpc->asked == TC_RPC_ASK_BLOCK)
        return tc_rpc_parts(body, (const char *const *const[]){evidence, NULL});
    return rpc->asked == TC_RPC_ASK_RESULTS ? tc_rpc_parts(body, (const char *const *const[]){height, hash, NULL})
                                            : NULL;
}

int tc_rpc_answer(struct tc_rpc *rpc, struct tc_slice body, tc_rpc_tell_fn *tell, void *self, struct tc_error *err)
{
    json_error_t why = {.text = ""};
    json_auto_t *answer = parse_answer(rpc, body, &why);
    int rc = 0;
    rpc->report = tell;
    rpc->report_self = self;
    read_base(rpc, json_object_get(answer, "error"));
    if (json_is_object(json_object_get(answer, "error"))) /* CometBFT answers so if it does not have the height yet */
        retry_later(rpc, 1);
    else
        rc = read_result(rpc, json_object_get(answer, "result"));
    report_losses(rpc);
    if (rc != 0)
        retry_later(rpc, MALFORMED_TRIES);
    report_hidden_peers(rpc);
    if (rc == 0 || rpc->asked == TC_RPC_ASK_PEERS)
        return 0;
    tc_rpc_end_round(rpc);
    return tc_error_set(err, rc, "not a JSON-RPC answer of CometBFT%s%s", why.text[0] ? ": " : "", why.text);
}
