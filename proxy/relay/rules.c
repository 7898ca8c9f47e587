/* The relay's table of nftables. For a replica on port 7000 and a peer without a relay, nft would show it like this:
 *
 *   chain arrivals   { hook prerouting:  fib daddr type local tcp dport 7000 tcp flags syn / syn,ack NOT_OURS
 *                                        tproxy to DOOR
 *                                        meta iifkind "bridge" fib daddr type local udp dport 7000 udp dport set DOOR }
 *   chain bridged    { hook prerouting:  meta iifkind "bridge" fib daddr type local tcp dport 7000 redirect to DOOR }
 *   chain departures { hook output:      ip daddr PEER tcp dport 7000 NOT_OURS redirect to DOOR }
 *   chain sources    { hook postrouting: fib daddr type local tcp dport 7000 meta mark MARK+1 snat to DIALLER }
 *
 * Packets between two processes of one network pass the hook prerouting too. The chains with NAT are only made when
 * they are needed. */
#include "internal.h"
#include "proxy/nodes/sockets/netlink.h"

#include <arpa/inet.h>
#include <errno.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <linux/netfilter/nfnetlink.h>
#include <linux/rtnetlink.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define SYN 0x02
#define ACK 0x10

struct chain {
    const char *name, *type;
    uint32_t hook;
    int32_t priority; /* before those of Docker, kube-proxy and service meshes */
};

static const struct chain arrivals = {"arrivals", "filter", NF_INET_PRE_ROUTING, -160};
static const struct chain bridged = {"bridged", "nat", NF_INET_PRE_ROUTING, -110};
static const struct chain departures = {"departures", "nat", NF_INET_LOCAL_OUT, -110};
static const struct chain sources = {"sources", "nat", NF_INET_POST_ROUTING, 90};

/* One transaction. */
struct batch {
    const struct tc_relay_rules *rules;
    struct tc_nl_request request;
    size_t list, element, data; /* the open attributes of a rule, of its last expression, and of that one's data */
};

/* ---- messages ---- */

static void mark_batch(struct batch *b, uint16_t type)
{
    const struct nfgenmsg head = {.res_id = htons(NFNL_SUBSYS_NFTABLES)};
    tc_nl_begin(&b->request, type, 0, &head, sizeof head);
}

/* Tables, chains and rules all name their table in the first attribute. */
static void begin_message(struct batch *b, uint16_t type, uint16_t flags)
{
    const struct nfgenmsg head = {.nfgen_family = NFPROTO_INET};
    if (b->request.len == 0)
        mark_batch(b, NFNL_MSG_BATCH_BEGIN);
    tc_nl_begin(&b->request, NFNL_SUBSYS_NFTABLES << 8 | type, flags, &head, sizeof head);
    tc_nl_put_text(&b->request, NFTA_TABLE_NAME, b->rules->table);
}

static int commit_batch(struct batch *b)
{
    mark_batch(b, NFNL_MSG_BATCH_END);
    return tc_nl_ask(b->rules->fd, &b->request, NULL, NULL);
}

/* The kernel accepts a chain that exists already. The rule comes before the others of its chain. */
static void begin_rule(struct batch *b, const struct chain *chain)
{
    begin_message(b, NFT_MSG_NEWCHAIN, NLM_F_CREATE);
    tc_nl_put_text(&b->request, NFTA_CHAIN_NAME, chain->name);
    tc_nl_put_text(&b->request, NFTA_CHAIN_TYPE, chain->type);
    const size_t hook = tc_nl_nest(&b->request, NFTA_CHAIN_HOOK);
    tc_nl_put_number(&b->request, NFTA_HOOK_HOOKNUM, chain->hook);
    tc_nl_put_number(&b->request, NFTA_HOOK_PRIORITY, (uint32_t)chain->priority);
    tc_nl_end(&b->request, hook);
    begin_message(b, NFT_MSG_NEWRULE, NLM_F_CREATE);
    tc_nl_put_text(&b->request, NFTA_RULE_CHAIN, chain->name);
    b->list = tc_nl_nest(&b->request, NFTA_RULE_EXPRESSIONS);
}

/* ---- expressions ---- */

static void begin_expression(struct batch *b, const char *name)
{
    b->element = tc_nl_nest(&b->request, NFTA_LIST_ELEM);
    tc_nl_put_text(&b->request, NFTA_EXPR_NAME, name);
    b->data = tc_nl_nest(&b->request, NFTA_EXPR_DATA);
}

static void end_expression(struct batch *b)
{
    tc_nl_end(&b->request, b->data);
    tc_nl_end(&b->request, b->element);
    tc_nl_end(&b->request, b->list);
}

static void put_value(struct batch *b, uint16_t type, const void *value, size_t size)
{
    const size_t nest = tc_nl_nest(&b->request, type);
    tc_nl_put(&b->request, NFTA_DATA_VALUE, value, size);
    tc_nl_end(&b->request, nest);
}

static void load_meta(struct batch *b, uint32_t key)
{
    begin_expression(b, "meta");
    tc_nl_put_number(&b->request, NFTA_META_DREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_META_KEY, key);
    end_expression(b);
}

static void load_header(struct batch *b, uint32_t base, uint32_t offset, uint32_t size)
{
    begin_expression(b, "payload");
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_DREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_BASE, base);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_OFFSET, offset);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_LEN, size);
    end_expression(b);
}

static void load_value(struct batch *b, uint32_t into, const void *value, size_t size)
{
    begin_expression(b, "immediate");
    tc_nl_put_number(&b->request, NFTA_IMMEDIATE_DREG, into);
    put_value(b, NFTA_IMMEDIATE_DATA, value, size);
    end_expression(b);
}

static void mask_loaded(struct batch *b, const void *mask, uint32_t size)
{
    const uint32_t zero = 0;
    begin_expression(b, "bitwise");
    tc_nl_put_number(&b->request, NFTA_BITWISE_SREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_BITWISE_DREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_BITWISE_LEN, size);
    put_value(b, NFTA_BITWISE_MASK, mask, size);
    put_value(b, NFTA_BITWISE_XOR, &zero, size);
    end_expression(b);
}

static void compare_loaded(struct batch *b, uint32_t operation, const void *value, size_t size)
{
    begin_expression(b, "cmp");
    tc_nl_put_number(&b->request, NFTA_CMP_SREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_CMP_OP, operation);
    put_value(b, NFTA_CMP_DATA, value, size);
    end_expression(b);
}

/* ---- rules ---- */

static uint8_t get_protocol(const struct tc_socket_end *end)
{
    return tc_socket_end_is_ipv4(end) ? NFPROTO_IPV4 : NFPROTO_IPV6;
}

static struct tc_slice get_ip(const struct tc_socket_end *end)
{
    return tc_socket_end_is_ipv4(end) ? (struct tc_slice){end->ip + 12, 4} : (struct tc_slice){end->ip, 16};
}

/* Matches the packets for `to` that have the same version of IP as `like`. */
static void match_destination(struct batch *b, const struct tc_socket_end *to, const struct tc_socket_end *like,
                              bool is_udp)
{
    const uint8_t protocol = get_protocol(like), transport = is_udp ? IPPROTO_UDP : IPPROTO_TCP;
    const uint16_t port = htons(to->port);
    const uint32_t local = RTN_LOCAL;
    load_meta(b, NFT_META_NFPROTO);
    compare_loaded(b, NFT_CMP_EQ, &protocol, sizeof protocol);
    load_meta(b, NFT_META_L4PROTO);
    compare_loaded(b, NFT_CMP_EQ, &transport, sizeof transport);
    load_header(b, NFT_PAYLOAD_TRANSPORT_HEADER, 2, sizeof port);
    compare_loaded(b, NFT_CMP_EQ, &port, sizeof port);
    if (!tc_socket_end_is_wildcard(to)) {
        const struct tc_slice ip = get_ip(to);
        load_header(b, NFT_PAYLOAD_NETWORK_HEADER, ip.len == 4 ? 16 : 24, (uint32_t)ip.len);
        compare_loaded(b, NFT_CMP_EQ, ip.data, ip.len);
        return;
    }
    begin_expression(b, "fib");
    tc_nl_put_number(&b->request, NFTA_FIB_DREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_FIB_RESULT, NFT_FIB_RESULT_ADDRTYPE);
    tc_nl_put_number(&b->request, NFTA_FIB_FLAGS, NFTA_FIB_F_DADDR);
    end_expression(b);
    compare_loaded(b, NFT_CMP_EQ, &local, sizeof local);
}

/* Matches the packets that no relay has sent, and of TCP only the first one of a connection. */
static void match_new(struct batch *b, bool is_udp)
{
    const uint32_t mask = ~(uint32_t)UINT8_MAX, mark = TC_RELAY_MARK;
    const uint8_t flags = SYN | ACK, first = SYN;
    load_meta(b, NFT_META_MARK);
    mask_loaded(b, &mask, sizeof mask);
    compare_loaded(b, NFT_CMP_NEQ, &mark, sizeof mark);
    if (is_udp)
        return;
    load_header(b, NFT_PAYLOAD_TRANSPORT_HEADER, 13, sizeof flags);
    mask_loaded(b, &flags, sizeof flags);
    compare_loaded(b, NFT_CMP_EQ, &first, sizeof first);
}

static int redirect_to_door(struct batch *b, const struct tc_relay_door *door)
{
    const uint16_t port = htons(door->address.port);
    load_value(b, NFT_REG_1, &port, sizeof port);
    begin_expression(b, "redir");
    tc_nl_put_number(&b->request, NFTA_REDIR_REG_PROTO_MIN, NFT_REG_1);
    end_expression(b);
    return commit_batch(b);
}

/* NAT would miss the flows of UDP that the kernel tracks already, and would outlast the table for the others. */
static int rewrite_port(struct batch *b, const struct tc_relay_door *door)
{
    const uint16_t port = htons(door->address.port);
    load_value(b, NFT_REG_1, &port, sizeof port);
    begin_expression(b, "payload");
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_SREG, NFT_REG_1);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_BASE, NFT_PAYLOAD_TRANSPORT_HEADER);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_OFFSET, 2);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_LEN, sizeof port);
    tc_nl_put_number(&b->request, NFTA_PAYLOAD_CSUM_FLAGS, NFT_PAYLOAD_L4CSUM_PSEUDOHDR);
    end_expression(b);
    return commit_batch(b);
}

/* br_netfilter runs the hook before the kernel's IP layer, which then forgets the socket that TPROXY has chosen. If the
 * kernel refuses the rule for TCP, the connections may still come by other interfaces, and the scans show if they do
 * not. No scan shows datagrams, so for UDP that is an error. */
static int add_bridged(const struct tc_relay *relay, const struct tc_relay_door *door)
{
    struct batch b = {.rules = &relay->rules};
    begin_rule(&b, door->is_udp ? &arrivals : &bridged);
    load_meta(&b, NFT_META_IIFKIND);
    compare_loaded(&b, NFT_CMP_EQ, "bridge", sizeof "bridge");
    match_destination(&b, &relay->replica.listener, &door->address, door->is_udp);
    if (door->is_udp)
        return rewrite_port(&b, door);
    (void)redirect_to_door(&b, door);
    return 0;
}

static int add_arrival(const struct tc_relay *relay, const struct tc_relay_door *door)
{
    const struct tc_socket_end *listener = &relay->replica.listener;
    const struct tc_slice ip = get_ip(&door->address);
    const uint16_t port = htons(door->address.port);
    const bool takes_both = tc_socket_end_is_wildcard(listener) && !tc_socket_end_is_ipv4(listener);
    struct batch b = {.rules = &relay->rules};
    if (!takes_both && get_protocol(listener) != get_protocol(&door->address))
        return 0;
    const int reason = door->is_bridged ? add_bridged(relay, door) : 0;
    if (reason)
        return reason;
    begin_rule(&b, &arrivals);
    match_destination(&b, listener, &door->address, door->is_udp);
    match_new(&b, door->is_udp);
    load_value(&b, NFT_REG_1, ip.data, ip.len);
    load_value(&b, NFT_REG_2, &port, sizeof port);
    begin_expression(&b, "tproxy");
    tc_nl_put_number(&b.request, NFTA_TPROXY_FAMILY, get_protocol(&door->address));
    tc_nl_put_number(&b.request, NFTA_TPROXY_REG_ADDR, NFT_REG_1);
    tc_nl_put_number(&b.request, NFTA_TPROXY_REG_PORT, NFT_REG_2);
    end_expression(&b);
    return commit_batch(&b);
}

static int add_departure(const struct tc_relay *relay, const struct tc_relay_door *door,
                         const struct tc_socket_end *peer)
{
    struct batch b = {.rules = &relay->rules};
    if (door->is_udp || get_protocol(peer) != get_protocol(&door->address))
        return 0;
    begin_rule(&b, &departures);
    match_destination(&b, peer, peer, false);
    match_new(&b, false);
    return redirect_to_door(&b, door);
}

static int add_table(struct tc_relay *relay)
{
    struct tc_relay_rules *rules = &relay->rules;
    struct batch b = {.rules = rules};
    char address[TC_SOCKET_END_TEXT_MAX];
    (void)snprintf(rules->table, sizeof rules->table, "turncoat_%s",
                   tc_socket_end_text(&relay->replica.listener, address));
    for (char *at = rules->table; (at = strpbrk(at, "[]:"));)
        *at = '_';
    begin_message(&b, NFT_MSG_NEWTABLE, NLM_F_CREATE | NLM_F_EXCL);
    tc_nl_put_number(&b.request, NFTA_TABLE_FLAGS, NFT_TABLE_F_OWNER);
    const int reason = commit_batch(&b);
    return reason == EPERM ? EEXIST : reason; /* the caller has checked its rights, so the table has another owner */
}

int tc_relay_add_rules(struct tc_relay *relay)
{
    relay->rules.fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_NETFILTER);
    int reason = relay->rules.fd < 0 ? errno : add_table(relay);
    for (const struct tc_relay_door *door = relay->doors; door < relay->doors + TC_RELAY_DOORS; door++) {
        if (reason == 0 && door->fd >= 0)
            reason = add_arrival(relay, door);
        for (size_t i = 0; reason == 0 && door->fd >= 0 && i < relay->peer_count; i++)
            reason = add_departure(relay, door, &relay->peers[i]);
    }
    if (reason)
        tc_relay_remove_rules(relay);
    return reason;
}

uint32_t tc_relay_find_mark(struct tc_relay *relay, const struct tc_socket_end *source)
{
    struct tc_relay_rules *rules = &relay->rules;
    struct batch b = {.rules = rules};
    const struct tc_slice ip = get_ip(source);
    size_t at = 0;
    while (at < rules->source_count && memcmp(rules->sources[at], source->ip, sizeof source->ip) != 0)
        at++;
    const uint32_t mark = TC_RELAY_MARK + 1 + (uint32_t)at;
    if (at < rules->source_count)
        return mark;
    if (at == TC_RELAY_SOURCES_MAX)
        return TC_RELAY_MARK;
    memcpy(rules->sources[rules->source_count++], source->ip, sizeof source->ip);
    begin_rule(&b, &sources);
    match_destination(&b, &relay->replica.listener, source, false);
    load_meta(&b, NFT_META_MARK);
    compare_loaded(&b, NFT_CMP_EQ, &mark, sizeof mark);
    load_value(&b, NFT_REG_1, ip.data, ip.len);
    begin_expression(&b, "nat");
    tc_nl_put_number(&b.request, NFTA_NAT_TYPE, NFT_NAT_SNAT);
    tc_nl_put_number(&b.request, NFTA_NAT_FAMILY, get_protocol(source));
    tc_nl_put_number(&b.request, NFTA_NAT_REG_ADDR_MIN, NFT_REG_1);
    end_expression(&b);
    (void)commit_batch(&b);
    return mark;
}

/* `peer` is NULL for all packets. */
static void bypass_chain(const struct tc_relay *relay, const struct chain *chain, const struct tc_socket_end *peer)
{
    struct batch b = {.rules = &relay->rules};
    begin_rule(&b, chain);
    if (peer)
        match_destination(&b, peer, peer, false);
    begin_expression(&b, "immediate");
    tc_nl_put_number(&b.request, NFTA_IMMEDIATE_DREG, NFT_REG_VERDICT);
    const size_t data = tc_nl_nest(&b.request, NFTA_IMMEDIATE_DATA),
                 verdict = tc_nl_nest(&b.request, NFTA_DATA_VERDICT);
    tc_nl_put_number(&b.request, NFTA_VERDICT_CODE, NF_ACCEPT);
    tc_nl_end(&b.request, verdict);
    tc_nl_end(&b.request, data);
    end_expression(&b);
    (void)commit_batch(&b);
}

/* The rules stay. Without one that uses NAT the kernel may stop tracking connections, and the reset of a leg would then
 * not reach the replica. */
void tc_relay_stop_rules(struct tc_relay *relay, const struct tc_socket_end *peer)
{
    if (relay->rules.fd < 0)
        return;
    relay->rules.is_stopped |= !peer;
    bypass_chain(relay, peer ? &departures : &arrivals, peer);
    if (!peer && (relay->doors[0].is_bridged || relay->doors[1].is_bridged))
        bypass_chain(relay, &bridged, NULL);
}

void tc_relay_remove_rules(struct tc_relay *relay)
{
    if (relay->rules.fd >= 0)
        close(relay->rules.fd);
    relay->rules = (struct tc_relay_rules){.fd = -1};
}
