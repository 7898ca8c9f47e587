#include "diallers.h"

#include "proxy/base/nodeset.h"
#include "proxy/nodes/running/running.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define QUESTIONS_MAX 4096

struct question {
    struct question *next;
    uint32_t id;
    struct tc_arrival arrival; /* `from` is the answer if no relay has a better one */
    struct tc_nodeset awaited;
    bool is_by_address;
};

/* There is one run at a time. */
static struct {
    const struct tc_run_nodes *nodes;
    void (*take)(const struct tc_arrival *arrival);
    struct tc_socket_end addresses[TC_REPLICAS_MAX];
    struct tc_nodeset recognised; /* by their address, at least once */
    struct question *questions;
    uint32_t count, last_id;
} diallers;

void tc_diallers_open(const struct tc_run_nodes *nodes, void (*take)(const struct tc_arrival *arrival))
{
    memset(&diallers, 0, sizeof diallers);
    diallers.nodes = nodes;
    diallers.take = take;
    for (uint16_t node = 0; node < (uint16_t)nodes->session->cluster.n; node++) {
        struct tc_endpoint address = {0};
        (void)tc_endpoint_parse(tc_run_node_address((void *)nodes, node), &address, NULL);
        diallers.addresses[node].port = tc_endpoint_port(&address);
        tc_endpoint_ip(&address, diallers.addresses[node].ip);
    }
}

void tc_diallers_close(void)
{
    for (struct question *question = diallers.questions, *next; question; question = next) {
        next = question->next;
        tc_files_close(question->arrival.fd);
        free(question);
    }
    memset(&diallers, 0, sizeof diallers);
}

struct tc_socket_end tc_diallers_address(uint16_t node)
{
    return diallers.addresses[node];
}

/* ---- by address ---- */

static uint16_t count_nodes(void)
{
    return (uint16_t)diallers.nodes->session->cluster.n;
}

static bool is_elsewhere(uint16_t node)
{
    return tc_is_elsewhere(&diallers.nodes->scenario->cluster.nodes[node]);
}

/* The replica without a relay that has this address, with any port unless `has_port`; TC_NODE_NONE: none, or several.
 */
static uint16_t find_elsewhere(const struct tc_socket_end *end, bool has_port)
{
    uint16_t found = TC_NODE_NONE, count = 0;
    for (uint16_t node = 0; node < count_nodes(); node++) {
        const struct tc_socket_end *address = &diallers.addresses[node];
        if (is_elsewhere(node) && memcmp(address->ip, end->ip, sizeof end->ip) == 0 &&
            (!has_port || address->port == end->port)) {
            found = node;
            count++;
        }
    }
    return count == 1 ? found : TC_NODE_NONE;
}

/* The replicas with a relay that can send from this address to that of `relay`. The address in the cluster file may be
 * a public one, which the replica's machine does not know as its own. */
static struct tc_nodeset find_candidates(uint16_t relay, const struct tc_socket_end *source)
{
    const struct tc_contact *receiver = tc_running_contact(relay);
    struct tc_nodeset owners = {0}, named = {0};
    for (uint16_t node = 0; node < count_nodes(); node++) {
        const struct tc_contact *contact = tc_running_contact(node);
        if (!contact)
            continue;
        if (tc_socket_end_is_loopback(source) ? strcmp(contact->network.name, receiver->network.name) == 0
                                              : tc_contact_has_address(contact, source->ip))
            tc_nodeset_add(&owners, node);
        else if (!tc_socket_end_is_loopback(source) && !tc_running_has_own_network(node) &&
                 memcmp(diallers.addresses[node].ip, source->ip, sizeof source->ip) == 0)
            tc_nodeset_add(&named, node);
    }
    return tc_nodeset_empty(&owners) ? named : owners;
}

/* TC_NODE_NONE unless it has exactly one member. */
static uint16_t get_single(const struct tc_nodeset *set)
{
    for (uint16_t node = 0; tc_nodeset_count(set) == 1 && node < count_nodes(); node++)
        if (tc_nodeset_has(set, node))
            return node;
    return TC_NODE_NONE;
}

uint16_t tc_diallers_find_sender(uint16_t relay, const struct tc_socket_end *source)
{
    const struct tc_nodeset candidates = find_candidates(relay, source);
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (tc_nodeset_has(&candidates, node) && tc_socket_end_compare(&diallers.addresses[node], source) == 0)
            return node;
    return tc_nodeset_empty(&candidates) ? find_elsewhere(source, false) : get_single(&candidates);
}

/* ---- by asking ---- */

static void choose_relays(struct question *question)
{
    struct tc_arrival *arrival = &question->arrival;
    const uint16_t peer = find_elsewhere(&arrival->ends.destination, true);
    arrival->to = peer == TC_NODE_NONE ? arrival->relay : peer;
    question->awaited = find_candidates(arrival->relay, &arrival->ends.source);
    question->is_by_address = !tc_nodeset_empty(&question->awaited);
    const uint16_t single = get_single(&question->awaited);
    arrival->from = single != arrival->to ? single : TC_NODE_NONE;
    if (arrival->from != TC_NODE_NONE && tc_running_has_own_network(single)) {
        question->awaited = (struct tc_nodeset){0};
        return;
    }
    if (question->is_by_address)
        return;
    arrival->from = find_elsewhere(&arrival->ends.source, false);
    for (uint16_t node = 0; arrival->from == TC_NODE_NONE && node < count_nodes(); node++)
        if (node != arrival->to && tc_running_contact(node) && !tc_nodeset_has(&diallers.recognised, node))
            tc_nodeset_add(&question->awaited, node);
}

static void conclude(const struct question *question)
{
    if (question->is_by_address && question->arrival.from != TC_NODE_NONE)
        tc_nodeset_add(&diallers.recognised, question->arrival.from);
    diallers.take(&question->arrival);
}

void tc_diallers_identify(const struct tc_arrival *arrival)
{
    struct question question = {.next = diallers.questions, .id = ++diallers.last_id, .arrival = *arrival};
    choose_relays(&question);
    const bool must_ask = !tc_nodeset_empty(&question.awaited);
    struct question *kept = must_ask && diallers.count < QUESTIONS_MAX ? malloc(sizeof *kept) : NULL;
    question.arrival.is_too_late = must_ask && question.is_by_address;
    if (!kept) {
        conclude(&question);
        return;
    }
    *kept = question;
    diallers.questions = kept;
    diallers.count++;
    for (uint16_t node = 0; node < count_nodes(); node++)
        if (tc_nodeset_has(&question.awaited, node))
            tc_mux_tell(&tc_running_contact(node)->mux, TC_MUX_ASK_OWNER, question.id, arrival->ends.source.port);
}

/* True if the question is settled, and was freed. */
static bool take_answer(struct question **at, uint16_t node, enum tc_relay_owner owner)
{
    struct question *question = *at;
    struct tc_arrival *arrival = &question->arrival;
    if (!tc_nodeset_has(&question->awaited, node))
        return false;
    tc_nodeset_remove(&question->awaited, node);
    arrival->is_too_late &= owner == TC_OWNER_NONE;
    if (owner == TC_OWNER_REPLICA)
        arrival->from = node;
    else if (owner == TC_OWNER_OTHER && arrival->from == node)
        arrival->from = TC_NODE_NONE;
    if (owner != TC_OWNER_REPLICA && !tc_nodeset_empty(&question->awaited))
        return false;
    *at = question->next;
    diallers.count--;
    conclude(question);
    free(question);
    return true;
}

void tc_diallers_answer(uint16_t node, uint32_t id, enum tc_relay_owner owner)
{
    struct question **at = &diallers.questions;
    while (*at && (*at)->id != id)
        at = &(*at)->next;
    if (*at)
        (void)take_answer(at, node, owner);
}

void tc_diallers_forget(uint16_t node)
{
    for (struct question **at = &diallers.questions; *at;)
        if (!take_answer(at, node, TC_OWNER_NONE))
            at = &(*at)->next;
}

bool tc_diallers_are_waiting(void)
{
    for (const struct question *question = diallers.questions; question; question = question->next)
        if (question->arrival.fd < 0)
            return true;
    return false;
}
