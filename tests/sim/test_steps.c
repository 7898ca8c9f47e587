/* Attacks that are written as steps, against the reference replicas: when the check "steps" is shown, open or broken,
 * and which patterns are refused. */
#include "sim_run.h"

#include "proxy/base/names.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#define SECOND  UINT64_C(1000000000)
#define REFUSED TC_OUTCOME_COUNT /* the script raises an error */

enum { PBFT = 1, TENDERMINT = 2, HOTSTUFF = 4, CHAINED = 8, ALL = 15 };

/* The steps begin in line 2. `v` is a replica that leads neither view 0 nor view 1, and `T` is the view timeout. */
struct row {
    size_t protocols; /* bit set */
    const char *steps;
    enum tc_outcome outcome;
    const char *says; /* a part of the check's text, of the table of steps, or of the error */
};

static struct {
    struct sim_run run;
    enum tc_outcome outcome;
    char text[1024], table[8192];
    uint64_t faults[TC_VERB_COUNT]; /* that took effect */
    uint64_t attack_ns;
} seen;

static void observe(void *self, const struct tc_observation *o)
{
    if (o->kind == TC_OBS_CHECK && strcmp(o->check.name, "steps") == 0) {
        seen.outcome = o->check.outcome;
        snprintf(seen.text, sizeof seen.text, "%s", o->text);
    }
    if (o->kind == TC_OBS_NOTE && o->note.table && strcmp(o->note.name, "steps") == 0)
        snprintf(seen.table, sizeof seen.table, "%s", o->note.table);
    if (o->kind == TC_OBS_PHASE && (o->phase.phase == TC_RUN_DURING || o->phase.phase == TC_RUN_AFTER))
        seen.attack_ns = o->time_ns - seen.attack_ns;
}

static void count_fault(void *self, const struct tc_decision *d)
{
    seen.faults[d->verb] += d->effective;
}

static void run_steps(const char *scenario, const char *steps)
{
    char path[] = "/tmp/tc-test-XXXXXX";
    struct tc_error err = {0};
    struct tc_trial_result result;
    struct sim_run *r = &seen.run;
    FILE *file = fdopen(mkstemp(path), "w");
    assert_non_null(file);
    fprintf(file,
            "return attack 't' { summary = 't', run = function(c, a) "
            "local v, T = c:others(c:leader(0), c:leader(1))[1], c.view_timeout\n%s\nend }\n",
            steps);
    assert_int_equal(fclose(file), 0);
    memset(&seen, 0, sizeof seen);
    sim_run_load(r, scenario, 1);
    sim_run_slow(r);
    r->config.plan.phase_ns[TC_RUN_BEFORE] = SECOND / 2;
    r->config.plan.phase_ns[TC_RUN_DURING] = 30 * SECOND;
    r->config.plan.phase_ns[TC_RUN_AFTER] = SECOND / 10;
    snprintf(r->scenario.attack, sizeof r->scenario.attack, "%s", path);
    const struct tc_trial_setup setup = {.scenario = &r->scenario, .lua_dir = TC_SOURCE_LUA_DIR, .world = &r->config};
    const struct tc_trial_request request = {.seed = 1, .sink = {.observe = observe, .decide = count_fault}};
    sim_run_must(tc_trial_new(&setup, &r->trial, &err), &err);
    if (tc_trial_run(r->trial, &request, &result, &err) < 0) {
        seen.outcome = REFUSED;
        snprintf(seen.text, sizeof seen.text, "%.1000s", err.text);
    } else if ((result.summary.status == TC_VIOLATED) != (seen.outcome == TC_BROKEN)) {
        fail_msg("%s\non %s: %s", steps, scenario, result.summary.sentence);
    }
    unlink(path);
    sim_run_free(r);
}

static void check_rows(const struct row *rows, size_t count)
{
    static const char *const scenarios[] = {"correct", "tendermint-correct", "hotstuff-correct",
                                            "chained-hotstuff-correct"};
    size_t wrong = 0;
    for (const struct row *row = rows; row < rows + count; row++) {
        for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
            if (!(row->protocols >> i & 1))
                continue;
            run_steps(scenarios[i], row->steps);
            if (seen.outcome == row->outcome && (strstr(seen.text, row->says) || strstr(seen.table, row->says)))
                continue;
            print_error("%s\non %s is %s: %s\n%s\n\n", row->steps, scenarios[i], tc_outcome_name(seen.outcome),
                        seen.text, seen.table);
            wrong++;
        }
    }
    assert_int_equal(wrong, 0);
}

#define CHECK_ROWS(rows) check_rows(rows, sizeof(rows) / sizeof *(rows))

static void numbers_count_from_the_slot_under_test(void **state)
{
    static const struct row rows[] = {
        {ALL,
         "assert(c.view == 0 and c:leader() == c:leader(0))\n"
         "local p = c:must({ 'propose', view = 0 }, { by = c:leader(0) }) assert(p.view == 0)\n"
         "c:must({ 'decide', view = 0, by = c.replicas }, { value = p })",
         TC_SHOWN, "2 steps held"},
        {ALL, "c:drop { 'propose', view = 0 } c:given { 'view', view = { min = 1 }, by = v }", TC_SHOWN, ""},
        {PBFT | TENDERMINT,
         "local p = c:given { 'propose', sequence = 2 }\n"
         "assert(p.sequence == 2 and p.message.sequence > 2 and p.by == c:leader(0, 2))\n"
         "c:must({ 'commit' }, { unlike = p.value })",
         TC_SHOWN, ""},
        {CHAINED,
         "c:must({ 'propose', view = 1 }, { where = function(m) return m.from == c:leader(1) end })\n"
         "c:await(function() return c.view >= 3 end) assert(c.view == 3)",
         TC_SHOWN, ""},
        {PBFT, "c:given { 'decide', sequence = 31 } c:must({ 'vote', sequence = { max = 30 } }, { where = is_own })",
         TC_SHOWN, ""},
        {PBFT, "local m = c:await { 'commit', sequence = 1 } c:must({ 'commit', sequence = 1 }, { value = m.value })",
         TC_SHOWN, ""},
        {PBFT,
         "local one = c:given { 'decide', by = v, sequence = 'any' }\n"
         "assert(c:given { 'decide', by = v, sequence = 'any' }.sequence == one.sequence + 1)",
         TC_SHOWN, ""},
    };
    CHECK_ROWS(rows);
    assert_in_range(seen.attack_ns, 1, SECOND);
}

static void faults_have_their_effects(void **state)
{
    static const struct row rows[] = {
        {ALL,
         "local held = c:hold { 'vote' } c:never { 'decide', view = 0, within = T / 4 }\n"
         "c:heal(held) c:must { 'decide', view = 0, by = c.replicas, within = T }",
         TC_SHOWN, ""},
        {PBFT,
         "c:hold { 'commit' } c:given { 'commit', by = c.replicas } c:release { 'commit', to = v }\n"
         "c:must { 'decide', by = v, within = T / 4 } c:never { 'decide', by = c:others(v), within = T / 8 }\n"
         "c:release() c:must { 'decide', count = 4, within = T / 4 }",
         TC_SHOWN, ""},
        {PBFT,
         "local all = c:hold { 'commit' } c:given { 'commit', by = c.replicas } c:hold { to = v } c:release(all)\n"
         "c:must { 'decide', by = c:others(v) } c:never { 'decide', by = v, within = T }",
         TC_SHOWN, ""},
        {PBFT | TENDERMINT,
         "c:delay({ 'propose' }, T / 4) local p = c:given { 'propose' }\n"
         "assert(c:given { 'prepare', by = v }.time >= p.time + T / 4)",
         TC_SHOWN, ""},
        {PBFT, "c:given { 'propose' } c:drop { 'propose', view = 0 } c:never { 'prepare', view = 0 }", TC_SHOWN, ""},
        {PBFT,
         "c:drop { 'prepare', where = function(m) return m.to == v end }\n"
         "c:never { 'commit', by = v, within = T / 4 } c:must { 'commit', by = c:others(v) }",
         TC_SHOWN, ""},
        {PBFT,
         "c:intercept(function() return delay(0.001) end) c:drop { 'commit' } c:never { 'decide', within = T / 2 }",
         TC_SHOWN, ""},
        {PBFT, "c:reorder({ 'prepare' }, T / 10) c:duplicate({ 'commit', by = v }, 2) c:must { 'decide' }", TC_SHOWN,
         ""},
    };
    CHECK_ROWS(rows);
    assert_int_equal(seen.faults[TC_REORDER], 9);
    assert_int_equal(seen.faults[TC_DUPLICATE], 3);
}

static void votes_are_followed_into_their_carriers(void **state)
{
    static const struct row rows[] = {
        {TENDERMINT, "c:drop { 'commit', to = v, carried = true, sequence = 'any' } c:never { 'decide', by = v }",
         TC_SHOWN, ""},
        {TENDERMINT, "c:drop { 'commit', to = v, sequence = 'any' } c:never { 'decide', by = v, view = 0, within = T }",
         TC_SHOWN, ""},
        {TENDERMINT,
         "c:drop { 'commit', to = v, carried = false, sequence = 'any' } c:must { 'decide', by = v, within = T }",
         TC_SHOWN, ""},
        {HOTSTUFF | CHAINED, "local vote = c:given { 'prepare', view = 0, to = v } assert(vote.message.kind ~= 'vote')",
         TC_SHOWN, ""},
    };
    CHECK_ROWS(rows);
}

static void traitors_forge_and_are_not_judged(void **state)
{
    static const struct row rows[] = {
        {ALL,
         "c:equivocate { 'propose', view = 0, to = v } local lie = c:given { 'propose', view = 0, to = v }\n"
         "c:given { 'propose', view = 0, unlike = lie } c:must({ 'prepare', view = 0, by = v }, { value = lie })",
         TC_SHOWN, ""},
        {PBFT | TENDERMINT,
         "c:equivocate { 'prepare', by = v } local p = c:given { 'propose' }\n"
         "c:given { 'prepare', by = v, unlike = p } c:must({ 'prepare' }, { value = p })",
         TC_SHOWN, ""},
        {TENDERMINT, "c:forge({ 'prepare', by = v }, { value = NIL }) c:given { 'prepare', by = v, value = NIL }",
         TC_SHOWN, "for nil"},
        {PBFT, "c:betray(v) c:never { 'prepare', from = v }", REFUSED, "only about traitors"},
        {PBFT, "c:equivocate { 'propose', view = 0 } c:must { 'propose', view = 0, within = T }", TC_OPEN,
         "ignore the traitor"},
        {TENDERMINT,
         "c:drop { 'propose', view = 0 } local p = c:given { 'propose' }\n"
         "c:forge({ 'prepare', view = 0, by = v }, { value = p.value, view = 5 })\n"
         "c:given { 'prepare', view = 5, by = v, value = p }",
         TC_SHOWN, ""},
        {PBFT,
         "c:forge({ 'propose', view = 0, to = v }, function(m) return replace(m:spoil()) end)\n"
         "c:never { 'prepare', by = v, within = T / 4 }",
         TC_SHOWN, ""},
        {PBFT, "c:forge({ 'commit', by = v }, function(m) return m:spoil() end) c:must { 'decide' }", TC_OPEN,
         "the same as before"},
        {PBFT, "c:forge({ 'commit', by = v }, function(m) end) c:never { 'decide' }", TC_OPEN, "returned nothing"},
        {PBFT, "c:forge({ 'commit', by = v }, function(m) return m.veiw end) c:must { 'decide' }", REFUSED,
         ":2: a message has no 'veiw'"},
    };
    CHECK_ROWS(rows);
}

static void false_assertions_name_the_message(void **state)
{
    static const struct row rows[] = {
        {ALL, "c:never { 'prepare', view = 0, by = v }", TC_BROKEN, ":2 forbids a prepare of view 0 by replica"},
        {PBFT, "c:must({ 'commit', by = v }, { view = 1 })", TC_BROKEN, "but replica 2 sent a commit of view 0"},
        {PBFT, "c:given { 'decide' }\nc:never { 'prepare', within = T }", TC_BROKEN, ":3 forbids"},
        {PBFT, "c:delay({ 'prepare', to = v }, T / 4) c:must({ 'commit' }, { by = c:others(v) }) c:finish()", TC_BROKEN,
         "replica 2 sent"},
        {PBFT, "c:drop { to = v } c:must { 'decide', by = c.replicas, within = T }", TC_BROKEN,
         "none came from replica 2 within"},
        {PBFT, "c:must({ 'prepare', view = 1, within = T }, { by = v })", TC_BROKEN, "none came within"},
        {PBFT, "c:drop { 'view_change' }\nc:never { 'commit', count = 3 }", TC_OPEN,
         "none came. Without it, line 3 proves nothing"},
        {PBFT, "c:drop { 'commit', sequence = 9, to = v }\nc:never { 'commit', count = 3 }", TC_BROKEN, ":3 forbids"},
        {PBFT, "c:drop { 'propose' } c:never { 'view_change', view = 1, sequence = 0 }", TC_BROKEN,
         "sent a view-change"},
        {PBFT, "c:drop { 'propose' } c:never { 'view_change', view = 1 }", TC_BROKEN, "sent a view-change"},
    };
    CHECK_ROWS(rows);
}

static void steps_without_evidence_stay_open(void **state)
{
    static const struct row rows[] = {
        {PBFT, "c:given { 'prepare', view = 1, by = v, within = T }\nc:must { 'decide' }", TC_OPEN,
         "\"outcome\":\"unreached\""},
        {PBFT, "c:must({ 'prepare', view = 1, by = v }, { value = NIL })", TC_OPEN,
         "replica 2 sent a prepare of view 0"},
        {PBFT, "c:drop { 'commit', view = 1 } c:must { 'decide' }", TC_OPEN, ":2 never applied"},
        {PBFT, "c:drop { 'commit', view = 1, optional = true } c:must { 'decide' }", TC_SHOWN, "\"unused\""},
        {TENDERMINT, "c:drop { 'checkpoint', optional = true } c:must { 'decide' }", TC_SHOWN, "\"unused\""},
        {PBFT, "c:given { 'commit' } c:drop { 'propose' } c:must { 'decide' }", TC_OPEN, "came before this line"},
        {PBFT, "c:drop { to = v } c:delay({ 'commit', to = v }, 1) c:must { 'decide' }", TC_OPEN, "another fault took"},
        {PBFT, "c:drop { 'commit' } c:heal() c:must { 'decide' }", TC_OPEN, "had ended the fault"},
        {PBFT, "c:release { 'commit' } c:must { 'decide' }", TC_OPEN, "freed none"},
        {PBFT | TENDERMINT, "c:never { 'commit', view = 2, within = T }", TC_OPEN, "never got that far"},
        {PBFT, "c:never { 'view_change', view = 1 }", TC_SHOWN, ""},
        {PBFT, "c:never { 'view_change', view = 2 }", TC_OPEN, "never got that far"},
        {PBFT, "c:drop { to = v } c:never { 'commit', sequence = 1, by = v }", TC_OPEN, "neither sent nor received"},
        {PBFT, "c:drop { 'prepare' } c:never { 'commit', view = 0, unlike = c:given { 'propose' } }", TC_OPEN,
         "was offered such a value"},
        {PBFT, "c:kill(v) c:never { 'decide', by = v, within = T }", TC_OPEN, "had stopped or cut off replica 2"},
        {PBFT, "c:partition { { v } } c:never { 'view_change', by = v }", TC_OPEN, "had stopped or cut off"},
        {PBFT, "c:partition { { v } } c:must { 'view_change', by = v, within = T }", TC_OPEN, "had stopped or cut off"},
        {PBFT, "c:given { 'decide', by = v } c:restart(v) c:must { 'decide', by = v, within = T }", TC_OPEN,
         "before the script's latest action"},
        {PBFT, "c:given { 'commit', by = v } c:restart(v) c:never { 'commit', by = v }", TC_OPEN,
         "before the script's latest action"},
        {PBFT,
         "c:given { 'decide', sequence = { min = 50 } }\n"
         "c:never { 'commit', sequence = { min = 0, max = 40 }, value = NIL, within = T }",
         TC_OPEN, "had not kept all"},
        {PBFT, "if c:given { 'propose' }.value == NIL then\nc:must { 'decide' } end", TC_OPEN, ":3 was never reached"},
        {PBFT, "if c.n < 7 then return c:check('applicable', nil) end c:must { 'decide' }", TC_SHOWN, "do not apply"},
        {PBFT, "c:must { 'commit' } if c.n == 0 then\nc:never { 'decide' } end", TC_OPEN, ":3 was never reached"},
        {PBFT, "if c.n == 0 then c:never { 'decide' } else\nc:must { 'commit' } end", TC_SHOWN, ""},
        {PBFT, "c:never { 'reply', sequence = 0, within = T }", TC_OPEN, "could not read"},
        {PBFT, "c:kill(v) c:never { 'prepare', from = v, within = T }", TC_OPEN, "had stopped"},
        {PBFT, "c:kill(v) c:must { 'commit', by = 1, to = v, within = T }", TC_OPEN, "or the receiver"},
        {PBFT, "c:partition { { v } } c:never { 'new_view', by = v } c:await(T) c:heal()", TC_OPEN, "cut off"},
        {PBFT,
         "c:given { 'decide', sequence = { min = 50 } } c:must({ 'commit', sequence = { min = 0 } }, { view = 0 })",
         TC_OPEN, "had not kept all"},
        {TENDERMINT,
         "c:given { 'decide', count = 4 } c:await(T) c:drop { 'propose', sequence = 'any' } c:never { 'prepare', value "
         "= NIL }",
         TC_OPEN, "that slot was decided"},
        {PBFT, "c:await { 'new_view' }\nc:must { 'decide' }", TC_OPEN, ":2 was still waiting"},
        {PBFT, "c:never { 'view_change', within = 100 }", TC_OPEN, "watched long enough"},
        {PBFT, "c:must { 'view_change', within = 100 }", TC_OPEN, "before the attack ended"},
    };
    CHECK_ROWS(rows);
}

/* The replica v has voted for the proposal p, and must not vote for the other proposal q. */
#define SECOND_PROPOSAL(send)                                                                                          \
    "c:betray(0) c:hold { 'commit' } local p = c:given { 'propose' } c:given { 'commit', count = 4 }\n"                \
    "local q = p.message:perturb() " send " c:never { 'prepare', by = v, unlike = p, view = 0, within = T / 8 }"

static void a_sent_message_must_be_able_to_arrive(void **state)
{
    static const struct row rows[] = {
        {PBFT, SECOND_PROPOSAL("c:send(q:sign(0), { to = v })"), TC_SHOWN, "\"verb\":\"send\""},
        {PBFT, SECOND_PROPOSAL("c:send(q:sign(0):spoil(), { to = v })"), TC_SHOWN, ""},
        {PBFT, SECOND_PROPOSAL("c:send(q, { to = v })"), TC_OPEN, "its signature is wrong"},
        {PBFT, SECOND_PROPOSAL("c:restart(v) c:send(q:sign(0), { to = v })"), TC_OPEN, "that link was down"},
        {PBFT, SECOND_PROPOSAL("c:send(q:sign(0), { to = 1 })"), TC_OPEN, "was offered such a value"},
    };
    CHECK_ROWS(rows);
}

static void impossible_steps_are_refused(void **state)
{
    static const struct row rows[] = {
        {PBFT, "c:drop { 'precommit' }", REFUSED, ":2: drop: pbft has no message or event \"precommit\""},
        {PBFT, "c:drop { { 'prepare', 'comit' } }", REFUSED, "did you mean \"commit\"?). It has prepare, commit"},
        {PBFT, "c:drop { 'comit', optional = true }", REFUSED, "did you mean"},
        {CHAINED, "c:never { 'commit' }", REFUSED, "has no message or event"},
        {TENDERMINT, "c:never { 'view_change' }", REFUSED, "has no message or event"},
        {PBFT, "c:drop { 'propose', phase = 'commit' }", REFUSED, "at once"},
        {PBFT, "c:drop { 'prepare', 'commit' }", REFUSED, "one name, or a list of names"},
        {PBFT, "c:drop 'commit'", REFUSED, "expected a pattern"},
        {PBFT, "c:drop { 'decide' }", REFUSED, "is an event"},
        {PBFT, "c:drop { 'commit', round = 0 }", REFUSED, "did you mean 'view'"},
        {PBFT, "c:drop { 'commit', within = 1 }", REFUSED, "unknown key 'within'"},
        {PBFT, "c:drop { to = { 1, 4 } }", REFUSED, "replicas from 0 to 3 as 'to', found 4"},
        {PBFT, "c:drop { to = c:others(c.replicas) }", REFUSED, "'to' is empty"},
        {PBFT, "c:drop { 'commit', to = c.replicas[0] }", REFUSED, "the pattern's 'to' is nil"},
        {PBFT, "c:never { 'commit', by = v, to = v }", REFUSED, "the sender itself"},
        {PBFT, "c:given { 'commit', sequence = 1000 }", REFUSED, "counted from the slot under test"},
        {PBFT, "c:given { 'commit', view = { from = 1 } }", REFUSED, "a range like"},
        {PBFT, "c:given { 'commit', value = 'nil' }", REFUSED, "expected a value"},
        {PBFT, "c:given { 'commit', count = 5 }", REFUSED, "1 to 4 different replicas"},
        {PBFT, "c:never { 'view_change', view = 0 }", REFUSED, "the first one has view = 1"},
        {PBFT, "c:drop { to = { v, c.replicas[5] } }", REFUSED, "a nil in its list"},
        {PBFT, "local p = { 'commit', value = c.state.x }\nc:must(p)", REFUSED, "'value' is nil"},
        {PBFT, "c:never { 'decide', within = T / 1000 }", REFUSED, "too short"},
        {PBFT, "c:never { 'propose', view = 1, count = 3 }", REFUSED, "one leader"},
        {PBFT, "c.heal(c:drop { 'commit' })", REFUSED, "with a colon"},
        {PBFT, "c:given {}", REFUSED, "the pattern is empty"},
        {PBFT, "c:note(c:given { 'commit' }.digest)", REFUSED, "has no 'digest'. It has by, from"},
        {PBFT, "c:must({ 'commit' }, {})", REFUSED, "asserts nothing"},
        {PBFT, "c:must({ 'commit' }, { 'decide' })", REFUSED, "nothing can fit both"},
        {PBFT, "c:never({ 'commit' }, 2)", REFUSED, "at most 1 argument"},
        {PBFT, "c:never { 'commit', within = 0 }", REFUSED, "more than 0"},
        {PBFT, "c:delay { 'commit' }", REFUSED, "seconds after the pattern"},
        {PBFT, "c:forge({ 'commit' }, { value = NIL })", REFUSED, "name the traitor"},
        {PBFT, "c:forge({ 'commit', by = v }, { digest = 1 })", REFUSED, "and no other key"},
        {PBFT, "c:equivocate { 'commit', by = { 1, 2 } }", REFUSED, "replica 2 cannot become a traitor"},
        {PBFT, "c:release(c:drop { 'commit' })", REFUSED, "that c:hold has returned"},
        {PBFT, "c:after(0, function(c) c:drop { 'commit' } end) c:await(1)", REFUSED, "in the attack's `run` only"},
        {PBFT, "c:drop { to = a.victim }", REFUSED, "'victim' is not declared"},
        {PBFT, "while true do c:drop { 'commit' } end", REFUSED, "at most 256 steps"},
    };
    CHECK_ROWS(rows);
}

#define FIRST "local first = c:given { 'propose', view = 0 }\n"

static void conditions_that_test_nothing_are_refused(void **state)
{
    static const struct row rows[] = {
        {PBFT, "c:never { 'prepare', where = function(m) local big = m.size > 1 end }", REFUSED, "never be true"},
        {PBFT, "c:never { 'prepare', where = function(m) if m.to then return false end end }", REFUSED,
         "never be true"},
        {PBFT, "c:await(function() c:decided(v) end, T) c:must { 'decide' }", REFUSED, "never be true"},
        {PBFT, "c:must { 'prepare', where = function(m) if m.to == v then return true end end }", TC_SHOWN, ""},
        {PBFT, "c:must { 'prepare', where = function(m) return m.to == v and m.size end }", TC_SHOWN, ""},
        {PBFT, FIRST "c:never { 'prepare', where = function(m) return m.sequence == first.sequence end }", REFUSED,
         "real sequence"},
        {PBFT, FIRST "local view = first.view\nc:never { 'prepare', where = function(m) return m.view > view end }",
         REFUSED, "real view"},
        {PBFT,
         "local s = c:given { 'propose' }.sequence\nc:never { 'prepare', where = function(m) return m.sequence == s "
         "end }",
         REFUSED, "real sequence"},
        {PBFT, "c:never { 'prepare', where = function(m) return m.view > c.view end }", REFUSED, "real view"},
        {PBFT,
         FIRST "c:must { 'prepare', view = first.view, where = function(m) return m.view == first.message.view end }",
         TC_SHOWN, ""},
        {PBFT, FIRST "c:must { 'decide', where = function(e) return e.sequence == first.sequence end }", TC_SHOWN, ""},
    };
    CHECK_ROWS(rows);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(numbers_count_from_the_slot_under_test),   cmocka_unit_test(faults_have_their_effects),
        cmocka_unit_test(votes_are_followed_into_their_carriers),   cmocka_unit_test(traitors_forge_and_are_not_judged),
        cmocka_unit_test(false_assertions_name_the_message),        cmocka_unit_test(steps_without_evidence_stay_open),
        cmocka_unit_test(a_sent_message_must_be_able_to_arrive),    cmocka_unit_test(impossible_steps_are_refused),
        cmocka_unit_test(conditions_that_test_nothing_are_refused),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
