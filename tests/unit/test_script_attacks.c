/* Each attack of the library, with messages like those of real replicas, does what its summary states. */
#include "lua/host/config/protocol_file.h"
#include "reference/pbft/protocol.h"
#include "script_fixture.h"

/* Loads an attack with arguments and begins it. */
static struct world *begin_attack(uint32_t n, const char *attack, const char *argument, const char *second)
{
    struct world *w = world_new(n);
    w->args[0] = argument;
    w->args[1] = second;
    w->arg_count = argument ? (second ? 2 : 1) : 0;
    assert_int_equal(world_attack(w, attack), 0);
    int rc = world_begin(w);
    if (rc)
        print_error("%s\n", w->err.text);
    assert_int_equal(rc, 0);
    return w;
}

static enum tc_verb ask_verdict(struct world *w, const struct tc_message *m)
{
    int rc = world_message(w, m);
    if (rc)
        print_error("%s\n", w->err.text);
    assert_int_equal(rc, 0);
    return w->plan->verdict.verb;
}

static enum tc_verb ask_slot_verdict(struct world *w, const char *type, uint16_t signer, uint16_t to, uint64_t view,
                                     uint64_t sequence, uint8_t mark)
{
    struct tc_message *m = make_slot(w, type, signer, to, view, sequence, mark);
    m->touched = false; /* steps ignore what turncoat has signed for a correct replica */
    return ask_verdict(w, m);
}

static struct tc_message *decode_replacement(struct world *w, uint32_t frame)
{
    assert_int_equal(w->plan->verdict.verb, TC_REPLACE);
    assert_true(w->plan->verdict.frame_count > frame);
    return decode_frame(w, w->plan->verdict.frames[frame]);
}

static bool is_valid(struct world *w, const struct tc_message *m)
{
    struct tc_protocol_env env = world_env(w);
    return tc_pbft.verify(&tc_pbft, &env, &m->statements[0]) == 0;
}

static void observe_view(struct world *w, uint16_t node, uint64_t view)
{
    struct tc_observation o = {.kind = TC_OBS_VIEW, .node = node, .view = {.view = view, .active = true}};
    w->view = view;
    if (tc_script_handler(w->script)->calls >> TC_CALL_VIEW & 1u)
        assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_VIEW, .observation = &o}), 0);
}

static void run_timer(struct world *w, uint64_t token)
{
    int rc = world_call(w, (struct tc_call){.kind = TC_CALL_TIMER, .token = token});
    if (rc)
        print_error("%s\n", w->err.text);
    assert_int_equal(rc, 0);
}

static void silent_leader(void **state)
{
    struct world *w = begin_attack(4, "silent-leader", NULL, NULL);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 1, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 0, 2, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 1, 0, 0, 1, 1), TC_FORWARD);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 0, 0, 2, NULL, NULL)), TC_DROP);
    assert_int_equal(ask_verdict(w, make(w, "reply", 0, 0, 128, NULL, NULL)), TC_DROP);
    observe_view(w, 1, 1);
    assert_int_equal(ask_slot_verdict(w, "prepare", 0, 1, 1, 2, 1), TC_DROP); /* permanently */
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 1, 2, 1, 2, 1), TC_FORWARD);
    world_free(w);
}

static void equivocate_half(void **state)
{
    struct world *w = begin_attack(4, "equivocate-half", "share=1/3", "omit_requests=true");
    int split = 0;
    for (uint16_t to = 1; to < 4; to++) {
        if (ask_slot_verdict(w, "pre-prepare", 0, to, 0, 1, 1) == TC_FORWARD) {
            assert_int_equal(ask_slot_verdict(w, "commit", 0, to, 0, 1, 1), TC_FORWARD);
            continue;
        }
        split++;
        struct tc_message *second = decode_replacement(w, 0);
        assert_true(is_valid(w, second));
        assert_memory_not_equal(second->statements[0].value.bytes, "\1\1\1\1", 4);
        assert_int_equal(ask_slot_verdict(w, "commit", 0, to, 0, 1, 1), TC_REPLACE);
        struct tc_message *vote = decode_replacement(w, 0);
        assert_true(is_valid(w, vote));
        assert_memory_equal(vote->statements[0].value.bytes, second->statements[0].value.bytes, TC_VALUE_SIZE);
    }
    assert_int_equal(split, 1);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1), TC_FORWARD);
    assert_true(tc_nodeset_has(&w->ledger.signed_for, 0));
    assert_int_equal(tc_nodeset_count(&w->ledger.signed_for), 1);
    world_free(w);
}

/* The cluster's view timer is 0.5 s, so a delay of that length or more leads to a view change. */
static void slow_leader(void **state)
{
    struct world *w = begin_attack(4, "slow-leader", NULL, NULL);
    uint64_t delay_ns = 0, view = 0;
    char told[256] = "";
    for (int round = 0; round < 40; round++) {
        uint64_t token = w->plan->timers[0].token;
        assert_int_equal(w->plan->timer_count, 1);
        w->now_ns = w->plan->timers[0].due_ns;
        assert_int_equal(ask_slot_verdict(w, "pre-prepare", (uint16_t)(view % 4), 1 + (view % 4 == 1), view, 1, 1),
                         TC_DELAY);
        delay_ns = w->plan->verdict.delay_ns;
        assert_int_equal(ask_slot_verdict(w, "pre-prepare", (uint16_t)((view + 1) % 4), 3, view, 1, 1), TC_FORWARD);
        if (delay_ns >= 500000000) {
            observe_view(w, 1, ++view);
        } else {
            struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = 1};
            assert_int_equal(world_call(w, (struct tc_call){.kind = TC_CALL_DECIDE, .observation = &o, .first = true}),
                             0);
        }
        run_timer(w, token);
        if (w->plan->note_count)
            snprintf(told, sizeof told, "%s", w->plan->notes[0]);
    }
    assert_true(delay_ns < 500000000 && delay_ns >= 494000000);
    assert_non_null(strstr(told, "the longest delay without a view change: 0.49"));
    world_free(w);
}

static void starve_replica(void **state)
{
    struct world *w = begin_attack(4, "starve-replica", "victim=2", NULL);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 2, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 0, 2, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 1, 0, 1, 1), TC_FORWARD);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1), TC_FORWARD);
    world_free(w);
    w = begin_attack(4, "starve-replica", NULL, NULL); /* selected by the seed: one backup */
    int starved = 0;
    for (uint16_t to = 1; to < 4; to++)
        starved += ask_slot_verdict(w, "pre-prepare", 0, to, 0, 1, 1) == TC_DROP;
    assert_int_equal(starved, 1);
    world_free(w);
}

/* The leader of view 0 has 40 % of the voting power, more than any chain tolerates: another replica becomes the
 * traitor, and starves a third one. */
static void traitors_are_within_the_bound(void **state)
{
    for (uint64_t seed = 1; seed < 12; seed++) {
        struct world *w = world_new(4);
        memcpy(w->cluster.powers, (const uint64_t[]){40, 20, 20, 20}, 4 * sizeof(uint64_t));
        w->powers = tc_powers_new(&w->cluster, NULL);
        w->seed = seed;
        assert_int_equal(world_attack(w, "starve-replica"), 0);
        assert_int_equal(world_begin(w), 0);
        int starved = 0;
        for (uint16_t to = 0; to < 4; to++) {
            assert_int_equal(ask_slot_verdict(w, "prepare", 0, to, 0, 1, 1), TC_FORWARD);
            starved += to != 1 && ask_slot_verdict(w, "prepare", 1, to, 0, 1, 1) == TC_DROP;
        }
        assert_int_equal(starved, 1);
        world_free(w);
    }
}

static void conflicting_votes(void **state)
{
    struct world *w = begin_attack(4, "conflicting-votes", NULL, NULL);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1),
                     TC_FORWARD); /* there is no other value to vote for yet */
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 2, 0, 1, 1), TC_FORWARD);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1), TC_REPLACE);
    assert_int_equal(w->plan->verdict.frame_count, 2);
    struct tc_message *truth = decode_replacement(w, 0), *lie = decode_replacement(w, 1);
    assert_true(is_valid(w, truth) && is_valid(w, lie));
    assert_int_equal(lie->statements[0].signer, 1);
    assert_true(lie->statements[0].slot == truth->statements[0].slot);
    assert_memory_not_equal(truth->statements[0].value.bytes, lie->statements[0].value.bytes, TC_VALUE_SIZE);
    assert_int_equal(ask_slot_verdict(w, "prepare", 2, 3, 0, 1, 1), TC_FORWARD);
    world_free(w);
}

static void reorder_and_duplicate(void **state)
{
    struct world *w = begin_attack(4, "reorder-and-duplicate", NULL, NULL);
    int count[TC_VERB_COUNT] = {0};
    for (uint64_t i = 0; i < 400; i++)
        count[ask_slot_verdict(w, "commit", 1, 2, 0, i, 1)]++;
    assert_in_range(count[TC_FORWARD], 150, 250);
    assert_in_range(count[TC_REORDER], 60, 140);
    assert_in_range(count[TC_DUPLICATE], 60, 140);
    assert_int_equal(tc_nodeset_count(&w->plan->traitors), 0);
    world_free(w);
}

static void corrupt_bytes(void **state)
{
    struct world *w = begin_attack(4, "corrupt-bytes", NULL, NULL);
    int corrupted = 0;
    for (uint64_t i = 0; i < 400; i++) {
        const struct tc_message *m = make_slot(w, "commit", 1, 2, 0, i, 1);
        if (ask_verdict(w, m) != TC_REPLACE)
            continue;
        corrupted++;
        assert_int_equal(w->plan->verdict.frames[0].len, m->frame.len);
        assert_memory_not_equal(w->plan->verdict.frames[0].data, m->frame.data, m->frame.len);
    }
    assert_in_range(corrupted, 80, 160);
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 3, 0, 1, 1), TC_FORWARD);
    assert_int_equal(tc_nodeset_count(&w->ledger.signed_for), 0);
    world_free(w);
}

static void replay_old_view(void **state)
{
    struct world *w = begin_attack(4, "replay-old-view", NULL, NULL);
    assert_int_equal(w->plan->timer_count, 2);
    uint64_t stop = w->plan->timers[0].token, again = w->plan->timers[1].token;
    const struct tc_message *change = make(w, "view-change", 2, 2, 1, NULL, NULL);
    assert_int_equal(ask_verdict(w, change), TC_FORWARD);
    run_timer(w, again);
    assert_int_equal(w->plan->op_count, 0); /* there is no old message yet */
    again = w->plan->timers[0].token;
    run_timer(w, stop);
    assert_int_equal(w->plan->ops[0].verb, TC_PAUSE);
    assert_int_equal(w->plan->ops[0].node, 0);
    observe_view(w, 1, 1);
    assert_int_equal(w->plan->ops[0].verb, TC_RESUME);
    assert_int_equal(w->plan->timer_count, 1); /* until the second leader's view */
    run_timer(w, again);
    assert_int_equal(w->plan->op_count, 1);
    assert_int_equal(w->plan->ops[0].verb, TC_SEND);
    assert_int_equal(w->plan->ops[0].from, 2);
    assert_int_equal(w->plan->ops[0].to, 1);
    assert_int_equal(w->plan->ops[0].frame.len, change->frame.len);
    assert_memory_equal(w->plan->ops[0].frame.data, change->frame.data, change->frame.len);
    assert_int_equal(w->plan->timer_count, 1); /* and again */
    world_free(w);
}

static void partition_and_heal(void **state)
{
    struct world *w = begin_attack(4, "partition-and-heal", NULL, NULL);
    for (int round = 0; round < 3; round++) {
        assert_int_equal(w->plan->op_count, 1);
        assert_int_equal(w->plan->ops[0].verb, TC_PARTITION);
        assert_int_equal(w->plan->ops[0].block_count, 2);
        assert_int_equal(tc_nodeset_count(&w->plan->ops[0].blocks[0]), 2);
        assert_int_equal(tc_nodeset_count(&w->plan->ops[0].blocks[1]), 2);
        run_timer(w, w->plan->timers[0].token);
        assert_int_equal(w->plan->op_count, 1);
        assert_int_equal(w->plan->ops[0].verb, TC_HEAL);
        run_timer(w, w->plan->timers[0].token);
    }
    world_free(w);
}

static void only_default_times_follow_the_view_timer(void **state)
{
    const uint64_t second_ns = 1000000000;
    struct world *w = world_new(4);
    w->cluster.view_timeout_ns = 30 * second_ns;
    w->args[w->arg_count++] = "healed=1";
    assert_int_equal(world_attack(w, "partition-and-heal"), 0);
    assert_int_equal(world_begin(w), 0);
    assert_int_equal(w->plan->timers[0].due_ns - w->now_ns, 48 * second_ns);
    assert_int_equal(tc_script_prolonged_ns(w->script, false), w->now_ns + 96 * second_ns);
    run_timer(w, w->plan->timers[0].token);
    assert_int_equal(w->plan->timers[0].due_ns - w->now_ns, second_ns);
    world_free(w);
}

static void crash_restart(void **state)
{
    struct world *w = begin_attack(4, "crash-restart", NULL, NULL);
    struct tc_nodeset victims = {0};
    for (int round = 0; round < 30; round++) {
        assert_int_equal(w->plan->ops[0].verb, TC_KILL);
        uint16_t victim = w->plan->ops[0].node;
        tc_nodeset_add(&victims, victim);
        uint64_t down_ns = w->plan->timers[0].due_ns - w->now_ns;
        assert_in_range(down_ns, 100000000, 300000000);
        w->now_ns = w->plan->timers[0].due_ns;
        run_timer(w, w->plan->timers[0].token);
        assert_int_equal(w->plan->ops[0].verb, TC_RESTART);
        assert_int_equal(w->plan->ops[0].node, victim);
        w->now_ns = w->plan->timers[0].due_ns;
        run_timer(w, w->plan->timers[0].token);
    }
    assert_int_equal(tc_nodeset_count(&victims), 4);
    world_free(w);
}

static void three_generals(void **state)
{
    struct world *w = world_new(3);
    w->cluster.f = 0;
    w->cluster.quorum = 2;
    assert_int_equal(world_attack(w, "three-generals"), 0);
    assert_int_equal(world_begin(w), 0);
    int lied = 0;
    for (uint16_t to = 1; to < 3; to++)
        lied += ask_slot_verdict(w, "pre-prepare", 0, to, 0, 1, 1) == TC_REPLACE;
    assert_int_equal(lied, 1);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1), TC_FORWARD);
    w->ledger = (struct tc_ledger){.traitors_max = 1};
    w->cluster.quorum = 3;
    assert_int_equal(world_attack(w, "three-generals"), 0);
    assert_int_equal(world_begin(w), 0);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 1, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 2, 0, 1, 1), TC_DROP);
    assert_int_equal(tc_nodeset_count(&w->ledger.signed_for), 0);
    world_free(w);
}

/* Quorum 3 of 4: with the victim's own commit, one other is too few; the same holds for its own prepare and the
 * proposal. */
static void few_votes(void **state)
{
    struct world *w = begin_attack(4, "few-votes", "what=commit", "victim=3");
    assert_int_equal(ask_slot_verdict(w, "commit", 0, 3, 0, 1, 1), TC_FORWARD);
    assert_int_equal(ask_slot_verdict(w, "commit", 1, 3, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 3, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 0, 3, 0, 1, 1), TC_FORWARD); /* again, but no other replica's */
    assert_int_equal(ask_slot_verdict(w, "commit", 1, 3, 0, 2, 1), TC_FORWARD); /* another slot */
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 3, 0, 1, 1), TC_FORWARD);
    assert_int_equal(ask_slot_verdict(w, "commit", 1, 2, 0, 1, 1), TC_FORWARD);
    world_free(w);
    w = begin_attack(4, "few-votes", "what=prepare", NULL);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 3, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "prepare", 2, 3, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_slot_verdict(w, "commit", 1, 3, 0, 1, 1), TC_FORWARD);
    world_free(w);
}

static void fill_view(void *body, void *self)
{
    ((Pbft__ViewChange *)body)->view = *(uint64_t *)self;
}

static void few_view_changes(void **state)
{
    uint64_t next = 1, after = 2;
    struct world *w = begin_attack(4, "few-votes", "what=view_change", NULL);
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 1, 0, 1, 1), TC_DROP);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 2, 2, 1, fill_view, &next)), TC_FORWARD);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 3, 3, 1, fill_view, &next)), TC_DROP);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 0, 0, 1, fill_view, &next)), TC_DROP);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 3, 3, 2, fill_view, &next)), TC_FORWARD);
    assert_int_equal(ask_verdict(w, make(w, "view-change", 3, 3, 2, fill_view, &after)), TC_FORWARD);
    world_free(w);
}

/* A new view of replica 1 with `count` re-proposals of digest 7. */
static struct tc_message *make_new_view(struct world *w, uint16_t to, uint32_t count)
{
    const struct tc_protocol *protocol = tc_protocol_find("pbft");
    struct tc_protocol_env env = world_env(w);
    struct tc_message *built = tc_arena_zalloc(&w->messages, sizeof *built);
    struct tc_message *m = tc_arena_zalloc(&w->messages, sizeof *m);
    assert_int_equal(protocol->build(protocol, "new-view", &w->messages, built), 0);
    Pbft__NewView *body = built->statements[0].fields.base;
    body->view = 1;
    body->n_pre_prepares = count;
    body->pre_prepares = tc_arena_alloc(&w->messages, count * sizeof *body->pre_prepares);
    for (uint32_t i = 0; i < count; i++)
        body->pre_prepares[i] = make_slot(w, "pre-prepare", 1, to, 1, i + 1, i == 0 ? 0 : 7)->envelope.base;
    assert_int_equal(protocol->sign(protocol, &env, built, 1, &w->messages, m), 0);
    m->from = 1;
    m->to = to;
    tc_message_set_key(m);
    return m;
}

static void forge_new_view(void **state)
{
    struct world *w = begin_attack(4, "forge-new-view", "most=2", NULL);
    assert_true(tc_nodeset_has(&w->plan->traitors, 1));
    assert_int_equal(ask_slot_verdict(w, "pre-prepare", 0, 3, 0, 0, 1), TC_FORWARD); /* the slot under test */
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 3, 0, 8, 1), TC_FORWARD);      /* a checkpoint may follow soon */
    assert_int_equal(w->plan->op_count, 0);
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 3, 0, 12, 1), TC_FORWARD);
    assert_int_equal(w->plan->ops[0].verb, TC_PAUSE);
    assert_int_equal(w->plan->ops[0].node, 0);
    assert_int_equal(ask_verdict(w, make_new_view(w, 2, 4)), TC_REPLACE);
    assert_int_equal(w->plan->ops[0].verb, TC_RESUME);
    struct tc_message *forged = decode_replacement(w, 0);
    struct tc_protocol_env env = world_env(w);
    assert_int_equal(forged->statement_count, 5);
    for (uint32_t i = 0; i < 5; i++)
        assert_int_equal(tc_pbft.verify(&tc_pbft, &env, &forged->statements[i]), 0);
    assert_int_equal(forged->statements[1].value.state, TC_VALUE_NIL); /* unchanged */
    assert_int_equal(forged->statements[2].value.bytes[0], 7);
    assert_int_equal(forged->statements[3].value.state, TC_VALUE_NIL);
    assert_int_equal(forged->statements[4].value.state, TC_VALUE_NIL);
    assert_int_equal(forged->statements[4].sequence, 4);
    /* All receivers get the same forged message. */
    struct tc_slice first = tc_arena_copy(&w->messages, w->plan->verdict.frames[0]);
    assert_int_equal(ask_verdict(w, make_new_view(w, 3, 4)), TC_REPLACE);
    assert_memory_equal(w->plan->verdict.frames[0].data, first.data, first.len);
    world_free(w);
}

static void hidden_commit(void **state)
{
    struct world *w = begin_attack(4, "hidden-commit", NULL, NULL);
    assert_int_equal(ask_slot_verdict(w, "prepare", 1, 2, 0, 1, 1), TC_FORWARD);
    enum tc_verb to_two = ask_slot_verdict(w, "commit", 0, 2, 0, 1, 1);
    const uint64_t token = w->plan->timers[0].token, due_ns = w->plan->timers[0].due_ns;
    enum tc_verb to_three = ask_slot_verdict(w, "commit", 0, 3, 0, 1, 1);
    assert_true((to_two == TC_HOLD) != (to_three == TC_HOLD));
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 1, 0, 1, 1), TC_HOLD);
    w->now_ns = due_ns;
    run_timer(w, token);
    assert_int_equal(w->plan->ops[0].verb, TC_PAUSE);
    assert_int_equal(w->plan->ops[0].node, 0);
    w->view = 1;
    assert_int_equal(ask_slot_verdict(w, "prepare", 2, 1, 1, 1, 1), TC_FORWARD);
    assert_int_equal(w->plan->ops[0].verb, TC_RESUME);
    assert_int_equal(ask_slot_verdict(w, "commit", 2, 1, 0, 1, 1), TC_FORWARD);
    world_free(w);
}

/* In PBFT one view decides much: some sequence numbers are chosen, not whole views. */
static void withheld_votes(void **state)
{
    struct world *w = begin_attack(4, "withheld-votes", NULL, NULL);
    uint32_t delayed = 0;
    for (uint64_t sequence = 1; sequence <= 40; sequence++)
        delayed += ask_slot_verdict(w, "prepare", 1, 2, 0, sequence, 1) == TC_DELAY;
    assert_in_range(delayed, 8, 32);
    world_free(w);
}

/* Attacks that read fields say whose; the others fit by the kinds of their messages. */
static void attacks_name_their_protocols(void **state)
{
    struct world *w = world_new(4);
    assert_int_equal(world_attack(w, "forking"), 0);
    const struct tc_script_info *info = tc_script_info(w->script);
    assert_null(tc_protocol_lacks(tc_protocol_find("chained-hotstuff"), info));
    assert_string_equal(tc_protocol_lacks(tc_protocol_find("pbft"), info),
                        "messages of the kind propose that carry a certificate");
    assert_string_equal(tc_protocol_lacks(tc_protocol_find("tendermint"), info), "proposals with a `parent`");
    assert_int_equal(world_attack(w, "bad-handshake"), 0);
    assert_string_equal(tc_protocol_lacks(tc_protocol_find("pbft"), tc_script_info(w->script)),
                        "fields of its own protocol (cometbft)");
    assert_int_equal(world_attack(w, "equivocate-half"), 0);
    assert_null(tc_protocol_lacks(tc_protocol_find("pbft"), tc_script_info(w->script)));
    /* A kind with a question mark may be missing. */
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', kinds = { 'vote', 'new_view' },"
                                   " on_message = function(c, m) return m.kind == 'vote' and drop() end }"),
                     0);
    assert_string_equal(tc_protocol_lacks(tc_protocol_find("tendermint"), tc_script_info(w->script)),
                        "messages of the kind new_view");
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', kinds = { 'vote', 'new_view?' },"
                                   " on_message = function(c, m) return m.kind == 'vote' and drop() end }"),
                     0);
    assert_null(tc_protocol_lacks(tc_protocol_find("tendermint"), tc_script_info(w->script)));
    assert_int_equal(world_text(w, "return attack 't' { summary = 't', protocols = 'pbft' }"), TC_EUSAGE);
    assert_non_null(strstr(w->err.text, "protocols: expected a list of strings"));
    world_free(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(silent_leader),
        cmocka_unit_test(equivocate_half),
        cmocka_unit_test(slow_leader),
        cmocka_unit_test(starve_replica),
        cmocka_unit_test(traitors_are_within_the_bound),
        cmocka_unit_test(conflicting_votes),
        cmocka_unit_test(reorder_and_duplicate),
        cmocka_unit_test(corrupt_bytes),
        cmocka_unit_test(replay_old_view),
        cmocka_unit_test(partition_and_heal),
        cmocka_unit_test(only_default_times_follow_the_view_timer),
        cmocka_unit_test(crash_restart),
        cmocka_unit_test(three_generals),
        cmocka_unit_test(few_votes),
        cmocka_unit_test(few_view_changes),
        cmocka_unit_test(forge_new_view),
        cmocka_unit_test(hidden_commit),
        cmocka_unit_test(withheld_votes),
        cmocka_unit_test(attacks_name_their_protocols),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
