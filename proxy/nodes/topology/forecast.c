#include "forecast.h"

#include "order.h"
#include "roles.h"

#include <assert.h>
#include <stdio.h>

#define UNTOUCHED "turncoat has changed nothing, because "

static const char *get_name(const struct tc_topology *map, uint16_t node)
{
    return map->nodes[node].name;
}

/* What precedes an item of a list such as "a, b and c". */
static const char *choose_separator(uint32_t index, uint32_t count, const char *last)
{
    if (index == 0)
        return "";
    return index + 1 == count ? last : ", ";
}

static void add_names(const struct tc_topology *map, const struct tc_nodeset *replicas, const char *last,
                      struct tc_text *text)
{
    uint32_t index = 0;
    for (uint16_t node = 0; node < map->replica_count; node++)
        if (tc_nodeset_has(replicas, node))
            tc_text_add(text, "%s%s", choose_separator(index++, tc_nodeset_count(replicas), last), get_name(map, node));
}

/* ---- traitors ---- */

static uint64_t sum_powers(const struct tc_topology *map, const struct tc_nodeset *replicas)
{
    uint64_t power = 0;
    for (uint16_t node = 0; node < map->replica_count; node++)
        power += tc_nodeset_has(replicas, node) ? map->nodes[node].power : 0;
    return power;
}

/* In per cent, rounded down. */
static unsigned measure_share(const struct tc_topology *map, uint64_t power)
{
    const uint64_t total = tc_topology_total_power(map);
    return total > 0 ? (unsigned)(100 * (long double)power / (long double)total) : 0;
}

/* Of the validators that are down. They are faulty already, and leave less room for traitors. */
static uint64_t sum_absent(const struct tc_topology *map)
{
    uint64_t power = 0;
    for (uint16_t node = 0; node < map->node_count; node++)
        power += map->nodes[node].is_absent ? map->nodes[node].power : 0;
    return power;
}

static bool is_bearable(const struct tc_topology *map, const struct tc_intent *intent, uint64_t power)
{
    return intent->ledger->beyond_meant || !map->has_validator_set ||
           3 * (power + sum_absent(map)) < tc_topology_total_power(map);
}

/* The validators that could be the only traitor. */
static struct tc_nodeset list_candidates(const struct tc_topology *map, const struct tc_intent *intent)
{
    struct tc_nodeset candidates = {0};
    for (uint16_t node = 0; node < map->replica_count; node++)
        if (map->nodes[node].is_in_reach && map->nodes[node].power > 0 &&
            is_bearable(map, intent, map->nodes[node].power))
            tc_nodeset_add(&candidates, node);
    return candidates;
}

/* The replicas among the traitors; empty if there are none, or if the attack chooses them later. */
static struct tc_nodeset list_traitors(const struct tc_topology *map, const struct tc_intent *intent)
{
    const struct tc_nodeset candidates = list_candidates(map, intent);
    struct tc_nodeset traitors = {0};
    if (intent->follows_leader && tc_nodeset_count(&candidates) > 1)
        return traitors;
    for (uint16_t node = 0; node < map->replica_count; node++)
        if (tc_nodeset_has(&intent->traitors, node))
            tc_nodeset_add(&traitors, node);
    return intent->follows_leader && !tc_nodeset_empty(&traitors) && !tc_nodeset_empty(&candidates) ? candidates
                                                                                                    : traitors;
}

/* The replicas that the attack may sign for. */
static struct tc_nodeset list_signers(const struct tc_topology *map, const struct tc_intent *intent)
{
    const struct tc_nodeset traitors = list_traitors(map, intent);
    return tc_nodeset_empty(&traitors) ? list_candidates(map, intent) : traitors;
}

static struct tc_nodeset keep_expendable(const struct tc_intent *intent, const struct tc_nodeset *replicas)
{
    const struct tc_nodeset spared = tc_nodeset_without(replicas, &intent->ledger->expendable);
    return tc_nodeset_without(replicas, &spared);
}

static bool is_punishable(const struct tc_intent *intent)
{
    return (intent->signed_kinds & intent->ledger->punished_kinds) != 0;
}

/* ---- refusals ---- */

static bool takes_link(const struct tc_topology *map)
{
    for (uint32_t i = 0; i < map->link_count; i++)
        if (tc_order_is_taken(map, &map->links[i]))
            return true;
    return false;
}

/* Without a validator set, links may be too short-lived for the map. */
static int check_links(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err)
{
    if (map->has_validator_set && !takes_link(map))
        return tc_error_set(err, TC_EUNREACHABLE,
                            UNTOUCHED "no replica in reach has a peer that is in the cluster file. Add the peers that "
                                      "you may attack: 'turncoat discover' writes their entries as comments");
    for (uint32_t i = 0; i < map->link_count; i++) {
        const char *one = get_name(map, map->links[i].ends[0]), *other = get_name(map, map->links[i].ends[1]);
        const enum tc_order_obstacle obstacle = tc_order_find_obstacle(map, intent->protocol->gossips, i);
        if (obstacle == TC_ORDER_SAFE)
            continue;
        return tc_error_set(err, TC_EUNREACHABLE,
                            UNTOUCHED "it would have to close the link between %s and %s. %s. Add one of the two to "
                                      "the other's persistent peers, and restart that node",
                            one, other,
                            obstacle == TC_ORDER_NO_RETURN
                                ? "Neither would dial it again"
                                : "The chain would stand still until an exchange of peers brings it back");
    }
    return 0;
}

static int check_count(const struct tc_intent *intent, struct tc_error *err)
{
    const uint32_t count = tc_nodeset_count_replicas(&intent->traitors);
    if (count <= intent->ledger->traitors_max)
        return 0;
    return tc_error_set(err, TC_EPOINTLESS,
                        UNTOUCHED "the attack would prove nothing. It has %u traitor%s, and the cluster tolerates %u. "
                                  "Add validators, or raise `traitors` in the scenario if that is meant",
                        count, count == 1 ? "" : "s", intent->ledger->traitors_max);
}

static int check_power(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err)
{
    char text[TC_ERROR_TEXT_MAX];
    struct tc_text t = tc_text_begin(text, sizeof text);
    const struct tc_nodeset traitors = list_traitors(map, intent), candidates = list_candidates(map, intent);
    const uint64_t power = sum_powers(map, &traitors);
    if (!map->has_validator_set || tc_nodeset_empty(&traitors) || (power > 0 && is_bearable(map, intent, power)))
        return 0;
    tc_text_add(&t, UNTOUCHED "the attack would prove nothing. Traitors need some power, but less than a third, and ");
    add_names(map, &traitors, " and ", &t);
    tc_text_add(&t, " %s %u %%. ", tc_nodeset_count(&traitors) == 1 ? "has" : "have", measure_share(map, power));
    if (sum_absent(map) > 0)
        tc_text_add(&t, "Validators with %u %% sign no blocks, and count as faulty too. ",
                    measure_share(map, sum_absent(map)));
    if (tc_nodeset_empty(&candidates) && sum_absent(map) > 0) {
        tc_text_add(&t, "Start them again");
    } else if (tc_nodeset_empty(&candidates)) {
        tc_text_add(&t, "No validator in reach has such a share, so give turncoat the location of one");
    } else {
        tc_text_add(&t, "Make ");
        add_names(map, &candidates, " or ", &t);
        tc_text_add(&t, " the traitor");
    }
    return tc_error_set(err, TC_EPOINTLESS, "%s", text);
}

/* What the protocol's description lacks for the claim; NULL: nothing. */
static const char *find_lack(const struct tc_intent *intent, enum tc_topology_claim claim)
{
    const struct tc_protocol *protocol = intent->protocol;
    if (claim == TC_TOPOLOGY_RULES)
        return protocol->justifier ? NULL : "the protocol has no `rules`";
    if (claim == TC_TOPOLOGY_EVIDENCE)
        return protocol->is_undecoded ? "no protocol file describes the messages" : NULL;
    if (intent->has_decisions || !protocol->is_undecoded)
        return NULL;
    return "neither messages nor decisions can be read: let 'turncoat init' write a protocol file";
}

static bool can_judge(const struct tc_topology *map, const struct tc_intent *intent, enum tc_topology_claim claim,
                      char why[static TC_TOPOLOGY_WHY_SIZE])
{
    const char *lack = find_lack(intent, claim);
    if (lack)
        (void)snprintf(why, TC_TOPOLOGY_WHY_SIZE, "%s", lack);
    return !lack && tc_topology_can_judge(map, claim, intent->has_decisions, why);
}

/* True if the replica has a peer that may relay consensus messages, and that the cluster file lacks. */
static bool has_unlisted_peer(const struct tc_topology *map, uint16_t replica)
{
    for (uint16_t peer = map->replica_count; peer < map->node_count; peer++)
        if (map->nodes[peer].id[0] && map->nodes[peer].role != TC_TOPOLOGY_SEED &&
            tc_topology_find_link(map, replica, peer))
            return true;
    return false;
}

/* Messages between two such replicas may bypass turncoat, which makes a run inconclusive (diagnose/bypass.c). */
static int check_bypasses(const struct tc_topology *map, struct tc_error *err)
{
    uint16_t first = TC_TOPOLOGY_NONE;
    for (uint16_t node = 0; node < map->replica_count; node++) {
        if (!map->nodes[node].is_in_reach || !has_unlisted_peer(map, node))
            continue;
        if (first != TC_TOPOLOGY_NONE)
            return tc_error_set(err, TC_EPOINTLESS,
                                UNTOUCHED "the attack could get no verdict. %s and %s have peers that are not in the "
                                          "cluster file, and that may carry messages past turncoat. Let 'turncoat "
                                          "discover' write the file again. If those peers are strangers, give it only "
                                          "your validator's location",
                                get_name(map, first), get_name(map, node));
        first = node;
    }
    return 0;
}

static int check_claims(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err)
{
    char why[TC_TOPOLOGY_WHY_SIZE];
    for (enum tc_topology_claim claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++)
        if (intent->claims & 1u << claim && !can_judge(map, intent, claim, why))
            return tc_error_set(err, TC_EPOINTLESS,
                                UNTOUCHED "the attack could get no verdict. It cannot judge %s here, since %s",
                                tc_topology_claim_name(claim), why);
    if (!intent->is_idle)
        return 0;
    return tc_error_set(err, TC_EPOINTLESS,
                        UNTOUCHED "the attack could get no verdict. The chain makes blocks only for transactions, and "
                                  "made none while turncoat waited. Keep a client sending transactions");
}

/* An attack that chooses its traitor later needs one expendable candidate. The ledger spares the others. */
static int check_consent(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err)
{
    const struct tc_nodeset traitors = list_traitors(map, intent), signers = list_signers(map, intent);
    const struct tc_nodeset allowed = keep_expendable(intent, &signers);
    struct tc_nodeset asked = tc_nodeset_without(&traitors, &allowed);
    if (!is_punishable(intent))
        return 0;
    for (uint16_t node = 0; node < map->replica_count && tc_nodeset_empty(&allowed); node++)
        if (tc_nodeset_empty(&asked) && tc_nodeset_has(&signers, node))
            tc_nodeset_add(&asked, node);
    return tc_nodeset_empty(&asked) ? 0 : tc_ledger_ask_consent(intent->ledger, &asked, err);
}

int tc_forecast_check(const struct tc_topology *map, const struct tc_intent *intent, struct tc_error *err)
{
    assert(intent->ledger->cluster_path && map->replica_count <= TC_REPLICAS_MAX);
    int rc = check_links(map, intent, err);
    if (rc == 0)
        rc = check_power(map, intent, err);
    if (rc == 0)
        rc = check_count(intent, err);
    if (rc == 0)
        rc = check_claims(map, intent, err);
    if (rc == 0 && intent->claims)
        rc = check_bypasses(map, err);
    return rc == 0 ? check_consent(map, intent, err) : rc; /* last, so that no consent is given in vain */
}

/* ---- the plan in words ---- */

static void describe_nodes(const struct tc_topology *map, struct tc_text *text)
{
    static const struct {
        enum tc_topology_role role;
        const char *one, *many;
    } roles[] = {{TC_TOPOLOGY_VALIDATOR, "validator", "validators"},
                 {TC_TOPOLOGY_SENTRY, "sentry", "sentries"},
                 {TC_TOPOLOGY_SEED, "seed", "seeds"},
                 {TC_TOPOLOGY_FOLLOWER, "follower", "followers"},
                 {TC_TOPOLOGY_PEER, "peer of unknown role", "peers of unknown role"}};
    const char *separator = "";
    for (size_t i = 0; i < sizeof roles / sizeof *roles; i++) {
        const unsigned count = tc_topology_count_role(map, roles[i].role);
        if (count == 0)
            continue;
        tc_text_add(text, "%s%u %s", separator, count, count == 1 ? roles[i].one : roles[i].many);
        separator = ", ";
    }
    tc_text_add(text, ".");
    if (sum_absent(map) > 0)
        tc_text_add(text, " Validators with %u %% of the power sign no blocks.", measure_share(map, sum_absent(map)));
}

static void describe_traitors(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text)
{
    const struct tc_nodeset traitors = list_traitors(map, intent);
    const bool is_one = tc_nodeset_count(&traitors) == 1;
    if (tc_nodeset_empty(&traitors)) {
        if (!tc_nodeset_empty(&intent->traitors) || intent->signed_kinds)
            tc_text_add(text, " The attack chooses its traitor when it begins.");
        return;
    }
    tc_text_add(text, " The traitor%s ", is_one ? "" : "s");
    add_names(map, &traitors, " and ", text);
    tc_text_add(text, " %s %u %% of the power.", is_one ? "has" : "have",
                measure_share(map, sum_powers(map, &traitors)));
}

/* The end that dials the link again first. */
static size_t find_dialler(const struct tc_topology_link *link)
{
    return link->redial[1] > link->redial[0] && link->redial[1] > TC_REDIAL_NEVER;
}

static void describe_links(const struct tc_topology *map, struct tc_text *text)
{
    uint32_t count = 0, later = 0, unknown = 0;
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++) {
        /* A seed's own connections come and go, and nothing waits for them. */
        if (!tc_order_is_taken(map, link) || map->nodes[link->ends[0]].role == TC_TOPOLOGY_SEED)
            continue;
        count++;
        later += link->redial[find_dialler(link)] == TC_REDIAL_LATER;
        unknown += link->redial[find_dialler(link)] < TC_REDIAL_LATER;
    }
    if (count == 0) {
        tc_text_add(text, "\nNo link between two replicas is open. turncoat takes over those that they dial.");
        return;
    }
    tc_text_add(text, "\nturncoat takes over %u %s.", count, count == 1 ? "link" : "links, one at a time");
    if (unknown == 0)
        tc_text_add(text, " %s is dialled again", count == 1 ? "It" : "Each");
    else if (unknown == count)
        tc_text_add(text, " The replicas must dial again by themselves");
    else
        tc_text_add(text, " For %u of them, it is not known who dials again", unknown);
    if (later > 0)
        tc_text_add(text, ", %u only at an exchange of peers, within %s", later,
                    tc_say_duration(map->exchange_ns).text);
    tc_text_add(text, ".");
}

static void describe_back_off(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text)
{
    for (const struct tc_topology_link *link = map->links; link < map->links + map->link_count; link++) {
        const uint64_t pause_ns = tc_order_find_back_off_ns(map, link, intent->length_ns);
        if (pause_ns == 0)
            continue;
        tc_text_add(text, " After so long a run, %s may dial again only after %s, and has fewer peers until then.",
                    get_name(map, link->ends[find_dialler(link)]), tc_say_duration(pause_ns).text);
        return;
    }
}

static void describe_claims(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text)
{
    char why[TC_TOPOLOGY_CLAIM_COUNT][TC_TOPOLOGY_WHY_SIZE];
    bool is_judged[TC_TOPOLOGY_CLAIM_COUNT];
    uint32_t count = 0, index = 0;
    for (enum tc_topology_claim claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++) {
        is_judged[claim] = can_judge(map, intent, claim, why[claim]);
        count += is_judged[claim];
    }
    for (enum tc_topology_claim claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++) {
        if (!is_judged[claim])
            continue;
        tc_text_add(text, "%s%s%s", index == 0 ? "\nIt can judge " : choose_separator(index, count, " and "),
                    tc_topology_claim_name(claim), index + 1 == count ? "." : "");
        index++;
    }
    for (enum tc_topology_claim claim = 0; claim < TC_TOPOLOGY_CLAIM_COUNT; claim++)
        if (!is_judged[claim])
            tc_text_add(text, "\nIt cannot judge %s, since %s.", tc_topology_claim_name(claim), why[claim]);
}

static void describe_harm(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text)
{
    const struct tc_nodeset traitors = list_traitors(map, intent), signers = list_signers(map, intent);
    const struct tc_nodeset punished = keep_expendable(intent, &signers);
    const bool is_certain = is_punishable(intent) && !tc_nodeset_empty(&traitors);
    if (intent->kills)
        tc_text_add(text, "\nThe attack may end replicas. turncoat starts them again.");
    if (!tc_nodeset_empty(&punished) && (is_punishable(intent) || intent->may_sign)) {
        tc_text_add(text, "\nThis cannot be undone: ");
        add_names(map, &punished, is_certain ? " and " : " or ", text);
        tc_text_add(text, " %s be punished, which %s allows.", is_certain ? "will" : "may",
                    intent->ledger->cluster_path);
    } else if (intent->signed_kinds && !intent->ledger->punished_kinds) {
        tc_text_add(text, "\nThis cannot be undone: replicas may store the traitor's signed lies, and a fork stays. "
                          "The protocol does not say that it `punishes` them.");
    } else if (intent->has_attack) {
        tc_text_add(text, "\nturncoat signs nothing that is punished. If the attack finds a fork, that fork stays.");
    }
}

void tc_forecast_describe(const struct tc_topology *map, const struct tc_intent *intent, struct tc_text *text)
{
    describe_nodes(map, text);
    describe_traitors(map, intent, text);
    describe_links(map, text);
    describe_back_off(map, intent, text);
    describe_claims(map, intent, text);
    describe_harm(map, intent, text);
}

void tc_forecast_describe_link(const struct tc_topology *map, const struct tc_topology_link *link, struct tc_text *text)
{
    const size_t end = find_dialler(link);
    tc_text_add(text, "%s – %s: ", get_name(map, link->ends[0]), get_name(map, link->ends[1]));
    if (link->redial[end] < TC_REDIAL_LATER)
        tc_text_add(text, "it is not known who dials it again");
    else
        tc_text_add(text, "%s dials it again %s", get_name(map, link->ends[end]),
                    link->redial[end] == TC_REDIAL_AT_ONCE ? "at once" : "at its next exchange of peers");
}
