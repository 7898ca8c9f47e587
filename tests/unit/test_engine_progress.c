/* The views and decisions that a script gets where the replicas' logs leave them out.
 *
 * After kind, signer, view and sequence number ('-': none), a frame has a letter for its value, and then these marks:
 * p (a vote of the first phase), q (a certificate), r (a reply), s (a new-round-step), e (of epoch 1), x (it is
 * dropped). */
#include "engine_fixture.h"

static const struct tc_message_row rows[] = {{.name = "prepare", .kind = TC_KIND_VOTE, .phase = TC_PHASE_PREPARE},
                                             {.name = "commit", .kind = TC_KIND_VOTE, .phase = TC_PHASE_COMMIT},
                                             {.name = "new-round-step"}};

static bool has_mark(struct tc_slice frame, char mark)
{
    return frame.len > 7 && memchr(frame.data + 7, mark, frame.len - 7);
}

static int decode_marks(const struct tc_protocol *self, struct tc_slice frame, struct tc_arena *arena,
                        struct tc_message *m)
{
    assert_int_equal(fake_decode(self, frame, arena, m), 0);
    struct tc_statement *s = m->statements;
    s->has_sequence = frame.data[5] != '-';
    s->has_epoch = true;
    s->epoch = has_mark(frame, 'e');
    s->type = has_mark(frame, 's') ? 2 : 0;
    if (frame.len > 6)
        s->value = (struct tc_value){TC_VALUE_BYTES, {frame.data[6]}};
    if (s->kind == TC_KIND_VOTE)
        s->phase = has_mark(frame, 'p') ? TC_PHASE_PREPARE : TC_PHASE_COMMIT;
    if (has_mark(frame, 'q'))
        s->kind = TC_KIND_CERTIFICATE;
    if (has_mark(frame, 'r'))
        s->kind = TC_KIND_REPLY;
    return 0;
}

static uint32_t get_quorum(const struct tc_protocol *self, const struct tc_cluster *cluster)
{
    return 3;
}

static int trace_event(struct fixture *f, const struct tc_call *call, struct tc_plan *plan, struct tc_error *err)
{
    const struct tc_observation *o = call->observation;
    if (call->kind == TC_CALL_MESSAGE && has_mark(call->message->frame, 'x'))
        plan->verdict.verb = TC_DROP;
    if (call->kind == TC_CALL_VIEW && call->has_view_sequence)
        say(f, "%u enters %d of %d;", o->node, (int)o->view.view, (int)call->view_sequence);
    else if (call->kind == TC_CALL_VIEW)
        say(f, "%u enters %d;", o->node, (int)o->view.view);
    if (call->kind == TC_CALL_DECIDE)
        say(f, "%c in %c;", o->executed.value.state ? o->executed.value.bytes[0] : '?',
            call->is_view_unknown ? '?' : '0' + (int)o->executed.view);
    return 0;
}

static int set_up(void **state)
{
    static struct fixture f;
    fixture_init(&f);
    f.protocol.hides_views = f.protocol.may_restart_views = true;
    f.protocol.rows = rows;
    f.protocol.row_count = sizeof rows / sizeof *rows;
    f.protocol.decode = decode_marks;
    f.protocol.quorum = get_quorum;
    f.answer = trace_event;
    f.quiet = true;
    *state = &f;
    return 0;
}

static int tear_down(void **state)
{
    fixture_end(*state);
    return 0;
}

/* Replica 1 sends the frames to replica 2. */
static void check_frames(struct fixture *f, const char *frames, const char *events)
{
    if (!f->e)
        attack_on_link(f, 0, 1, 2);
    clear_trace(f);
    receive(f, 0, frames);
    assert_string_equal(f->trace, events);
}

static void check_report(struct fixture *f, struct tc_observation o, const char *events)
{
    clear_trace(f);
    step(f, (struct tc_event){.kind = TC_EV_OBSERVED, .observation = &o});
    assert_string_equal(f->trace, events);
}

/* The log names no view, and no value if that is 0. */
static void check_decision(struct fixture *f, uint16_t node, uint64_t sequence, uint8_t value, const char *events)
{
    struct tc_observation o = {.kind = TC_OBS_EXECUTED, .node = node, .executed.sequence = sequence};
    o.executed.value = (struct tc_value){value ? TC_VALUE_BYTES : TC_VALUE_ABSENT, {value}};
    check_report(f, o, events);
}

static void only_own_work_shows_a_view(void **state)
{
    check_frames(*state, "V101|C111|V351", "");
    check_frames(*state, "V111ax|V112|V103", "1 enters 1;");
    check_frames(*state, "V104ae|V125", "1 enters 0;");
}

static void rounds_have_a_height(void **state)
{
    struct fixture *f = *state;
    f->protocol.views_restart = true;
    check_frames(f, "V101|C111|V111", "1 enters 0 of 1;1 enters 1 of 1;");
    check_frames(f, "V102|V121|V102", "1 enters 0 of 2;");
}

static void a_proposal_shows_that_views_restart(void **state)
{
    check_frames(*state, "V111|P102", "1 enters 1;1 enters 0 of 2;");
}

static void a_timeout_in_a_chain_shows_the_view_before(void **state)
{
    struct fixture *f = *state;
    f->protocol.implies_ancestors = true;
    check_frames(f, "C10-|C13-", "1 enters 2;");
}

static void announced_rounds_replace_votes(void **state)
{
    struct fixture *f = *state;
    f->protocol.hides_views = false;
    f->protocol.tracks_peers = f->protocol.views_restart = true;
    check_frames(f, "V151|Q021as", "1 enters 2 of 1;");
}

static void reported_views_are_not_repeated(void **state)
{
    struct fixture *f = *state;
    f->protocol.views_restart = true;
    check_frames(f, "P004a", "");
    check_decision(f, 1, 4, 'a', "a in 0;");
    check_report(f, (struct tc_observation){.kind = TC_OBS_VIEW, .node = 1, .view = {.view = 1, .active = true}},
                 "1 enters 1 of 5;");
    check_frames(f, "P115", "");
}

static void each_replica_decides_in_the_view_of_its_quorum(void **state)
{
    check_frames(*state, "V011a|V211a|V311a|V021ax|V221ax|V321ax|V031ap|V231ap|V331ap|V041a", "");
    check_decision(*state, 2, 1, 'a', "a in 1;");
    check_decision(*state, 1, 1, 'a', "a in 2;");
    check_decision(*state, 0, 1, 'a', "a in 2;");
}

static void a_view_that_nothing_shows_is_unknown(void **state)
{
    check_frames(*state, "P001a|P221a|P222b|P03-c|P04-d", "");
    check_decision(*state, 2, 1, 'a', "a in ?;");
    check_decision(*state, 2, 2, 'b', "b in 2;");
    check_decision(*state, 2, 2 + 256, 'b', "b in ?;");
    check_decision(*state, 2, 4, 'c', "c in 3;");
}

static void a_quorum_tells_the_value(void **state)
{
    check_frames(*state, "P001b|V011aq|P002b|V003aq|V003bq", "");
    check_decision(*state, 2, 1, 0, "a in 1;");
    check_decision(*state, 2, 2, 0, "? in 0;");
    check_decision(*state, 2, 3, 0, "? in 0;");
}

static void another_digest_is_replaced_until_one_fits(void **state)
{
    check_frames(*state, "V011aq", "");
    check_decision(*state, 2, 1, 'z', "a in 1;");
    check_decision(*state, 1, 1, 'a', "a in 1;");
    check_decision(*state, 0, 1, 'z', "z in ?;");
}

static void the_first_reply_is_a_decision(void **state)
{
    struct fixture *f = *state;
    f->protocol.decided_by = TC_DECIDED_BY_REPLIES;
    check_frames(f, "Q121ar|Q121ar|Q122br", "a in 2;b in 2;");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(only_own_work_shows_a_view),
        TEST(rounds_have_a_height),
        TEST(a_proposal_shows_that_views_restart),
        TEST(a_timeout_in_a_chain_shows_the_view_before),
        TEST(announced_rounds_replace_votes),
        TEST(reported_views_are_not_repeated),
        TEST(each_replica_decides_in_the_view_of_its_quorum),
        TEST(a_view_that_nothing_shows_is_unknown),
        TEST(a_quorum_tells_the_value),
        TEST(another_digest_is_replaced_until_one_fits),
        TEST(the_first_reply_is_a_decision),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
