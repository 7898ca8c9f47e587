/* The plan of a run on a running cluster, and its refusals. */
#include "proxy/nodes/topology/forecast.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#define VOTES     (1u << TC_KIND_VOTE)
#define PROPOSALS (1u << TC_KIND_PROPOSE)

enum { ALPHA, BRAVO, CHARLIE, DELTA };

static const struct tc_justifier_ops rules;
static struct tc_protocol protocol;
static struct tc_topology map;
static struct tc_ledger ledger;
static struct tc_intent intent;

static void add_node(const char *name, enum tc_topology_role role, uint64_t power)
{
    struct tc_topology_node *node = &map.nodes[map.node_count++];
    *node = (struct tc_topology_node){
        .role = role, .power = power, .is_in_reach = true, .has_all_links = true, .has_rpc = true};
    (void)snprintf(node->name, sizeof node->name, "%s", name);
    map.replica_count = map.node_count;
}

static void add_link(uint16_t from, uint16_t to, enum tc_redial redial)
{
    map.links[map.link_count++] = (struct tc_topology_link){{from, to}, {redial, TC_REDIAL_NEVER}};
}

static void set_traitor(uint16_t node)
{
    intent.traitors = (struct tc_nodeset){0};
    tc_nodeset_add(&intent.traitors, node);
}

/* A full mesh of persistent peers that punishes votes, and a double vote of alpha, which is not expendable. */
static int make_mesh(void **state)
{
    memset(&map, 0, sizeof map);
    map.has_validator_set = true;
    map.exchange_ns = UINT64_C(30000000000);
    add_node("alpha", TC_TOPOLOGY_VALIDATOR, 12);
    add_node("bravo", TC_TOPOLOGY_VALIDATOR, 24);
    add_node("charlie", TC_TOPOLOGY_VALIDATOR, 30);
    add_node("delta", TC_TOPOLOGY_VALIDATOR, 34);
    for (uint16_t from = 0; from < map.node_count; from++)
        for (uint16_t to = from + 1; to < map.node_count; to++)
            add_link(from, to, TC_REDIAL_AT_ONCE);
    protocol = (struct tc_protocol){.gossips = true, .justifier = &rules};
    ledger = (struct tc_ledger){.traitors_max = 1, .punished_kinds = VOTES, .cluster_path = "staging.lua"};
    intent = (struct tc_intent){.protocol = &protocol,
                                .ledger = &ledger,
                                .has_attack = true,
                                .signed_kinds = VOTES,
                                .claims = 1u << TC_TOPOLOGY_AGREEMENT | 1u << TC_TOPOLOGY_EVIDENCE,
                                .has_decisions = true};
    set_traitor(ALPHA);
    return 0;
}

static void expect_words(const char *text, const char *words)
{
    if (!strstr(text, words))
        fail_msg("expected \"%s\" in \"%s\"", words, text);
}

static void expect_refusal(int code, const char *words)
{
    struct tc_error err = {0};
    assert_int_equal(tc_forecast_check(&map, &intent, &err), code);
    expect_words(err.text, words);
}

static const char *get_plan(void)
{
    static char plan[2048];
    struct tc_error err = {0};
    struct tc_text text = tc_text_begin(plan, sizeof plan);
    if (tc_forecast_check(&map, &intent, &err) != 0)
        fail_msg("%s", err.text);
    tc_forecast_describe(&map, &intent, &text);
    return plan;
}

static void test_the_plan_of_a_double_vote(void **state)
{
    add_node("east", TC_TOPOLOGY_SENTRY, 0);
    add_node("west", TC_TOPOLOGY_SENTRY, 0);
    add_node("seed", TC_TOPOLOGY_SEED, 0);
    add_link(ALPHA, map.node_count - 1, TC_REDIAL_NEVER); /* it is left alone */
    tc_nodeset_add(&ledger.expendable, ALPHA);
    tc_nodeset_add(&ledger.expendable, BRAVO);
    assert_string_equal(get_plan(), "4 validators, 2 sentries, 1 seed. The traitor alpha has 12 % of the power.\n"
                                    "turncoat takes over 6 links, one at a time. Each is dialled again.\n"
                                    "It can judge agreement, progress, evidence and the voting rules.\n"
                                    "This cannot be undone: alpha will be punished, which staging.lua allows.");
}

static void test_a_refusal_prints_the_line_to_write(void **state)
{
    expect_refusal(TC_EUNSUPPORTED, "into staging.lua:\n  expendable = function(id) return id == 0 end,");
    tc_nodeset_add(&ledger.expendable, CHARLIE);
    expect_refusal(TC_EUNSUPPORTED, "`expendable`:\n  expendable = function(id) return id == 0 or id == 2 end,");
    ledger.cluster_path = "net";
    expect_refusal(TC_EUNSUPPORTED, "into a cluster file, such as that of 'turncoat discover --write FILE'");
}

static void test_what_is_not_punished_needs_no_consent(void **state)
{
    intent.signed_kinds = PROPOSALS;
    expect_words(get_plan(), "turncoat signs nothing that is punished");
    intent.signed_kinds = 0;
    tc_nodeset_add(&ledger.expendable, ALPHA);
    expect_words(get_plan(), "turncoat signs nothing that is punished");
    intent.may_sign = true;
    expect_words(get_plan(), "alpha may be punished");
    intent.signed_kinds = VOTES;
    ledger = (struct tc_ledger){.traitors_max = 1, .cluster_path = "staging.lua"};
    expect_words(get_plan(), "does not say that it `punishes`");
}

static void test_a_traitor_that_is_chosen_later(void **state)
{
    intent.follows_leader = true;
    tc_nodeset_add(&ledger.expendable, DELTA); /* too heavy to be chosen */
    expect_refusal(TC_EUNSUPPORTED, "return id == 0 or id == 3 end");
    tc_nodeset_add(&ledger.expendable, BRAVO);
    tc_nodeset_add(&ledger.expendable, CHARLIE);
    expect_words(get_plan(), "The attack chooses its traitor when it begins");
    expect_words(get_plan(), "bravo or charlie may be punished");
    map.nodes[ALPHA].is_in_reach = map.nodes[CHARLIE].is_in_reach = false;
    expect_words(get_plan(), "The traitor bravo has 24 %");
}

static void test_a_validator_that_is_down_counts_as_faulty(void **state)
{
    tc_nodeset_add(&ledger.expendable, ALPHA);
    add_node("echo", TC_TOPOLOGY_VALIDATOR, 30);
    map.nodes[4].is_absent = true;
    expect_words(get_plan(), "Validators with 23 % of the power sign no blocks");
    map.nodes[4].power = 32;
    expect_refusal(TC_EPOINTLESS, "alpha has 9 %. Validators with 24 % sign no blocks, and count as faulty too. Start");
    map.nodes[4].is_absent = false;
    expect_words(get_plan(), "alpha will be punished");
}

static void test_an_unlisted_peer_of_two_replicas_is_refused(void **state)
{
    tc_nodeset_add(&ledger.expendable, ALPHA);
    add_node("late", TC_TOPOLOGY_FOLLOWER, 0);
    map.replica_count = 4;
    map.nodes[4].id[0] = 'a';
    map.nodes[4].is_in_reach = false;
    add_link(4, ALPHA, TC_REDIAL_AT_ONCE);
    expect_words(get_plan(), "alpha will be punished");
    add_link(4, DELTA, TC_REDIAL_AT_ONCE);
    expect_refusal(TC_EPOINTLESS, "alpha and delta have peers that are not in the cluster file");
}

static void test_a_long_run_announces_the_back_off(void **state)
{
    tc_nodeset_add(&ledger.expendable, ALPHA);
    intent.length_ns = UINT64_C(120000000000);
    assert_null(strstr(get_plan(), "so long a run"));
    map.nodes[DELTA].is_in_reach = false;
    expect_words(get_plan(), "After so long a run, alpha may dial again only after 40");
}

static void test_a_traitor_with_a_third_proves_nothing(void **state)
{
    tc_nodeset_add(&ledger.expendable, DELTA);
    set_traitor(DELTA);
    expect_refusal(TC_EPOINTLESS, "and delta has 34 %");
    expect_refusal(TC_EPOINTLESS, "Make alpha, bravo or charlie the traitor");
    ledger.beyond_meant = true;
    expect_words(get_plan(), "delta will be punished");
    ledger.traitors_max = 0;
    expect_refusal(TC_EPOINTLESS, "It has 1 traitor, and the cluster tolerates 0");
}

static void test_links_must_come_back(void **state)
{
    intent.signed_kinds = 0;
    map.links[0].redial[0] = TC_REDIAL_LATER;
    expect_words(get_plan(), "Each is dialled again, 1 only at an exchange of peers, within 30.0 s.");
    map.links[0].redial[0] = TC_REDIAL_UNKNOWN;
    expect_words(get_plan(), "For 1 of them, it is not known who dials again.");
    map.links[0].redial[0] = TC_REDIAL_NEVER;
    expect_refusal(TC_EUNREACHABLE, "between alpha and bravo. Neither would dial it again");
    map.link_count = 0;
    expect_refusal(TC_EUNREACHABLE, "no replica in reach has a peer");
    add_link(BRAVO, ALPHA, TC_REDIAL_AT_ONCE);
    add_link(CHARLIE, ALPHA, TC_REDIAL_AT_ONCE);
    add_link(DELTA, ALPHA, TC_REDIAL_LATER);
    expect_refusal(TC_EUNREACHABLE, "between delta and alpha. The chain would stand still");
}

static void test_only_required_claims_must_be_judged(void **state)
{
    tc_nodeset_add(&ledger.expendable, ALPHA);
    for (uint16_t node = BRAVO; node < map.node_count; node++)
        map.nodes[node].is_in_reach = map.nodes[node].has_all_links = map.nodes[node].has_rpc = false;
    map.link_count = 3;
    expect_words(get_plan(), "It can judge agreement, progress and evidence.\nIt cannot judge the voting rules, since");
    intent.claims |= 1u << TC_TOPOLOGY_RULES;
    expect_refusal(TC_EPOINTLESS, "It cannot judge the voting rules here");
    intent.claims = 1u << TC_TOPOLOGY_AGREEMENT;
    intent.has_decisions = false;
    expect_refusal(TC_EPOINTLESS, "It cannot judge agreement here");
}

static void test_no_consent_is_asked_for_an_attack_without_a_verdict(void **state)
{
    intent.is_idle = true;
    expect_refusal(TC_EPOINTLESS, "makes blocks only for transactions");
    intent.is_idle = intent.has_decisions = false;
    protocol.is_undecoded = true;
    expect_refusal(TC_EPOINTLESS, "neither messages nor decisions can be read");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(test_the_plan_of_a_double_vote, make_mesh),
        cmocka_unit_test_setup(test_a_refusal_prints_the_line_to_write, make_mesh),
        cmocka_unit_test_setup(test_what_is_not_punished_needs_no_consent, make_mesh),
        cmocka_unit_test_setup(test_a_traitor_that_is_chosen_later, make_mesh),
        cmocka_unit_test_setup(test_an_unlisted_peer_of_two_replicas_is_refused, make_mesh),
        cmocka_unit_test_setup(test_a_long_run_announces_the_back_off, make_mesh),
        cmocka_unit_test_setup(test_a_traitor_with_a_third_proves_nothing, make_mesh),
        cmocka_unit_test_setup(test_a_validator_that_is_down_counts_as_faulty, make_mesh),
        cmocka_unit_test_setup(test_links_must_come_back, make_mesh),
        cmocka_unit_test_setup(test_only_required_claims_must_be_judged, make_mesh),
        cmocka_unit_test_setup(test_no_consent_is_asked_for_an_attack_without_a_verdict, make_mesh),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
