/* Chooses the next request to a CometBFT node.
 *
 * The first request is /status (identity, height, whether the node votes or fetches blocks). A chain that was already
 * running is also asked for its current validators, and every few rounds for /net_info.
 *
 * Each round requests /blockchain for the headers after the last reported one (at most twenty per answer; that one is
 * included, so the answer is never empty), then the details of each new height: /validators if the set's hash changed,
 * page by page, /block if there is evidence, /block_results for the application's hash. Missing details are requested
 * again in the next round.
 *
 * If a node is far ahead, headers are requested while the queue of details has room, then details. If it is still full
 * after that, its oldest entries are dropped and counted as lost, because headers must not wait: they show whether the
 * chain makes progress. */
#include "rpc_internal.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define QUESTIONS_MAX 512 /* requests in one round */
#define ARENA_MAX     ((size_t)4 << 20)
#define PEERS_ROUNDS  5 /* rounds between two /net_info requests */
#define MEMBERS_QUERY "/validators?height=%" PRIu64 "&per_page=100&page=%" PRIu32

static struct tc_rpc *create(const struct tc_protocol_env *env, uint16_t node, bool from_start)
{
    struct tc_rpc *rpc = calloc(1, sizeof *rpc);
    if (!rpc)
        return NULL;
    rpc->env = env;
    rpc->node = node;
    rpc->from_start = from_start;
    rpc->rounds = PEERS_ROUNDS;
    rpc->present.members = !from_start;
    tc_arena_init(&rpc->arena, ARENA_MAX);
    return rpc;
}

static void destroy(struct tc_rpc *rpc)
{
    if (rpc)
        tc_arena_free(&rpc->arena);
    free(rpc);
}

static const struct tc_rpc_identity *get_identity(const struct tc_rpc *rpc)
{
    return &rpc->identity;
}

static const struct tc_rpc_left_out *get_left_out(const struct tc_rpc *rpc)
{
    return &rpc->left_out;
}

/* ---- requests ---- */

bool tc_rpc_end_round(struct tc_rpc *rpc)
{
    rpc->asked = TC_RPC_ASK_NOTHING;
    rpc->headers_asked = rpc->more_headers = false;
    rpc->at = rpc->questions = 0;
    rpc->present_asked = false;
    rpc->rounds++;
    return false;
}

void tc_rpc_count_loss(struct tc_rpc *rpc, uint64_t *count, uint64_t height)
{
    (*count)++;
    if (height > rpc->left_out.last_height)
        rpc->left_out.last_height = height;
}

/* Removes an entry and counts the details that are missing. */
static void remove_todo(struct tc_rpc *rpc, uint32_t at)
{
    const struct tc_rpc_todo *todo = &rpc->todo[at];
    if (todo->members || todo->evidence)
        tc_rpc_count_loss(rpc, &rpc->left_out.details, todo->height);
    if (todo->results)
        tc_rpc_count_loss(rpc, &rpc->left_out.states, todo->height);
    rpc->lacks_results |= todo->results;
    rpc->todo_count--;
    memmove(&rpc->todo[at], &rpc->todo[at + 1], (rpc->todo_count - at) * sizeof *rpc->todo);
}

static void write_members_path(const struct tc_rpc_todo *todo, char path[static TC_RPC_PATH_MAX])
{
    if (todo->members_at == 0)
        snprintf(path, TC_RPC_PATH_MAX, "/validators?per_page=100&page=1");
    else
        snprintf(path, TC_RPC_PATH_MAX, MEMBERS_QUERY, todo->members_at, todo->page + 1);
}

struct tc_rpc_todo *tc_rpc_get_asked(struct tc_rpc *rpc)
{
    return rpc->asked == TC_RPC_ASK_PRESENT ? &rpc->present : &rpc->todo[rpc->at];
}

/* For a chain that was already running: its current validators and the node's connections. */
static bool ask_network(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    if (rpc->from_start)
        return false;
    if (rpc->present.members && !rpc->present_asked && rpc->present.tries <= TC_RPC_TRIES_MAX) {
        rpc->asked = TC_RPC_ASK_PRESENT;
        write_members_path(&rpc->present, path);
        return true;
    }
    if (rpc->peers_tries >= TC_RPC_PEERS_TRIES_MAX || rpc->rounds < PEERS_ROUNDS)
        return false;
    rpc->rounds = 0;
    rpc->asked = TC_RPC_ASK_PEERS;
    snprintf(path, TC_RPC_PATH_MAX, "/net_info");
    return true;
}

/* Requests the next detail; details without an answer are given up after TC_RPC_TRIES_MAX tries. */
static bool ask_detail(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    while (rpc->at < rpc->todo_count) {
        const struct tc_rpc_todo *todo = &rpc->todo[rpc->at];
        if (!(todo->members || todo->evidence || todo->results) || todo->tries > TC_RPC_TRIES_MAX) {
            remove_todo(rpc, rpc->at);
            continue;
        }
        rpc->asked = todo->members ? TC_RPC_ASK_MEMBERS : todo->evidence ? TC_RPC_ASK_BLOCK : TC_RPC_ASK_RESULTS;
        if (rpc->asked == TC_RPC_ASK_MEMBERS)
            write_members_path(todo, path);
        else
            snprintf(path, TC_RPC_PATH_MAX,
                     rpc->asked == TC_RPC_ASK_BLOCK ? "/block?height=%" PRIu64 : "/block_results?height=%" PRIu64,
                     todo->height);
        return true;
    }
    return false;
}

static bool has_room(const struct tc_rpc *rpc)
{
    return rpc->todo_count + TC_RPC_HEADERS_MAX <= TC_RPC_TODO_MAX;
}

static bool ask_headers(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    rpc->headers_asked = true;
    rpc->more_headers = false;
    rpc->asked = TC_RPC_ASK_HEADERS;
    const uint64_t known = rpc->height > 0 ? rpc->height : 1, first = known > rpc->base ? known : rpc->base;
    snprintf(path, TC_RPC_PATH_MAX, "/blockchain?minHeight=%" PRIu64 "&maxHeight=%" PRIu64, first,
             first + TC_RPC_HEADERS_MAX - 1);
    return true;
}

static bool ask(struct tc_rpc *rpc, char path[static TC_RPC_PATH_MAX])
{
    if (!rpc->has_status) {
        if (rpc->asked == TC_RPC_ASK_STATUS) /* the answer was malformed, or the node fetches blocks */
            return tc_rpc_end_round(rpc);
        rpc->asked = TC_RPC_ASK_STATUS;
        snprintf(path, TC_RPC_PATH_MAX, "/status");
        return true;
    }
    if (rpc->questions++ >= QUESTIONS_MAX)
        return tc_rpc_end_round(rpc);
    if (ask_network(rpc, path))
        return true;
    const bool wants_headers = !rpc->headers_asked || rpc->more_headers;
    if (wants_headers && has_room(rpc))
        return ask_headers(rpc, path);
    if (ask_detail(rpc, path))
        return true;
    if (!wants_headers)
        return tc_rpc_end_round(rpc);
    for (; !has_room(rpc); rpc->at--) /* all remaining details were requested in this round without success */
        remove_todo(rpc, 0);
    return ask_headers(rpc, path);
}

/* A block and its results contain all transactions; /net_info contains the state of each connection's channels. */
static size_t get_answer_max(const struct tc_rpc *rpc)
{
    if (rpc->asked == TC_RPC_ASK_PEERS)
        return TC_RPC_PEERS_SIZE_MAX;
    return rpc->asked == TC_RPC_ASK_BLOCK || rpc->asked == TC_RPC_ASK_RESULTS ? (size_t)32 << 20 : TC_RPC_PARSED_MAX;
}

static void handle_no_answer(struct tc_rpc *rpc)
{
    tc_rpc_end_round(rpc);
}

const struct tc_rpc_class tc_cometbft_rpc = {
    .create = create,
    .ask = ask,
    .answer_max = get_answer_max,
    .answer = tc_rpc_answer,
    .unanswered = handle_no_answer,
    .identity = get_identity,
    .left_out = get_left_out,
    .first_members = tc_rpc_first_members,
    .destroy = destroy,
};
