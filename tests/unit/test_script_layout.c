/* Attacks choose their traitors and victims by the layout of the cluster, and arguments name replicas. */
#include "lua/host/api/layout.h"
#include "proxy/protocol/powers.h"
#include "script_fixture.h"

static struct tc_layout layout;

static int find_replica(const void *self, const char *name, uint16_t *node, struct tc_error *err)
{
    *node = 2;
    return strcmp(name, "charlie") == 0 ? 0 : tc_error_set(err, TC_EUSAGE, "no such replica");
}

/* Four validators of equal power, and a sentry. Replica 0 is the hub of all. */
static struct world *make_star(void)
{
    struct world *w = world_new(5);
    layout = (struct tc_layout){.find_replica = find_replica};
    tc_nodeset_add(&layout.hubs, 0);
    for (uint16_t node = 1; node < 5; node++) {
        w->cluster.powers[node - 1] = 10;
        tc_nodeset_add(&layout.peers[0], node);
        tc_nodeset_add(&layout.peers[node], 0);
    }
    w->powers = tc_powers_new(&w->cluster, NULL);
    w->layout = &layout;
    return w;
}

static struct tc_script_forecast forecast(struct world *w, const char *expression)
{
    char text[512];
    struct tc_script_forecast found;
    (void)snprintf(text, sizeof text,
                   "return attack 't' { summary = 't', punishable = true, traitors = function(c, a) return { %s } end,"
                   " args = { traitor = { -1, 'who' }, by = { 0, 'who', replica = true }, times = { 1, 'n' } } }",
                   expression);
    assert_int_equal(world_text(w, text), 0);
    assert_int_equal(tc_script_forecast(w->script, &found, &w->err), 0);
    return found;
}

static void expect_traitor(struct world *w, const char *expression, uint16_t node)
{
    const struct tc_nodeset traitors = forecast(w, expression).traitors;
    assert_int_equal(tc_nodeset_count(&traitors), 1);
    assert_true(tc_nodeset_has(&traitors, node));
}

static void the_default_traitor_is_the_most_suitable(void **state)
{
    struct world *w = make_star();
    expect_traitor(w, "c:traitor(0)", 1);
    expect_traitor(w, "c:traitor(3)", 3);
    expect_traitor(w, "c:traitor(4)", 1);
    expect_traitor(w, "0", 0);
    tc_nodeset_add(&layout.elsewhere, 1);
    expect_traitor(w, "c:traitor(0)", 2);
    expect_traitor(w, "1", 2);
    w->ledger.punished_kinds = TC_LEDGER_ANY_KIND;
    expect_traitor(w, "c:traitor(0)", 2);
    tc_nodeset_add(&w->ledger.expendable, 0);
    expect_traitor(w, "c:traitor(2)", 0);
    tc_nodeset_add(&w->ledger.expendable, 3);
    expect_traitor(w, "c:traitor(0)", 3);
    world_free(w);
}

static void a_forecast_is_uncertain_if_it_follows_the_leader(void **state)
{
    struct world *w = make_star();
    assert_true(forecast(w, "peer_of(c, c:traitor(0))").is_certain);
    assert_false(forecast(w, "c:traitor(c:leader())").is_certain);
    world_free(w);
}

static void the_default_victim_is_a_neighbour_or_in_reach(void **state)
{
    struct world *w = make_star();
    expect_traitor(w, "peer_of(c, 1)", 0);
    expect_traitor(w, "peer_of(c, 0)", 1);
    expect_traitor(w, "c:victim(0)", 1);
    expect_traitor(w, "c:victim(3)", 3);
    w->cluster.follower_count = 1;
    layout.elsewhere = (struct tc_nodeset){{1U << 1 | 1U << 2 | 1U << 3}};
    expect_traitor(w, "c:victim(3) == 0 and 4 or 0", 4);
    world_free(w);
}

static void only_arguments_for_replicas_take_names(void **state)
{
    static const char *const refused[][2] = {{"times=charlie", "expected a whole number"},
                                             {"traitor=nobody", "no such replica"},
                                             {"traitor=1", "which is elsewhere"}};
    struct world *w = make_star();
    tc_nodeset_add(&layout.elsewhere, 1);
    w->arg_count = 1;
    w->args[0] = "traitor=charlie";
    expect_traitor(w, "a.traitor", 2);
    w->args[0] = "by=charlie";
    expect_traitor(w, "a.by", 2);
    for (size_t i = 0; i < sizeof refused / sizeof *refused; i++) {
        w->args[0] = refused[i][0];
        assert_int_equal(world_load(w, w->path), TC_EUSAGE);
        assert_non_null(strstr(w->err.text, refused[i][1]));
    }
    world_free(w);
}

/* The verdict on a precommit of `signer` that replica `from` sends to replica `to`. */
static enum tc_verb ask_precommit(struct world *w, uint16_t signer, uint16_t from, uint16_t to)
{
    const struct tc_protocol *protocol = tc_protocol_find(w->protocol);
    struct tc_message m = {0};
    assert_int_equal(protocol->build(protocol, "precommit", &w->messages, &m), 0);
    m.decoded = true;
    m.statements[0].signer = signer;
    m.statements[0].has_sequence = true;
    m.from = from;
    m.to = to;
    handles(w, &m);
    return w->plan->verdict.verb;
}

static struct world *begin_in_star(const char *attack, const char *argument)
{
    struct world *w = make_star();
    w->protocol = "cometbft";
    w->args[0] = argument;
    w->arg_count = 1;
    assert_int_equal(world_attack(w, attack), 0);
    assert_int_equal(world_begin(w), 0);
    return w;
}

static void a_hub_passes_on_the_votes_of_others(void **state)
{
    struct world *w = begin_in_star("silent-leader", "traitor=0");
    assert_int_equal(ask_precommit(w, 2, 0, 1), TC_FORWARD);
    assert_int_equal(ask_precommit(w, 0, 0, 1), TC_DROP);
    world_free(w);
    w = begin_in_star("silent-leader", "traitor=1");
    assert_int_equal(ask_precommit(w, 2, 1, 0), TC_DROP);
    world_free(w);
    w = begin_in_star("double-vote", "traitor=0");
    assert_int_equal(ask_precommit(w, 2, 0, 1), TC_FORWARD);
    world_free(w);
    w = begin_in_star("double-vote", "traitor=1");
    assert_int_equal(ask_precommit(w, 2, 1, 0), TC_DROP);
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_default_traitor_is_the_most_suitable),
        cmocka_unit_test(a_forecast_is_uncertain_if_it_follows_the_leader),
        cmocka_unit_test(the_default_victim_is_a_neighbour_or_in_reach),
        cmocka_unit_test(only_arguments_for_replicas_take_names),
        cmocka_unit_test(a_hub_passes_on_the_votes_of_others),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
