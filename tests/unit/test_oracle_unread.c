/* A fork of CometBFT that sends some of its messages on a channel of its own: the traffic is accounted for, and what
 * may rest on it neither holds nor accuses a replica. */
#include "tendermint_fixture.h"

#include "oracles/facts/unread.h"
#include "oracles/judge/judge.h"
#include "proxy/wire/link/mconnection.h"

#define HEIGHTS 3
#define FOREIGN 0x50 /* a channel */
#define MEMPOOL 0x30
#define A       1
#define B       2

static struct tc_judge *run;

static void pass_message(const struct tc_message *message, uint16_t to)
{
    struct tc_message m = *message;
    m.to = to;
    tc_judge_observe(run, &(struct tc_observation){.kind = TC_OBS_MESSAGE, .message = {&m, true, true}});
}

static void begin_run(struct fixture *f)
{
    run = tc_judge_new(&(struct tc_judge_config){
        .protocol = &tc_cometbft, .env = f->env, .has_executions = true, .has_messages = true, .links_complete = true});
    assert_non_null(run);
    for (uint16_t i = 0; i < N; i++) {
        struct tc_message *step = build(f, "new-round-step", i);
        step->statements[0].sequence = 1;
        pass_message(step, (i + 1) % N);
    }
}

static const struct tc_message *move_to_channel(struct fixture *f, const struct tc_message *m, uint8_t channel)
{
    struct tc_message *moved = tc_arena_zalloc(&f->arena, sizeof *moved);
    uint8_t *frame = tc_arena_alloc(&f->arena, m->frame.len);
    memcpy(frame, m->frame.data, m->frame.len);
    frame[TC_CHANNEL_FRAME_HEAD - 1] = channel;
    moved->from = m->from;
    assert_int_not_equal(
        tc_protocol_decode(&tc_cometbft, &f->env, (struct tc_slice){frame, m->frame.len}, &f->arena, moved), 0);
    return moved;
}

/* Passes the history to the judge, with the messages of one type (NULL: none) on the foreign channel. */
static void pass_history(struct fixture *f, const char *hidden)
{
    for (const struct event *e = f->events; e < f->events + f->count; e++) {
        struct tc_observation line = {.kind = TC_OBS_EXECUTED, .node = e->replica, .executed.sequence = e->height};
        line.executed.value.state = TC_VALUE_BYTES;
        memset(line.executed.value.bytes, e->block, TC_VALUE_SIZE);
        if (!e->message)
            tc_judge_observe(run, &line);
        else if (e->delivered && hidden && strcmp(e->message->type, hidden) == 0)
            pass_message(move_to_channel(f, e->message, FOREIGN), e->replica);
        else if (e->delivered)
            pass_message(e->message, e->replica);
    }
    f->count = 0;
}

static void agree_on(struct fixture *f, int64_t first, int64_t last)
{
    for (int64_t height = first; height <= last; height++)
        agree(f, height, A);
}

static const struct tc_claim *find_claim(const struct tc_verdict_summary *summary, const char *name)
{
    const struct tc_claim *claim = summary->claims;
    while (claim + 1 < summary->claims + summary->claim_count && strcmp(claim->name, name) != 0)
        claim++;
    assert_string_equal(claim->name, name);
    return claim;
}

static struct tc_verdict_summary expect_end(enum tc_status justification, enum tc_outcome safety)
{
    struct tc_verdict_summary summary;
    size_t i = 0;
    tc_judge_finish(run, 1);
    tc_judge_summary(run, 0, &summary);
    while (strcmp(tc_judge_get(run, i)->oracle->name, "justification") != 0)
        i++;
    assert_int_equal(tc_judge_get(run, i)->status, justification);
    assert_int_equal(find_claim(&summary, "safety")->outcome, safety);
    return summary;
}

static void test_hidden_steps_are_neither_fine_nor_guilty(void **state)
{
    static const char *const types[] = {"proposal", "prevote", "precommit"};
    struct fixture *f = *state;
    for (size_t i = 0; i < sizeof types / sizeof *types; i++) {
        begin_run(f);
        agree_on(f, 1, HEIGHTS);
        pass_history(f, types[i]);
        tc_judge_observe(run, &(struct tc_observation){
                                  .kind = TC_OBS_CHECK, .text = "it did not lead", .check = {"premise", TC_OPEN}});
        const struct tc_verdict_summary summary = expect_end(TC_NOT_JUDGED, TC_OPEN);
        const struct tc_unread_account *account = tc_judge_unread_account(run);
        assert_int_equal(account->kind_count, 1);
        assert_string_equal(account->kinds[0].what.channel, "0x50");
        assert_string_equal(account->kinds[0].what.type, i == 0 ? "field 3" : "field 6");
        assert_int_equal(account->sum.messages, (i == 0 ? 1 : N) * (N - 1) * HEIGHTS);
        assert_int_equal(tc_unread_count_on(account, 1, 0), i == 0 ? 1 : HEIGHTS);
        assert_non_null(strstr(find_claim(&summary, "safety")->text, "0x50"));
        assert_non_null(strstr(find_claim(&summary, "premise")->text, "0x50"));
        tc_judge_free(run);
    }
}

static void test_unread_traffic_beside_explained_steps_raises_no_doubt(void **state)
{
    struct fixture *f = *state;
    begin_run(f);
    pass_message(move_to_channel(f, make_proposal(f, 1, 1, 0, -1, B), FOREIGN), 3);
    agree_on(f, 1, HEIGHTS);
    pass_history(f, NULL);
    (void)expect_end(TC_HOLDS, TC_SHOWN);
    tc_judge_free(run);
}

/* Replica 3 prevotes for a block that was not proposed, at height 8. */
static void test_the_excuse_has_a_scope(void **state)
{
    static const struct {
        int64_t after; /* the height after which the unread message comes */
        enum tc_status status;
        uint16_t to;
        uint8_t channel;
    } rows[] = {{7, TC_NOT_JUDGED, 3, FOREIGN},
                {7, TC_VIOLATED, 3, MEMPOOL},
                {7, TC_VIOLATED, 2, FOREIGN},
                {1, TC_VIOLATED, 3, FOREIGN}};
    struct fixture *f = *state;
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        begin_run(f);
        agree_on(f, 1, rows[i].after);
        pass_history(f, NULL);
        pass_message(move_to_channel(f, make_proposal(f, 0, 8, 0, -1, B), rows[i].channel), rows[i].to);
        agree_on(f, rows[i].after + 1, 7);
        prevote(f, 1 << 3, 8, 0, B);
        pass_history(f, NULL);
        (void)expect_end(rows[i].status, rows[i].status == TC_VIOLATED ? TC_BROKEN : TC_OPEN);
        tc_judge_free(run);
    }
}

static void test_the_account_is_bounded(void **state)
{
    struct fixture *f = *state;
    const struct tc_message *m = make_proposal(f, 1, 1, 0, -1, A);
    const unsigned count = 2 * TC_UNREAD_KINDS_MAX;
    uint64_t listed = 0;
    begin_run(f);
    for (unsigned i = 0; i < count; i++)
        pass_message(move_to_channel(f, m, (uint8_t)(0x80 + i)), 0);
    const struct tc_unread_account *account = tc_judge_unread_account(run);
    assert_true(account->kind_count <= TC_UNREAD_KINDS_MAX);
    for (uint32_t i = 0; i < account->kind_count; i++)
        listed += account->kinds[i].sum.bytes;
    assert_int_equal(listed, count * m->frame.len);
    assert_int_equal(account->sum.messages, count);
    tc_judge_free(run);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(test_hidden_steps_are_neither_fine_nor_guilty),
        TEST(test_unread_traffic_beside_explained_steps_raises_no_doubt),
        TEST(test_the_excuse_has_a_scope),
        TEST(test_the_account_is_bounded),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
