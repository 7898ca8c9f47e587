/* Results of hunts: written and read back, merged in any order with the same result, exit codes, JUnit. */
#include "proxy/base/nodeset.h"
#include "proxy/commands/hunt/result.h"
#include "reports/json.h"
#include "reports/out.h"
#include "result_fixture.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

static char dir[64];

static int make_dir(void **state)
{
    snprintf(dir, sizeof dir, "/tmp/tc-hunt-XXXXXX");
    return mkdtemp(dir) ? 0 : -1;
}

static int remove_dir(void **state)
{
    char command[96];
    snprintf(command, sizeof command, "rm -rf '%s'", dir);
    return system(command);
}

static void begin(struct tc_hunt_result *r, uint32_t shard, uint32_t shards)
{
    memset(r, 0, sizeof *r);
    snprintf(r->name, sizeof r->name, "hunt-pbft");
    snprintf(r->protocol, sizeof r->protocol, "pbft");
    r->seed = 0xabcdef012345;
    r->setting = UINT64_C(0xfedcba9876543210);
    r->shard = shard;
    r->shards = shards;
    r->jobs = 2;
    snprintf(r->command, sizeof r->command, "turncoat hunt hunt-pbft --shard %u/%u --keep-going", shard, shards);
    r->next[1] = UINT64_C(1) << 40;
    r->strategy_count = 2;
    snprintf(r->strategies[0].name, sizeof r->strategies[0].name, "random");
    snprintf(r->strategies[1].name, sizeof r->strategies[1].name, "byzzfuzz");
    r->strategies[1].sum = (struct tc_hunt_sum){.runs = 10, .effective = 7, .busy_ns = 1000};
    r->complete = true;
}

static void add_find(struct tc_hunt_result *r, const char *oracle, const char *rule, uint64_t index)
{
    char id[TC_IDENTITY_MAX];
    snprintf(id, sizeof id, "%s/%s", oracle, *rule ? rule : "violated");
    struct tc_hunt_group *g = tc_hunt_group(r, id, oracle, rule);
    struct tc_hunt_oracle *o = tc_hunt_oracle(r, oracle);
    if (index < g->all.index) {
        snprintf(g->text, sizeof g->text, "run %d <&> \"differs\"", (int)index);
        snprintf(g->dir, sizeof g->dir, "found/1-%s", oracle);
        g->seed = index * 3;
        g->mixes = 2;
    }
    tc_hunt_count(&g->all, index, (double)index / 10);
    tc_hunt_count(&g->by[index % 2], index, (double)index / 10);
    tc_hunt_count(&o->seen, index, (double)index / 10);
    r->strategies[index % 2].sum.violated++;
}

static void a_written_result_is_read_back(void **state)
{
    static struct tc_hunt_result r, back;
    struct tc_error err = {0};
    begin(&r, 1, 3);
    add_find(&r, "agreement", "", 41);
    add_find(&r, "justification", "commit-without-prepared", 7);
    for (size_t i = 0; i < 2; i++) /* as the hunt sets it */
        r.groups[i].provoked_in = r.groups[i].all.index;
    r.groups[0].stored = r.groups[0].minimal = true;
    r.groups[0].cause = TC_HUNT_TRAITOR;
    r.groups[0].kept = 3;
    r.groups[0].choices = 212;
    r.groups[0].honest_of = 20;
    tc_nodeset_add(&r.groups[0].traitors, 2);
    tc_hunt_slow_add(&r, &(struct tc_hunt_slow){2, "prepare held", 3.1});
    tc_hunt_slow_add(&r, &(struct tc_hunt_slow){1, "commit dropped", 1.2});
    tc_hunt_slow_add(&r, &(struct tc_hunt_slow){1, "pre-prepare dropped", 2.7});
    tc_hunt_slow_add(&r,
                     &(struct tc_hunt_slow){1, "commit dropped", 1.2}); /* another process reports the same slowdown */
    assert_int_equal(r.slow_count, 3);
    assert_string_equal(r.slowest[0].action, "pre-prepare dropped");
    assert_string_equal(r.slowest[1].action, "commit dropped");
    assert_int_equal(tc_hunt_write(dir, &r, &err), 0);
    assert_true(tc_hunt_is(dir));
    assert_int_equal(tc_hunt_read(dir, &back, &err), 0);
    assert_memory_equal(&back.groups, &r.groups, sizeof r.groups);
    assert_memory_equal(&back.oracles, &r.oracles, sizeof r.oracles);
    assert_memory_equal(&back.strategies, &r.strategies, sizeof r.strategies);
    assert_int_equal(back.slow_count, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_string_equal(back.slowest[i].action, r.slowest[i].action);
        assert_true(back.slowest[i].round == r.slowest[i].round && back.slowest[i].times == r.slowest[i].times);
    }
    assert_true(back.seed == r.seed && back.setting == r.setting);
    assert_true(back.next[1] == r.next[1] && back.shard == 1 && back.shards == 3);
    assert_false(tc_hunt_is("/nowhere"));
    assert_int_equal(tc_hunt_read("/nowhere", &back, &err), TC_ENOT_FOUND);
}

static void a_stored_hunt_lists_its_findings_and_waived_causes(void **state)
{
    static struct tc_hunt_result r;
    struct tc_error err = {0};
    struct tc_found_list list = {0};
    const char *why;
    begin(&r, 0, 1);
    tc_hunt_add_waived(&r, &(struct tc_hunt_waived){.id = "lock/a", .oracle = "lock", .text = "late", .index = 9});
    tc_hunt_add_waived(&r, &(struct tc_hunt_waived){.id = "lock/a", .oracle = "lock", .text = "early", .index = 2});
    assert_int_equal(tc_hunt_exit_code(&r), 0);
    add_find(&r, "bounded-recovery", "in-view-change", 3);
    r.groups[r.group_count++] = (struct tc_hunt_group){.id = "crashes/a",
                                                       .oracle = "crashes",
                                                       .last_words = "bad CRC",
                                                       .has_attack = true,
                                                       .attack_command = "turncoat run attack.lua",
                                                       .cause = TC_HUNT_TRAITOR,
                                                       .minimal = true};
    tc_nodeset_add(&r.groups[1].traitors, 2);
    assert_int_equal(tc_hunt_write(dir, &r, &err), 0);
    assert_int_equal(tc_hunt_read(dir, &r, &err), 0);

    list_hunt_findings(&r, dir, &list);
    assert_int_equal(list.count, 3);
    const struct tc_found *halt = tc_found_get(&list, "bounded-recovery/in-view-change");
    assert_true(halt->harm == TC_HARM_HALT && !halt->has_traitors && !halt->is_short);
    assert_string_equal(tc_buf_get(&halt->repeat), r.command);
    const struct tc_found *crash = tc_found_get(&list, "crashes/a");
    assert_true(crash->harm == TC_HARM_CRASH && crash->traitors == 1 && crash->is_short);
    assert_string_equal(tc_buf_get(&crash->last_words), "bad CRC");
    assert_string_equal(tc_buf_get(&crash->repeat), "turncoat run attack.lua");
    assert_int_equal(tc_found_get(&list, "lock/a")->state, TC_FOUND_WAIVED);
    assert_string_equal(r.waived[0].text, "early");
    tc_found_list_free(&list);

    assert_int_equal(tc_hunt_exit_code_without_findings(&r, &why), 0);
    r.failed_runs = 6;
    assert_int_equal(tc_hunt_exit_code_without_findings(&r, &why), 3);
    r.groups_lost = 1;
    assert_int_equal(tc_hunt_exit_code_without_findings(&r, &why), 1);
}

static void foreign_results_are_rejected(void **state)
{
    static struct tc_hunt_result back;
    struct tc_error err = {0};
    struct tc_buf text = {0};
    tc_buf_add(&text, "{\"verdict\":\"holds\"}\n");
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    assert_false(tc_hunt_is(dir));
    assert_int_equal(tc_hunt_read(dir, &back, &err), TC_EMALFORMED);
    text.len = 5;
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    assert_int_equal(tc_hunt_read(dir, &back, &err), TC_EMALFORMED);
    tc_buf_free(&text);
}

static void json_of_other_writers_is_read(void **state)
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    tc_buf_add(
        &text,
        "\xef\xbb\xbf{ \"exit\" : 4.0,\r\n\"shares\": [1.0, 2.5], \"of\": {\"n\": -7.0, \"large\": 1e300} }\r\n\r\n");
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    json_t *read = tc_json_load(dir, "result.json", 1000, &err);
    const json_t *of = json_object_get(read, "of"), *shares = json_object_get(read, "shares");
    assert_int_equal(tc_json_integer(read, "exit"), 4);
    assert_int_equal(tc_json_integer(of, "n"), -7);
    assert_true(tc_json_number(of, "large") == 1e300);
    assert_int_equal(json_integer_value(json_array_get(shares, 0)), 1);
    assert_true(json_real_value(json_array_get(shares, 1)) == 2.5);
    json_decref(read);
    text.len = 0;
    tc_buf_bytes(&text, "{\0}\0", 4);
    assert_int_equal(tc_out_file(dir, "result.json", &text, &err), 0);
    assert_null(tc_json_load(dir, "result.json", 1000, &err));
    assert_non_null(strstr(err.text, "UTF-16"));
    tc_buf_free(&text);
}

/* Three shards in any order: the same groups, the first find of each group, sums over all. */
static void merging_does_not_depend_on_the_order(void **state)
{
    static const int orders[6][3] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2}, {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
    static struct tc_hunt_result shards[3], whole;
    static const char *const dirs[] = {"a", "b", "c"};
    struct tc_error err = {0};
    for (uint32_t i = 0; i < 3; i++)
        begin(&shards[i], i, 3);
    add_find(&shards[0], "agreement", "", 30);
    add_find(&shards[1], "agreement", "", 13);
    add_find(&shards[1], "lock", "", 4);
    add_find(&shards[2], "agreement", "", 23);
    add_find(&shards[2], "agreement", "", 26);
    for (uint32_t i = 1; i < 3; i++)
        tc_hunt_slow_add(&shards[i], &(struct tc_hunt_slow){1, "pre-prepare dropped", 2.7});
    for (int k = 0; k < 6; k++) {
        memset(&whole, 0, sizeof whole);
        for (int i = 0; i < 3; i++)
            assert_int_equal(tc_hunt_merge(&whole, &shards[orders[k][i]], dirs[orders[k][i]], &err), 0);
        assert_string_equal(whole.command, "turncoat hunt hunt-pbft --keep-going");
        assert_int_equal(whole.group_count, 2);
        assert_string_equal(whole.groups[0].oracle, "lock");
        assert_int_equal(whole.groups[1].all.index, 13);
        assert_int_equal(whole.groups[1].all.runs, 4);
        assert_string_equal(whole.groups[1].text, "run 13 <&> \"differs\"");
        assert_string_equal(whole.groups[1].dir, "b/found/1-agreement");
        assert_int_equal(whole.groups[1].by[0].index, 26);
        assert_int_equal(whole.slow_count, 1);
        assert_int_equal(tc_hunt_total(&whole).runs, 30);
        assert_int_equal(tc_hunt_exit_code(&whole), 1);
        assert_int_equal(tc_hunt_merge(&whole, &shards[1], "b", &err), TC_EUSAGE); /* this shard was merged already */
    }
    snprintf(shards[0].bug, sizeof shards[0].bug, "another");
    shards[0].shard = 0;
    memset(&whole, 0, sizeof whole);
    assert_int_equal(tc_hunt_merge(&whole, &shards[1], "b", &err), 0);
    assert_int_equal(tc_hunt_merge(&whole, &shards[0], "a", &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "another seeded bug"));
    shards[2].setting++; /* the same names, but another file or another number of replicas */
    assert_int_equal(tc_hunt_merge(&whole, &shards[2], "c", &err), TC_EUSAGE);
    assert_non_null(strstr(err.text, "other options"));
}

static void exit_codes(void **state)
{
    static struct tc_hunt_result r;
    begin(&r, 0, 1);
    assert_int_equal(tc_hunt_exit_code(&r), 0);
    r.strategies[1].sum.effective = 0;
    assert_int_equal(tc_hunt_exit_code(&r), 3);
    assert_non_null(strstr(tc_hunt_why(&r), "no fault took effect"));
    snprintf(r.error, sizeof r.error, "run 3: the script failed");
    assert_int_equal(tc_hunt_exit_code(&r), 70);
    add_find(&r, "agreement", "", 1);
    assert_int_equal(tc_hunt_exit_code(&r), 1);
    r.interrupted = true;
    assert_int_equal(tc_hunt_exit_code(&r), 130);
}

/* An incomplete hunt does not pass: it was killed, or a shard is missing or was killed. */
static void missing_parts_are_inconclusive(void **state)
{
    static struct tc_hunt_result shards[2], whole;
    struct tc_error err = {0};
    begin(&whole, 0, 1);
    whole.complete = false;
    assert_int_equal(tc_hunt_exit_code(&whole), 3);
    assert_non_null(strstr(tc_hunt_why(&whole), "was interrupted"));
    memset(&whole, 0, sizeof whole);
    for (uint32_t i = 0; i < 2; i++) {
        begin(&shards[i], i, 2);
        assert_int_equal(tc_hunt_merge(&whole, &shards[i], "a", &err), 0);
        assert_int_equal(tc_hunt_exit_code(&whole), i == 0 ? 3 : 0);
    }
    shards[1].complete = false;
    memset(&whole, 0, sizeof whole);
    for (uint32_t i = 0; i < 2; i++)
        assert_int_equal(tc_hunt_merge(&whole, &shards[i], "a", &err), 0);
    assert_int_equal(tc_hunt_exit_code(&whole), 3);
    char *sent = show_hunt(&whole, dir, true);
    assert_non_null(strstr(sent, "a shard was interrupted"));
    assert_non_null(strstr(sent, "INCONCLUSIVE"));
    free(sent);
    add_find(&whole, "agreement", "", 1); /* a violation counts all the same */
    assert_int_equal(tc_hunt_exit_code(&whole), 1);
}

/* Groups beyond the limit are counted, never dropped silently. */
static void groups_beyond_the_limit_are_counted(void **state)
{
    static struct tc_hunt_result r;
    char rule[32];
    begin(&r, 0, 1);
    for (int i = 0; i < TC_HUNT_GROUPS_MAX; i++) {
        snprintf(rule, sizeof rule, "rule-%d", i);
        add_find(&r, "justification", rule, 1000 - (uint64_t)i);
    }
    assert_null(tc_hunt_group(&r, "", "agreement", ""));
    assert_non_null(tc_hunt_group(&r, "", "justification", "rule-3"));
    tc_hunt_sort(&r);
    assert_int_equal(r.groups[0].all.index, 1000 - TC_HUNT_GROUPS_MAX + 1);
}

static void reports_contain_the_violations(void **state)
{
    static struct tc_hunt_result r;
    struct tc_error err = {0};
    struct tc_buf text = {0};
    begin(&r, 0, 1);
    add_find(&r, "agreement", "", 41);
    r.groups[0].stored = true;
    r.groups[0].cause = TC_HUNT_TRAITOR;
    assert_int_equal(render_hunt(dir, &r, &err), 0);
    assert_int_equal(tc_out_read(dir, "junit.xml", 1 << 20, &text, &err), 0);
    assert_non_null(strstr(tc_buf_get(&text), "name=\"byzzfuzz agreement\""));
    assert_non_null(strstr(tc_buf_get(&text), "run 41 &lt;&amp;&gt; &quot;differs&quot;"));
    assert_non_null(strstr(tc_buf_get(&text), "failures=\"1\""));
    assert_non_null(strstr(tc_buf_get(&text), "no fault took effect")); /* random did nothing */
    tc_buf_free(&text);
    assert_int_equal(tc_out_read(dir, "report.html", 1 << 20, &text, &err), 0);
    assert_non_null(strstr(tc_buf_get(&text), "Run 41 &lt;&amp;&gt;"));
    assert_non_null(strstr(tc_buf_get(&text), "/found/1-agreement/shrunk.jsonl"));
    tc_buf_free(&text);
    char *sent = show_hunt(&r, dir, true);
    assert_non_null(strstr(sent, "VIOLATED  agreement"));
    assert_non_null(strstr(sent, "exit 1"));
    free(sent);
}

static void expect_brief(const struct tc_hunt_result *r, const char *text)
{
    char *brief = show_hunt(r, dir, false);
    unsigned lines = 0;
    for (const char *at = brief + strspn(brief, "\n"); *at; at++)
        lines += *at == '\n';
    if (!strstr(brief, text) || (r->group_count == 0 && lines > 12))
        fail_msg("expected \"%s\" in a short summary, found:%s", text, brief);
    free(brief);
}

static void the_summary_has_names_and_caveats(void **state)
{
    static struct tc_hunt_result r, back;
    struct tc_error err = {0};
    json_t *names = json_pack("[ss]", "ann", "bob");
    begin(&r, 0, 1);
    r.strategies[0].sum = r.strategies[1].sum = (struct tc_hunt_sum){0};
    expect_brief(&r, "Raise --budget");
    begin(&r, 0, 1);
    r.strategies[1].sum.inconclusive = 3;
    r.failed_runs = 2;
    expect_brief(&r, "3 runs found no opening");
    expect_brief(&r, "no verdict for 2 of 10 runs");

    add_find(&r, "justification", "decide", 1);
    add_find(&r, "agreement", "", 41);
    r.groups[0].is_unprovoked = true;
    r.groups[1].cause = TC_HUNT_TRAITOR;
    r.groups[1].kept = r.groups[1].confirmed = 1;
    r.groups[1].confirmed_of = 3;
    tc_nodeset_add(&r.groups[1].traitors, 1);
    tc_hunt_set_names(&r, names);
    json_decref(names);
    assert_int_equal(tc_hunt_write(dir, &r, &err), 0);
    assert_int_equal(tc_hunt_read(dir, &back, &err), 0);
    expect_brief(&back, "(oracle agreement).\n  what happened");
    expect_brief(&back, "with bob as the traitor. It recurred in only 1 of 3");

    for (char rule[] = "a"; *rule <= 'z'; ++*rule)
        add_find(&r, "crashes", rule, 50);
    r.interrupted = true;
    expect_brief(&r, "also failed    crash");
    expect_brief(&r, "--resume");
}

/* A traitor is not the cause if the network alone suffices in another run; the report names the run that was shrunk. */
static void reports_name_the_cause(void **state)
{
    static struct tc_hunt_result r;
    struct tc_error err = {0};
    static const struct {
        enum tc_hunt_cause cause;
        uint32_t honest;
        bool alone;
        const char *sent, *never;
    } cases[] = {
        {TC_HUNT_TRAITOR, 0, false, "network alone does not suffice (0 of 20 runs without the traitor)", "suffices"},
        {TC_HUNT_TRAITOR, 4, false, "network alone suffices in 4 of 20 runs without the traitor, not in this one",
         "does not suffice"},
        {TC_HUNT_NETWORK, 4, true, "to 2 (of a run without the traitor)", "does not suffice"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        begin(&r, 0, 1);
        add_find(&r, "agreement", "", 41);
        struct tc_hunt_group *g = &r.groups[0];
        g->stored = g->minimal = true;
        g->cause = cases[i].cause;
        g->honest = cases[i].honest;
        g->honest_of = 20;
        g->alone = cases[i].alone;
        g->choices = 9;
        g->kept = 2;
        g->shrunk_in = g->all.index;
        assert_int_equal(tc_hunt_write(dir, &r, &err), 0);
        static struct tc_hunt_result back;
        assert_int_equal(tc_hunt_read(dir, &back, &err), 0);
        char *sent = show_hunt(&back, dir, true);
        assert_non_null(strstr(sent, cases[i].sent));
        assert_null(strstr(sent, cases[i].never));
        free(sent);
    }
}

/* A hunt on processes of 100 s, with one finding and its attack. */
static void begin_processes(struct tc_hunt_result *r, uint32_t shard, uint32_t shards)
{
    static struct tc_reach reach;
    begin(r, shard, shards);
    snprintf(r->world, sizeof r->world, "virtual");
    snprintf(r->cluster, sizeof r->cluster, "<u>.lua");
    snprintf(r->strategies[0].cannot, sizeof r->strategies[0].cannot, "no <u> key");
    snprintf(r->strategies[1].lacks, sizeof r->strategies[1].lacks, "skew: <u> has no clock");
    snprintf(r->failure, sizeof r->failure, "port <u>\033[2J in use");
    r->failed_runs = 2;
    r->seconds = 100;
    r->strategies[1].sum.busy_ns = UINT64_C(100000000000);
    reach.types.count = reach.rules.count = 0;
    tc_reach_add(&reach.types, "Commit", 1);
    tc_reach_add(&reach.types, "New<u>View", shard);
    tc_reach_add(&reach.rules, "adopts", 0);
    tc_hunt_add_reach(r, &reach);
    tc_hunt_add_reach(r, &reach);
    add_find(r, "crashes", "view.go:12 < :40", 41 + 2 * shard);
    struct tc_hunt_group *g = &r->groups[0];
    g->provoked_in = g->shrunk_in = g->all.index;
    g->stored = g->has_attack = true;
    g->cause = TC_HUNT_TRAITOR;
    g->honest_of = 1200;
    g->live = 2;
    g->live_of = 3;
    g->others = 4;
    g->others_of = 5;
    snprintf(g->faults, sizeof g->faults, "{ \"drop\", type = \"<u>\" },\n{ \"kill\", node = 0 },\n");
    snprintf(g->attack_command, sizeof g->attack_command, "turncoat run attack.lua --cluster '<u>.lua'");
    for (uint32_t second = 1; second <= 100; second++) {
        r->states = (uint64_t)second * (shard + 1);
        tc_hunt_add_point(r, second);
    }
}

static void expect_in_file(const char *folder, const char *name, const char *const *parts)
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    assert_int_equal(tc_out_read(folder, name, 1 << 20, &text, &err), 0);
    for (; *parts; parts++)
        if (!strstr(tc_buf_get(&text), *parts))
            fail_msg("%s lacks '%s'", name, *parts);
    assert_true(strcmp(name, "result.json") == 0 || !strstr(tc_buf_get(&text), "<u>"));
    assert_null(strchr(tc_buf_get(&text), '\033'));
    tc_buf_free(&text);
}

static void all_reports_tell_what_was_found_and_what_was_not_tested(void **state)
{
    static const char *const parts[] = {"network alone does not suffice (0 of 1,200 runs without the traitor)",
                                        "2 of 3 live runs",
                                        "4 of 5 other seeds",
                                        "node = 0 },",
                                        "found/1-crashes/attack.lua",
                                        "random can do nothing here: no ",
                                        "by the strategy byzzfuzz: skew",
                                        "2 of 10 runs; the first: port",
                                        "never sent",
                                        "adopts",
                                        "10 runs (360 an hour), 7 effective faults, 100 states",
                                        NULL};
    static struct tc_hunt_result r, back;
    struct tc_error err = {0};
    begin_processes(&r, 0, 1);
    assert_int_equal(tc_hunt_write(dir, &r, &err), 0);
    assert_int_equal(tc_hunt_read(dir, &back, &err), 0);
    assert_memory_equal(&back.groups, &r.groups, sizeof r.groups);
    assert_memory_equal(&back.strategies, &r.strategies, sizeof r.strategies);
    assert_int_equal(back.point_count, 100);
    assert_int_equal(render_hunt(dir, &back, &err), 0);
    expect_in_file(dir, "report.html", parts);
    expect_in_file(dir, "report.html", (const char *[]){"States over time", "Findings over time", "runs/hour", NULL});
    expect_in_file(dir, "junit.xml", parts);
    expect_in_file(dir, "result.json", (const char *[]){parts[0], NULL});
    char *sent = show_hunt(&back, dir, true);
    for (size_t i = 0; parts[i]; i++)
        assert_non_null(strstr(sent, parts[i]));
    assert_null(strchr(sent, '\033'));
    assert_null(strstr(sent, "decisions.jsonl")); /* it has no such file */
    free(sent);
}

static void a_hunt_that_could_not_test_proves_nothing(void **state)
{
    static struct tc_hunt_result r;
    struct tc_error err = {0};
    begin_processes(&r, 0, 1);
    r.group_count = 0;
    r.strategies[1].sum.violated = 0;
    r.failed_runs = 0;
    assert_int_equal(tc_hunt_exit_code(&r), 0);
    r.failed_runs = 1;
    assert_int_equal(tc_hunt_exit_code(&r), 3);
    assert_int_equal(render_hunt(dir, &r, &err), 0);
    expect_in_file(dir, "junit.xml", (const char *[]){"<error type=\"inconclusive\" message=\"some runs ended", NULL});
    expect_in_file(dir, "report.html", (const char *[]){"some runs ended", NULL});
    r.failed_runs = 0;
    snprintf(r.strategies[1].cannot, sizeof r.strategies[1].cannot, "no key");
    assert_int_equal(tc_hunt_exit_code(&r), 3);
    assert_non_null(strstr(tc_hunt_why(&r), "no strategy can do anything"));
}

static void points_are_thinned_out_evenly(void **state)
{
    static struct tc_hunt_result r;
    begin(&r, 0, 1);
    for (r.states = 1; r.states <= 86400; r.states++)
        tc_hunt_add_point(&r, (double)r.states);
    assert_in_range(r.point_count, TC_HUNT_POINTS_MAX / 2, TC_HUNT_POINTS_MAX);
    assert_int_equal(r.points[r.point_count - 1].states, 86400);
    for (uint32_t i = 1; i < r.point_count; i++)
        assert_in_range(r.points[i].states - r.points[i - 1].states, 1, 86400 / 32);
}

static void write_text(const char *folder, const char *name, char path[static 256])
{
    struct tc_error err = {0};
    struct tc_buf text = {0};
    snprintf(path, 256, "%s/%s", dir, folder);
    tc_buf_add(&text, name);
    assert_int_equal(tc_files_make_path(path, &err), 0);
    assert_int_equal(tc_out_file(path, name, &text, &err), 0);
    tc_buf_free(&text);
}

static void shards_on_processes_are_merged(void **state)
{
    static struct tc_hunt_result shard, whole;
    struct tc_error err = {0};
    char path[256], merged[256];
    for (uint32_t i = 0; i < 2; i++) {
        begin_processes(&shard, i, 2);
        shard.groups[0].has_attack = i == 0;
        snprintf(path, sizeof path, "%s/shard %u", dir, i);
        assert_int_equal(tc_hunt_merge(&whole, &shard, path, &err), 0);
    }
    assert_true(whole.states == 200 && whole.failed_runs == 4);
    assert_true(whole.types.items[0].runs == 4 && whole.types.items[1].runs == 2 && whole.rules.items[0].runs == 0);
    const struct tc_hunt_point last = whole.points[whole.point_count - 1];
    assert_true(last.seconds == 100 && last.runs == 20 && last.states == 200 && last.findings == 1);
    write_text("shard 0/found/1-crashes", "attack.lua", path);
    write_text("merged", "other", merged);
    assert_int_equal(render_hunt(merged, &whole, &err), 0);
    expect_in_file(merged, "report.html",
                   (const char *[]){"href=\"../shard%200/found/1-crashes/attack.lua\"", "at least 200 states", NULL});
}

static void corpora_are_merged_by_their_names(void **state)
{
    struct tc_error err = {0};
    char first[256], second[256], to[256];
    uint64_t size = 0;
    write_text("one", "0123456789abcdef.lua", first);
    write_text("one", "notes.txt", first);
    write_text("two", "0123456789abcdef.lua", second);
    write_text("two", "fedcba9876543210.lua", second);
    snprintf(to, sizeof to, "%s/all/corpus", dir);
    assert_int_equal(tc_hunt_merge_corpus(first, to, &size, &err), 0);
    assert_int_equal(size, 1);
    assert_int_equal(tc_hunt_merge_corpus(second, to, &size, &err), 0);
    assert_int_equal(size, 2);
    expect_in_file(to, "fedcba9876543210.lua", (const char *[]){"fedcba9876543210.lua", NULL});
    assert_int_equal(tc_hunt_merge_corpus("/nowhere", to, &size, &err), TC_ENOT_FOUND);
}

/* Scripts look for a hunt's newest result under this path. */
static void directories_are_named_after_the_scenario(void **state)
{
    char path[512];
    struct tc_error err;
    assert_int_equal(tc_hunt_parent("out", "my.v1/x", path, &err), 0);
    assert_string_equal(path, "out/hunt-my-v1-x");
    assert_int_equal(tc_hunt_parent("out", "hunt-pbft", path, &err), 0);
    assert_string_equal(path, "out/hunt-pbft");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(directories_are_named_after_the_scenario),
        cmocka_unit_test(a_written_result_is_read_back),
        cmocka_unit_test(a_stored_hunt_lists_its_findings_and_waived_causes),
        cmocka_unit_test(foreign_results_are_rejected),
        cmocka_unit_test(json_of_other_writers_is_read),
        cmocka_unit_test(merging_does_not_depend_on_the_order),
        cmocka_unit_test(exit_codes),
        cmocka_unit_test(groups_beyond_the_limit_are_counted),
        cmocka_unit_test(reports_contain_the_violations),
        cmocka_unit_test(missing_parts_are_inconclusive),
        cmocka_unit_test(reports_name_the_cause),
        cmocka_unit_test(the_summary_has_names_and_caveats),
        cmocka_unit_test(all_reports_tell_what_was_found_and_what_was_not_tested),
        cmocka_unit_test(a_hunt_that_could_not_test_proves_nothing),
        cmocka_unit_test(points_are_thinned_out_evenly),
        cmocka_unit_test(shards_on_processes_are_merged),
        cmocka_unit_test(corpora_are_merged_by_their_names),
    };
    return cmocka_run_group_tests(tests, make_dir, remove_dir);
}
