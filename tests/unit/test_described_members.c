/* Quorums by phase, powers, members by epoch and clients' histories of described protocols, as the oracles use them. */
#include "described_fixture.h"
#include "oracles/judge/judge.h"
#include "proxy/protocol/editor.h"
#include "reports/record/line.h"
#include "reports/record/parse.h"
#include "tests/lib/wording.h"

#define SLOT "view = 'v', sequence = 's', value = 'x'"
#define SAYS(more)                                                                                                     \
    "says = { e = vote('echo', { " SLOT more " }), c = vote('commit', { " SLOT more " }),\n"                           \
    "  q = certificate('echo', { " SLOT more ", signers = 'by[]' }),\n"                                                \
    "  r = certificate('commit', { " SLOT more                                                                         \
    ", signers = 'by[]' }), n = new_view { view = 'v', signers = 'by[]' } }"

static const struct tc_protocol *protocol;
static struct tc_powers *powers;
static struct tc_judge *judge;
static uint64_t now_ns;

static int end_run(void **state)
{
    tc_judge_free(judge);
    tc_powers_free(powers);
    judge = NULL;
    env.powers = powers = NULL;
    return 0;
}

static void begin_run(uint32_t n)
{
    end_run(NULL);
    cluster.n = n;
    cluster.f = (n - 1) / 3;
    tc_described_reset(tc_described_of(protocol), 0);
    assert_int_equal(tc_powers_open(protocol, &cluster, NULL, &powers), 0);
    env.powers = powers;
    judge = tc_judge_new(
        &(struct tc_judge_config){.protocol = protocol, .env = env, .has_messages = true, .links_complete = true});
    assert_non_null(judge);
}

/* A run of n replicas. Their protocol is lines of JSON, with these entries. */
static void open_run(uint32_t n, const char *entries)
{
    static unsigned count;
    char text[2000];
    snprintf(text, sizeof text, "return protocol 'p%u' { schema = json { }, frame = delimited '\\n', type = 't',\n%s }",
             ++count, entries);
    protocol = describe(text, NULL);
    begin_run(n);
}

static void observe(struct tc_observation o)
{
    o.id = o.time_ns = ++now_ns;
    if (o.kind == TC_OBS_MEMBER)
        (void)tc_powers_tell(powers, &o);
    tc_judge_observe(judge, &o);
}

static void send_json(uint16_t from, const char *text)
{
    const struct tc_message m = decode_json(protocol, text, from);
    observe((struct tc_observation){.kind = TC_OBS_MESSAGE, .node = from, .text = "", .message = {&m, true, true}});
}

/* What the line says is stored and read again, as `turncoat check` does. */
static void print_line(uint16_t node, const char *line)
{
    const struct tc_driver *driver = tc_described_driver(tc_described_of(protocol)->description);
    struct tc_observation o = {.node = node}, stored;
    struct tc_error err = {0};
    for (bool has_more = driver->parse_line(protocol, slice_of(line), &arena, &o, &err) == 0; has_more;
         has_more = driver->next_of_line(protocol, &o)) {
        struct tc_buf text = {0};
        o.node = node;
        tc_record_hashed_members(&text, &o);
        tc_record_unhashed_members(&text, &o);
        json_t *parsed = json_loads(tc_buf_get(&text), 0, NULL);
        assert_true(tc_record_parse(parsed, &arena, &stored));
        observe(stored);
        json_decref(parsed);
        tc_buf_free(&text);
    }
}

static const struct tc_judgement *find_judgement(const char *name)
{
    for (size_t i = 0; i < tc_judge_count(judge); i++)
        if (strcmp(tc_judge_get(judge, i)->oracle->name, name) == 0)
            return tc_judge_get(judge, i);
    abort();
}

static const struct tc_judgement *finish(const char *name)
{
    tc_judge_finish(judge, now_ns);
    return find_judgement(name);
}

static void assert_has(const char *text, const char *part)
{
    if (!text || !strstr(text, part))
        fail_msg("expected \"%s\" in \"%s\"", part, text ? text : "");
}

/* Whether certificate-validity accuses replica 0 for sending this message in a new run. */
static bool is_flawed(const char *text)
{
    begin_run(cluster.n);
    send_json(0, text);
    return finish("certificate-validity")->status == TC_VIOLATED;
}

static bool is_quorum(uint64_t signers, uint64_t sequence)
{
    return tc_is_quorum_of(protocol, &env, &(struct tc_nodeset){{signers}}, TC_KIND_VOTE, TC_PHASE_COMMIT, sequence);
}

static enum tc_bound find_bound(uint64_t faulty, uint64_t sequence)
{
    return tc_bound_of(&env, &(struct tc_nodeset){{faulty}}, sequence);
}

static const char *warn(void)
{
    static char text[TC_QUORUM_WARNING_SIZE];
    return tc_described_quorum_warning(tc_described_of(protocol), &cluster, text);
}

/* ---- quorums ---- */

static void test_the_genesis_block_needs_no_signers(void **state)
{
    open_run(4, "says = { q = certificate('commit', { sequence = 's', value = 'x', signers = 'by[]' }) }");
    for (int is_genesis = 0; is_genesis < 2; is_genesis++) {
        begin_run(4);
        send_json(0, "{'t':'q','s':2,'x':'b','by':[0,1,2]}"); /* shows that this type has signers */
        send_json(0, is_genesis ? "{'t':'q','s':0,'x':'a','by':[]}" : "{'t':'q','s':1,'x':'a','by':[]}");
        assert_int_equal(finish("certificate-validity")->status == TC_VIOLATED, !is_genesis);
    }
    assert_true(is_flawed("{'t':'q','s':0,'x':'a','by':[0]}"));
}

#define WRAPPED_VOTE "c = vote('commit', { view = 'w.v', sequence = 'w.s', value = 'w.x', signer = 'w.n' })"
#define BARE_VOTES   "[{'v':0,'s':2,'x':'a','n':0},{'v':0,'s':2,'x':'a','n':1},{'v':0,'s':2,'x':'a','n':2}]"

static void test_votes_that_their_row_cannot_read_accuse_no_sender(void **state)
{
    open_run(4, "says = { " WRAPPED_VOTE ", q = certificate('commit', { " SLOT ", carries = { ['by[]'] = 'c' } }) }");
    assert_false(is_flawed("{'t':'q','v':0,'s':2,'x':'a','by':" BARE_VOTES "}"));
    assert_true(is_flawed("{'t':'q','v':0,'s':2,'x':'a','by':[{'w':{'v':0,'s':2,'x':'a','n':0}}]}"));
    assert_true(is_flawed("{'t':'q','v':0,'s':2,'x':'a','by':[{'w':{'v':0,'s':2,'x':'a','n':0}},{'z':1},{'z':2}]}"));
    assert_true(is_flawed("{'t':'q','v':0,'s':2,'x':'a','by':[{'w':{'v':0,'s':2,'x':'a','n':0}},{},{}]}"));
}

#define SIGNED_VOTE(n) "{'v':0,'s':2,'x':'a','n':" #n ",'g':'0123'}"

/* Once the protocol file has read the members of a certificate, what has neither signer nor signature is none. */
static void test_padding_is_no_member(void **state)
{
    static const struct {
        const char *members;
        bool is_flawed;
    } cases[] = {{SIGNED_VOTE(1) "," SIGNED_VOTE(2) "," SIGNED_VOTE(3), false},
                 {SIGNED_VOTE(1) ",{'v':0,'s':2,'x':'a'},{'v':0,'s':2,'x':'a'}", true},
                 {"{'z':1},{'z':1},{'z':1}", true}};
    open_run(4, "says = { c = vote('commit', { " SLOT ", signer = 'n',\n"
                "    sign = hmac { over = without 'g', into = 'g', as = 'hex' } }),\n"
                "  q = certificate('commit', { " SLOT ", carries = { ['by[]'] = 'c' } }) }");
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char text[256];
        (void)snprintf(text, sizeof text, "{'t':'q','v':0,'s':2,'x':'a','by':[%s]}", cases[i].members);
        begin_run(4);
        send_json(1, "{'t':'q','v':0,'s':2,'x':'a','by':[" SIGNED_VOTE(0) "," SIGNED_VOTE(1) "," SIGNED_VOTE(2) "]}");
        send_json(0, text);
        assert_int_equal(finish("certificate-validity")->status == TC_VIOLATED, cases[i].is_flawed);
    }
}

static void test_a_vote_loses_its_wrapper_in_a_certificate(void **state)
{
    open_run(4, "says = { " WRAPPED_VOTE ", q = certificate('commit', { " SLOT ",\n"
                "  carries = { ['by[]'] = vote('commit', { " SLOT ", signer = 'n' }) } }) }");
    const struct tc_message vote = decode_json(protocol, "{'t':'c','w':{'v':0,'s':2,'x':'a','n':3}}", 3);
    const struct tc_message proof = decode_json(protocol, "{'t':'q','v':0,'s':2,'x':'a','by':" BARE_VOTES "}", 0);
    struct tc_edit e = {.protocol = protocol, .env = &env, .arena = &arena};
    assert_int_equal(tc_edit_open(&e, proof.frame), 0);
    assert_int_equal(tc_edit_replace(&e, 1, &(struct tc_edit_source){&vote, 0}, 1), 0);
    assert_int_equal(tc_edit_commit(&e), 0);
    const struct tc_slice bare = slice_of("[{\"v\":0,\"s\":2,\"x\":\"a\",\"n\":3},");
    assert_non_null(memmem(e.m.frame.data, e.m.frame.len, bare.data, bare.len));
}

static void test_each_phase_has_its_quorum(void **state)
{
    open_run(
        4, "quorum = { commit = function(n) return n end, view_change = function(n, f) return f + 1 end }, " SAYS(""));
    assert_int_equal(tc_protocol_quorum(protocol, &cluster), 3);
    assert_false(is_flawed("{'t':'q','v':1,'s':1,'x':'a','by':[0,1,2]}"));
    assert_true(is_flawed("{'t':'q','v':1,'s':1,'x':'a','by':[0,1]}"));
    assert_false(is_flawed("{'t':'r','v':1,'s':1,'x':'a','by':[0,1,2,3]}"));
    assert_true(is_flawed("{'t':'r','v':1,'s':1,'x':'a','by':[0,1,2]}"));
    assert_int_equal(tc_protocol_quorum_of(protocol, &cluster, TC_KIND_NEW_VIEW, TC_PHASE_NONE), 2);
    assert_has(warn(),
               "quorum.view_change is 2 for n = 4 and f = 1: two such quorums need not share a correct replica");

    begin_run(4);
    for (uint16_t node = 0; node < 3; node++) {
        send_json(node, "{'t':'e','v':1,'s':1,'x':'a'}");
        send_json(node, "{'t':'c','v':1,'s':1,'x':'a'}");
    }
    assert_int_equal(finish("certificate-uniqueness")->result.compared, 1);
}

static void test_small_quorums_get_a_warning(void **state)
{
    open_run(4, "quorum = function(n, f) return 2 * f + 1 end");
    assert_null(warn());
    begin_run(5);
    assert_has(warn(), "quorum is 3 for n = 5 and f = 1");
    cluster.quorum = 4;
    assert_null(warn());
    cluster.quorum = 0;
    open_run(4, "quorum = { default = function(n) return n + 1 end }");
    assert_has(warn(), "quorum.default gives no number from 1 to n");
    open_run(4, "powers = { 3, 1, 1, 1 }, quorum = function(n) return n // 2 end");
    assert_has(warn(), "quorum is 3 for n = 6 and f = 1");
}

/* ---- powers and members ---- */

static void test_powers_count_in_quorums_and_the_bound(void **state)
{
    open_run(
        4, "powers = { 50, 20, 20, 10 }, leader = function(view, n, sequence, powers) return powers[4] // 5 end, " SAYS(
               ""));
    assert_true(is_quorum(0x3, 1));
    assert_false(is_quorum(0xe, 1));
    assert_int_equal(find_bound(0x1, 1), TC_BOUND_BEYOND);
    assert_int_equal(find_bound(0xc, 1), TC_BOUND_WITHIN);
    assert_int_equal(protocol->proposer(protocol, &env, 0, 1), 2);
    assert_false(is_flawed("{'t':'r','v':1,'s':1,'x':'a','by':[0,1]}"));
    assert_true(is_flawed("{'t':'r','v':1,'s':1,'x':'a','by':[1,2,3]}"));
    assert_wording(find_judgement("certificate-validity")->findings[0].text);

    cluster.powers[3] = 9;
    cluster.powers[0] = 1;
    begin_run(4);
    assert_true(is_quorum(0x8, 1));
    open_run(4, SAYS(""));
    assert_true(is_quorum(0x8, 1));
    memset(cluster.powers, 0, sizeof cluster.powers);
}

static void test_members_by_the_epoch_of_a_message(void **state)
{
    open_run(6, "members = { [0] = { 0, 1, 2, 3 }, [2] = { 0, 3, 4, 5 } }, " SAYS(", epoch = 'e'"));
    assert_false(is_flawed("{'t':'r','e':1,'v':1,'s':1,'x':'a','by':[0,1,2]}"));
    assert_true(is_flawed("{'t':'r','e':2,'v':1,'s':1,'x':'a','by':[0,1,2]}"));
    assert_false(is_flawed("{'t':'r','e':7,'v':1,'s':1,'x':'a','by':[0,4,5]}"));

    begin_run(6);
    send_json(0, "{'t':'c','e':1,'v':0,'s':9,'x':'a'}");
    send_json(1, "{'t':'c','e':1,'v':0,'s':9,'x':'a'}");
    send_json(1, "{'t':'c','e':1,'v':0,'s':3,'x':'c'}");
    assert_int_equal(find_bound(0x6, 8), TC_BOUND_UNKNOWN);
    send_json(0, "{'t':'c','e':1,'v':0,'s':3,'x':'c'}");
    assert_int_equal(find_bound(0x6, 8), TC_BOUND_BEYOND);
    send_json(1, "{'t':'c','e':2,'v':0,'s':9,'x':'b'}"); /* one replica may lie */
    assert_int_equal(find_bound(0x6, 9), TC_BOUND_BEYOND);
    send_json(0, "{'t':'c','e':2,'v':0,'s':9,'x':'b'}");
    assert_int_equal(find_bound(0x6, 8), TC_BOUND_BEYOND);
    assert_int_equal(find_bound(0x6, 9), TC_BOUND_WITHIN);
    assert_int_equal(finish("equivocation")->finding_total, 0);
}

static void test_both_memberships_bound_the_faults_while_the_epoch_changes(void **state)
{
    open_run(6, "members = { [0] = { 0, 1, 2, 3 }, [1] = { 0, 3, 4, 5 } }, epochs = 5,\n"
                "says = { p = propose { epoch = 'e', view = 'v', value = 'x' },\n"
                "  t = view_change { epoch = 'e', view = 'v' }, s = sync { epoch = 'e' } }");
    send_json(0, "{'t':'p','e':0,'v':7,'x':'a'}");
    send_json(3, "{'t':'s','e':1}");
    assert_int_equal(find_bound(0x30, TC_SEQUENCE_LATEST), TC_BOUND_WITHIN);
    send_json(3, "{'t':'t','e':1,'v':2}");
    assert_int_equal(find_bound(0x30, TC_SEQUENCE_LATEST), TC_BOUND_BEYOND);
    assert_int_equal(find_bound(0x06, TC_SEQUENCE_LATEST), TC_BOUND_BEYOND);
    assert_int_equal(find_bound(0x12, TC_SEQUENCE_LATEST), TC_BOUND_WITHIN);
    send_json(3, "{'t':'p','e':1,'v':2,'x':'b'}");
    assert_int_equal(find_bound(0x06, TC_SEQUENCE_LATEST), TC_BOUND_WITHIN);
}

static void test_decisions_place_epochs_without_sequence_numbers(void **state)
{
    open_run(6, "members = { [0] = { 0, 1, 2, 3 }, [2] = { 0, 3, 4, 5 } },\n"
                "says = { p = propose { epoch = 'e', view = 'v', value = 'x' } },\n"
                "decided = log('(%d+) (%a)', function(s, x) return { sequence = tonumber(s), value = x } end)");
    send_json(0, "{'t':'p','e':1,'v':7,'x':'a'}");
    send_json(0, "{'t':'p','e':2,'v':1,'x':'b'}");
    assert_int_equal(find_bound(0x6, 8), TC_BOUND_UNKNOWN);
    print_line(3, "8 a");
    print_line(3, "9 b");
    assert_int_equal(find_bound(0x6, 8), TC_BOUND_BEYOND);
    assert_int_equal(find_bound(0x6, 9), TC_BOUND_WITHIN);
}

/* Replica 3 is offered a forged vote of the next epoch, and then votes of its own epoch, or of both; it decides. */
static void test_an_attack_does_not_choose_the_epoch_of_a_slot(void **state)
{
    static const struct {
        const char *votes; /* sender and epoch of each; the first is forged */
        enum tc_status status;
    } cases[] = {{"11 00 10 20", TC_HOLDS}, {"11 00 40", TC_VIOLATED}, {"10 00 41 11 21", TC_HOLDS}};
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        open_run(5, "members = { [0] = { 0, 1, 2, 3 }, [1] = { 1, 2, 4 } }, leader = function() return 0 end,\n"
                    "rules = { phases = { 'commit' }, decide = quorum 'commit' },\n"
                    "says = { c = vote('commit', { epoch = 'e', view = 'v', sequence = 's', value = 'x' }) }");
        observe((struct tc_observation){.kind = TC_OBS_NODE_UP, .node = 3, .incarnation = 1, .text = ""});
        for (size_t at = 0; at < strlen(cases[i].votes); at += 3) {
            char text[64];
            snprintf(text, sizeof text, "{'t':'c','e':%c,'v':0,'s':1,'x':'%c'}", cases[i].votes[at + 1],
                     at ? 'a' : 'b');
            struct tc_message m = decode_json(protocol, text, (uint16_t)(cases[i].votes[at] - '0'));
            m.to = 3;
            m.touched = at == 0;
            observe((struct tc_observation){
                .kind = TC_OBS_MESSAGE, .node = m.from, .text = "", .message = {&m, at > 0, true}});
        }
        observe((struct tc_observation){.kind = TC_OBS_EXECUTED,
                                        .node = 3,
                                        .text = "",
                                        .executed = {.sequence = 1, .value = {TC_VALUE_BYTES, "a"}}});
        assert_int_equal(finish("justification")->status, cases[i].status);
    }
}

static void test_views_may_restart_with_an_epoch(void **state)
{
    open_run(4, SAYS(", epoch = 'e'"));
    send_json(1, "{'t':'c','e':1,'v':5,'s':9,'x':'a'}");
    send_json(1, "{'t':'c','e':2,'v':0,'s':9,'x':'b'}");
    assert_int_equal(finish("view-monotonicity")->status, TC_HOLDS);
    begin_run(4);
    send_json(1, "{'t':'c','e':2,'v':5,'s':9,'x':'a'}");
    send_json(1, "{'t':'c','e':2,'v':0,'s':9,'x':'b'}");
    assert_int_equal(finish("view-monotonicity")->status, TC_VIOLATED);
}

static void test_carried_view_changes_are_counted(void **state)
{
    open_run(4, "says = { l = view_change { view = 'v', signer = 'by' }, n = new_view { carries = { all = 'l' } },\n"
                "  own = new_view { view = 'v', carries = { ['.'] = view_change { view = 'v' } } } }");
    assert_false(is_flawed("{'t':'n','all':[{'v':1,'by':0},{'v':1,'by':1},{'v':1,'by':2}]}"));
    assert_true(is_flawed("{'t':'n','all':[{'v':1,'by':0},{'v':1,'by':1},{'v':2,'by':2}]}"));
    assert_false(is_flawed("{'t':'own','v':1}"));
}

static void test_members_by_sequence_numbers(void **state)
{
    open_run(5, "epochs = 10, powers = function(replica, epoch) return 1 + epoch * replica end,\n"
                "members = function(epoch, n) return epoch < 2 and { epoch, 2, 3, n - 1 } or nil end, " SAYS(""));
    assert_true(is_quorum(0x0d, 9));
    assert_false(is_quorum(0x0d, 10));
    assert_true(is_quorum(0x1a, 10));
    assert_false(is_flawed("{'t':'r','v':1,'s':20,'x':'a','by':[0]}"));
    assert_wording(find_judgement("certificate-validity")->result.reason);
    assert_int_equal(tc_described_of(protocol)->failure.code, 0);

    open_run(5, "powers = { 1, 1, 1, 1 }");
    assert_has(tc_described_of(protocol)->failure.text, "expected one for each of 5 replicas, found 4");
}

static void test_members_from_lines_may_come_late(void **state)
{
    static const char *const certificate = "{'t':'r','v':1,'s':12,'x':'a','by':[0,4,5]}";
    open_run(6, "powers = { 1, 1, 1, 1, 0, 0 }, members = log('joined at (%d+): (.*)', function(sequence, list)\n"
                "  local members = {}\n"
                "  for id in list:gmatch('%d+') do members[#members + 1] = id end\n"
                "  return { sequence = sequence, members = members } end), " SAYS(""));
    assert_true(is_flawed(certificate));
    begin_run(6);
    send_json(0, certificate);
    print_line(2, "joined at 10: 0 3 4 5");
    assert_true(is_quorum(0x07, 9));
    assert_false(is_quorum(0x07, 10));
    assert_int_not_equal(finish("certificate-validity")->status, TC_VIOLATED);
    print_line(2, "joined at 20: 300");
    assert_has(tc_described_of(protocol)->failure.text, "members: expected a whole number from 0 to 127");
}

/* ---- histories ---- */

/* A line has the entries of the function's result: "client=a called=1 operation=get". */
static const char history[] = "history = log('^client=', function(_, c)\n"
                              "  local entry = {}\n"
                              "  for key, text in c.bytes:gmatch('(%w+)=(%S+)') do\n"
                              "    entry[key] = text\n"
                              "    if text == 'true' or text == 'false' then entry[key] = text == 'true' end\n"
                              "  end\n"
                              "  return entry end)";

#define CALL(client, at, what)               "client=" #client " called=" #at " operation=" what "\n"
#define RETURN(client, at, what)             "client=" #client " returned=" #at " " what "\n"
#define BOTH(client, from, to, what)         "client=" #client " called=" #from " returned=" #to " operation=" what "\n"
#define STEP(client, from, to, call, result) CALL(client, from, call) RETURN(client, to, result)
#define WRITES                               STEP(a, 1, 2, "put value=1", "") STEP(a, 3, 4, "put value=2", "")

static const struct {
    const char *lines;
    enum tc_status status;
} histories[] = {
    {"no such line\n", TC_NOT_JUDGED},
    {WRITES STEP(b, 5, 6, "get", "result=2"), TC_HOLDS},
    {WRITES STEP(b, 5, 6, "get", "result=1"), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "get", ""), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "get key=other", "result=1"), TC_HOLDS},
    /* the times count, not the order of the lines; equal ones overlap */
    {WRITES STEP(b, 2.5, 2.75, "get", "result=1"), TC_HOLDS},
    {STEP(b, 5, 6, "get", "result=1") WRITES, TC_VIOLATED},
    {WRITES STEP(b, 4, 6, "get", "result=1"), TC_HOLDS},
    /* what got no answer may take effect at any later time, but once */
    {WRITES STEP(c, 0, 1, "put value=3", "ok=false") STEP(b, 5, 6, "get", "result=3"), TC_HOLDS},
    {WRITES CALL(c, 5, "put value=3") STEP(b, 6, 7, "get", "result=2") STEP(b, 8, 9, "get", "result=3"), TC_HOLDS},
    {WRITES CALL(c, 5, "put value=3") STEP(b, 6, 7, "get", "result=3") STEP(b, 8, 9, "get", "result=2"), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "put value=3", "found=false") STEP(b, 7, 8, "get", "result=3"), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "delete", "") STEP(b, 7, 8, "delete", "") STEP(b, 9, 10, "get", ""), TC_HOLDS},
    {WRITES STEP(b, 5, 6, "delete", "found=false"), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "swap expected=1 value=3", "found=false")
         STEP(b, 7, 8, "swap expected=2 value=3", "found=true"),
     TC_HOLDS},
    {WRITES STEP(b, 5, 6, "swap expected=2 value=3", "found=false"), TC_VIOLATED},
    {WRITES STEP(b, 5, 6, "swap expected=1 value=3", "found=true"), TC_VIOLATED},
    /* a client that prints only what has returned may have an operation in progress */
    {BOTH(a, 1, 2, "put value=1") BOTH(a, 3, 4, "put value=2") BOTH(b, 5, 6, "get result=1"), TC_INCONCLUSIVE},
    {BOTH(a, 1, 2, "put value=1") BOTH(a, 3, 4, "put value=2") BOTH(b, 5, 6, "get result=1")
         BOTH(a, 7, 8, "get result=2"),
     TC_VIOLATED},
    {BOTH(a, 1, 2, "put value=1") BOTH(a, 3, 4, "get result=9"), TC_INCONCLUSIVE},
    /* a line that is not read may be the write that explains it */
    {WRITES CALL(c, 4, "write value=1") STEP(b, 5, 6, "get", "result=1"), TC_INCONCLUSIVE},
    {WRITES CALL(c, 4, "put vaule=1"), TC_INCONCLUSIVE},
    {WRITES RETURN(c, 5, ""), TC_INCONCLUSIVE},
};

static const struct tc_judgement *judge_history(const char *lines)
{
    begin_run(4);
    for (const char *end; (end = strchr(lines, '\n')) != NULL; lines = end + 1) {
        char line[128];
        snprintf(line, sizeof line, "%.*s", (int)(end - lines), lines);
        print_line(TC_CLIENT_FIRST, line);
    }
    return finish("linearizability");
}

#define READ(client, at, what) STEP(client, at, at, "get", what)
#define RACE                   STEP(a, 1, 4, "put value=1", "") STEP(c, 2, 3, "put value=2", "")

static const struct {
    const char *lines;
    enum tc_status prefix, session;
} weak_histories[] = {
    {WRITES, TC_NOT_JUDGED, TC_NOT_JUDGED},
    {WRITES READ(b, 5, "") READ(b, 6, "result=1") READ(b, 7, "result=2"), TC_HOLDS, TC_HOLDS},
    {WRITES READ(b, 5, "result=2") READ(c, 6, "result=1"), TC_HOLDS, TC_HOLDS},
    {WRITES READ(a, 5, "result=1"), TC_HOLDS, TC_VIOLATED},
    {WRITES READ(a, 5, ""), TC_HOLDS, TC_VIOLATED},
    {WRITES READ(b, 5, "result=2") READ(b, 6, "result=1"), TC_HOLDS, TC_VIOLATED},
    /* writes that overlap have either order, but only one */
    {RACE READ(b, 5, "result=2") READ(b, 6, "result=1"), TC_HOLDS, TC_HOLDS},
    {RACE READ(b, 5, "result=2") READ(b, 6, "result=1") READ(b, 7, "result=2"), TC_HOLDS, TC_VIOLATED},
    /* a value that is written again, perhaps without an answer; one that was refused */
    {WRITES STEP(c, 0, 1, "put value=1", "ok=false") READ(a, 5, "result=1"), TC_HOLDS, TC_HOLDS},
    {WRITES STEP(c, 5, 6, "delete", "") READ(b, 7, "") READ(b, 8, "result=1") READ(a, 9, ""), TC_HOLDS, TC_HOLDS},
    {READ(b, 0, "") STEP(a, 1, 2, "put value=1", "found=false") READ(b, 5, "result=1"), TC_VIOLATED, TC_VIOLATED},
    /* a key has one initial value, and none from the future */
    {WRITES READ(b, 5, "result=9"), TC_HOLDS, TC_HOLDS},
    {WRITES READ(b, 5, "result=9") READ(c, 6, ""), TC_VIOLATED, TC_VIOLATED},
    {READ(b, 0, "") READ(b, 2, "result=2") WRITES, TC_VIOLATED, TC_VIOLATED},
    {WRITES CALL(c, 4, "write value=1") READ(a, 5, "result=1"), TC_INCONCLUSIVE, TC_INCONCLUSIVE},
};

static void test_histories_at_weaker_levels(void **state)
{
    open_run(4, history);
    for (size_t i = 0; i < 2 * (sizeof weak_histories / sizeof *weak_histories); i++) {
        cluster.consistency = i % 2 ? TC_SESSION : TC_PREFIX;
        assert_int_not_equal(judge_history(weak_histories[i / 2].lines)->status, TC_VIOLATED);
        const struct tc_judgement *judgement = find_judgement("consistency");
        if (judgement->status != (i % 2 ? weak_histories[i / 2].session : weak_histories[i / 2].prefix))
            fail_msg("status %d at level %d of\n%s", judgement->status, cluster.consistency,
                     weak_histories[i / 2].lines);
    }
    assert_int_equal(judge_history(WRITES STEP(b, 5, 6, "swap expected=1 value=3", "found=true"))->status, TC_VIOLATED);
    cluster.consistency = TC_LINEARIZABLE;
}

static void test_histories(void **state)
{
    open_run(4, history);
    assert_false(tc_protocol_logs_decisions(protocol));
    for (size_t i = 0; i < sizeof histories / sizeof *histories; i++) {
        const struct tc_judgement *judgement = judge_history(histories[i].lines);
        if (judgement->status != histories[i].status)
            fail_msg("status %d (%s) of\n%s", judgement->status, judgement->result.reason, histories[i].lines);
    }
    const struct tc_finding *f = judge_history(WRITES STEP(b, 5, 6, "get", "result=1"))->findings;
    assert_wording(f->text);
    assert_has(f->evidence[1].text, "client=a called=3 operation=put value=2 | client=a returned=4");
}

/* Two clients keep the key busy, and every third write gets no answer. */
static void test_a_key_that_is_never_idle(void **state)
{
    open_run(4, history);
    for (int i = 1; i <= 600; i++) {
        char line[128];
        snprintf(line, sizeof line, "client=a called=%d returned=%d.9 operation=put value=%d ok=%s", i, i, i,
                 i % 3 ? "true" : "false");
        print_line(TC_CLIENT_FIRST, line);
        snprintf(line, sizeof line, "client=b called=%d.5 returned=%d.4 operation=get result=%d", i, i + 1,
                 i == 590 ? 500
                 : i % 3  ? i
                          : i - 1);
        print_line(TC_CLIENT_FIRST, line);
    }
    assert_has(finish("linearizability")->findings[0].because, "called=590.5");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(test_the_genesis_block_needs_no_signers, end_run),
        cmocka_unit_test_teardown(test_votes_that_their_row_cannot_read_accuse_no_sender, end_run),
        cmocka_unit_test_teardown(test_padding_is_no_member, end_run),
        cmocka_unit_test_teardown(test_a_vote_loses_its_wrapper_in_a_certificate, end_run),
        cmocka_unit_test_teardown(test_each_phase_has_its_quorum, end_run),
        cmocka_unit_test_teardown(test_small_quorums_get_a_warning, end_run),
        cmocka_unit_test_teardown(test_powers_count_in_quorums_and_the_bound, end_run),
        cmocka_unit_test_teardown(test_members_by_the_epoch_of_a_message, end_run),
        cmocka_unit_test_teardown(test_both_memberships_bound_the_faults_while_the_epoch_changes, end_run),
        cmocka_unit_test_teardown(test_decisions_place_epochs_without_sequence_numbers, end_run),
        cmocka_unit_test_teardown(test_an_attack_does_not_choose_the_epoch_of_a_slot, end_run),
        cmocka_unit_test_teardown(test_views_may_restart_with_an_epoch, end_run),
        cmocka_unit_test_teardown(test_carried_view_changes_are_counted, end_run),
        cmocka_unit_test_teardown(test_members_by_sequence_numbers, end_run),
        cmocka_unit_test_teardown(test_members_from_lines_may_come_late, end_run),
        cmocka_unit_test_teardown(test_histories, end_run),
        cmocka_unit_test_teardown(test_histories_at_weaker_levels, end_run),
        cmocka_unit_test_teardown(test_a_key_that_is_never_idle, end_run),
    };
    return cmocka_run_group_tests(tests, open_folder, close_folder);
}
