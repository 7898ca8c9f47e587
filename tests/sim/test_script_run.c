/* Attacks with `run` against the reference replicas: what correct replicas make of changed messages, and that these
 * convict none of them. */
#include "sim_run.h"

#include "proxy/base/nodeset.h"

#include <setjmp.h>
#include <stdarg.h>
#include <unistd.h>

#include <cmocka.h>

#define SECOND UINT64_C(1000000000)

static const char *const scenarios[] = {"correct", "hotstuff-small-window", "chained-hotstuff-small-window",
                                        "tendermint-small-window"};

static struct {
    struct sim_run run;
    char note[512]; /* the attack's last note */
    uint64_t ended_ns, released;
    struct tc_nodeset byzantine;
} seen;

static void observe(void *self, const struct tc_observation *o)
{
    sim_run_observe(&seen.run, o);
    if (o->kind == TC_OBS_NOTE && o->text)
        snprintf(seen.note, sizeof seen.note, "%s", o->text);
    if (o->kind == TC_OBS_FAULTS)
        seen.byzantine = o->faults.signed_for;
    if (o->kind == TC_OBS_PHASE && o->phase.phase == TC_RUN_AFTER)
        seen.ended_ns = o->time_ns;
}

static void count_released(void *self, const struct tc_decision *d)
{
    if (d->verb == TC_RELEASE)
        seen.released = 100 * seen.released + d->count;
}

/* Runs the steps, which must end within an attack of an hour, and leave no violation. */
static void run(const char *scenario, const char *steps)
{
    char path[] = "/tmp/tc-test-XXXXXX";
    struct tc_error err = {0};
    struct tc_trial_result result;
    struct sim_run *r = &seen.run;
    FILE *file = fdopen(mkstemp(path), "w");
    assert_non_null(file);
    fprintf(file,
            "return attack 't' { summary = 't', expect = { safety = true }, run = function(c)\n%s\n"
            "c:note('done') c:finish() end }\n",
            steps);
    assert_int_equal(fclose(file), 0);
    memset(&seen, 0, sizeof seen);
    sim_run_load(r, scenario, 1);
    sim_run_slow(r);
    r->config.plan.phase_ns[TC_RUN_BEFORE] = SECOND / 2;
    r->config.plan.phase_ns[TC_RUN_DURING] = 3600 * SECOND;
    r->config.plan.phase_ns[TC_RUN_AFTER] = SECOND / 2;
    snprintf(r->scenario.attack, sizeof r->scenario.attack, "%s", path);
    const struct tc_trial_setup setup = {.scenario = &r->scenario, .lua_dir = TC_SOURCE_LUA_DIR, .world = &r->config};
    const struct tc_trial_request request = {.seed = 1, .sink = {.observe = observe, .decide = count_released}};
    sim_run_must(tc_trial_new(&setup, &r->trial, &err), &err);
    sim_run_must(tc_trial_run(r->trial, &request, &result, &err), &err);
    unlink(path);
    if (result.summary.status == TC_VIOLATED || strcmp(seen.note, "done") != 0)
        fail_msg("%s: %s; %s", scenario, result.summary.sentence, seen.note);
    assert_in_range(seen.ended_ns, 1, 30 * SECOND);
    sim_run_free(r);
}

static void false_votes_in_others_names_convict_no_replica(void **state)
{
    for (size_t i = 0; i < sizeof scenarios / sizeof *scenarios; i++) {
        run(scenarios[i],
            "assert(c:betray(1))\n"
            "for _ = 1, 10 do\n"
            "  local other = c:await { kind = 'vote', from = 1 }:with { value = ('5a'):rep(32), signer = 2 }\n"
            "  for _, m in ipairs { other, other:spoil(), other:sign('stranger'), other:with { signer = 4 } } do\n"
            "    c:send(m)\n"
            "  end\n"
            "end");
        assert_true(tc_nodeset_empty(&seen.byzantine));
    }
}

/* The control has the genuine entries in another order. */
static void replicas_vote_only_with_a_whole_certificate(void **state)
{
    for (size_t i = 1; i < sizeof scenarios / sizeof *scenarios; i++) {
        run(scenarios[i], "assert(c:betray(1))\n"
                          "local function is_followed(pick)\n"
                          "  local m = c:await { kind = 'propose', from = 1, to = 3, hold = true, where = function(m)\n"
                          "    return m.phase == '' or m.phase == 'prepare' end }\n"
                          "  local changed = assert(m:with_signers(pick(table.unpack(certificate_of(m).signers))))\n"
                          "  c:intercept(function(_, other) if other.to == 3 then return hold('rest') end end)\n"
                          "  c:send(changed)\n"
                          "  local vote = c:await { kind = 'vote', from = 3, value = changed.value, timeout = 0.1 }\n"
                          "  c:intercept(nil) c:release() c:await(2)\n"
                          "  return vote\n"
                          "end\n"
                          "assert(is_followed(function(x, y, z) return { z, y, x } end))\n"
                          "assert(not is_followed(function(x, y) return { x, y } end))\n"
                          "assert(not is_followed(function(x, y) return { x, y, y } end))\n"
                          "assert(not is_followed(function(x, y) return { x, y, 4 } end))");
        assert_true(tc_nodeset_has(&seen.byzantine, 1) && tc_nodeset_count(&seen.byzantine) == 1);
    }
}

static void held_messages_are_released_singly(void **state)
{
    run("correct", "local held = {}\n"
                   "for i = 1, 6 do held[i] = c:await { phase = 'commit', from = i % 2, to = 3, hold = 'x' } end\n"
                   "c:await(0.001)\n"
                   "c:release('x', held[1]) c:release('x', { from = 0 }) c:release('x')");
    assert_int_equal(seen.released, 10302);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(false_votes_in_others_names_convict_no_replica),
        cmocka_unit_test(replicas_vote_only_with_a_whole_certificate),
        cmocka_unit_test(held_messages_are_released_singly),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
