/* Which findings of a gate become one entry, and which stay apart. */
#include "reports/findings/groups.h"

#include <setjmp.h>
#include <stdarg.h>
#include <string.h>

#include <cmocka.h>

#define QUORUM "justification/commit/quorum"

/* One run's report of a finding. Its name is its id. */
struct sighting {
    enum tc_harm harm;
    const char *id, *follows, *lacks, *led_to;
    enum tc_found_state state;
    enum tc_age age;
};

static void add_sighting(struct tc_found_list *list, const struct sighting *s)
{
    struct tc_found found = {.harm = s->harm, .state = s->state, .age = s->age, .is_short = true};
    tc_buf_add(&found.id, s->id);
    tc_buf_add(&found.name, strncmp(s->id, "changed/", strlen("changed/")) == 0 ? "" : s->id);
    tc_buf_add(&found.headline, s->id);
    tc_buf_format(&found.repeat, "run %s", s->id);
    tc_buf_format(&found.check, "check %s", s->id);
    tc_buf_add(&found.follows, s->follows ? s->follows : "");
    tc_buf_add(&found.lacks, s->lacks ? s->lacks : "");
    tc_buf_add(&found.led_to, s->led_to ? s->led_to : "");
    tc_found_add(list, &found);
}

/* The sightings end with an empty one. They pass through JSON, as those of a worker do. */
static void make_groups(const struct sighting *sightings, struct tc_found_list *list)
{
    TC_AUTO(tc_found_list) seen = {0};
    for (const struct sighting *s = sightings; s->id; s++)
        add_sighting(&seen, s);
    json_auto_t *stored = tc_found_write(&seen);
    tc_found_read(stored, list);
    tc_found_sort(list);
    tc_found_group(list);
}

/* `expected` has each head, with its members behind it in brackets. */
static void expect_entries(const struct sighting *sightings, const char *expected)
{
    TC_AUTO(tc_found_list) list = {0};
    TC_AUTO(tc_buf) text = {0};
    make_groups(sightings, &list);
    for (const struct tc_found *head = list.items; head < list.items + list.count; head++) {
        if (tc_found_is_member(head))
            continue;
        tc_buf_format(&text, "%s%s", text.len > 0 ? " " : "", head->id.data);
        for (const struct tc_found *other = list.items; other < list.items + list.count; other++)
            if (tc_found_is_member(other) && strcmp(other->group.data, tc_buf_get(&head->name)) == 0)
                tc_buf_format(&text, "[%s]", other->id.data);
    }
    assert_string_equal(tc_buf_get(&text), expected);
}

static void a_missing_check_its_vote_and_the_fork_are_one_entry(void **state)
{
    TC_AUTO(tc_found_list) list = {0};
    make_groups((const struct sighting[]){{TC_HARM_FORGERY, .id = "reactions/digest", .lacks = "votes value"},
                                          {TC_HARM_FORGERY, .id = "probe/other-value", .lacks = "votes value"},
                                          {TC_HARM_SAFETY, .id = QUORUM},
                                          {TC_HARM_FORK, .id = "fork", .follows = QUORUM},
                                          {0}},
                &list);
    assert_int_equal(tc_found_count_entries(&list), 1);
    assert_string_equal(list.items->group.data, "fork");
    assert_string_equal(list.items->first_step.data, "probe/other-value.");
    assert_string_equal(list.items->check.data, "check probe/other-value");
    assert_string_equal(list.items->repeat.data, "run fork");
    assert_string_equal(list.items->shortest.data, "run probe/other-value");
    assert_string_equal(list.items->includes.data, QUORUM
                        ": " QUORUM "\nreactions/digest: reactions/digest\nprobe/other-value: probe/other-value");
    tc_found_drop_members(&list);
    assert_int_equal(list.count, 1);
}

static void two_checks_stay_apart_although_they_break_one_rule(void **state)
{
    expect_entries(
        (const struct sighting[]){{TC_HARM_FORGERY, .id = "probe/value", .lacks = "votes value"},
                                  {TC_HARM_FORGERY, .id = "probe/key", .lacks = "signature", .led_to = QUORUM},
                                  {TC_HARM_SAFETY, .id = QUORUM},
                                  {TC_HARM_SAFETY, .id = "certificate-validity/sent/repeated-signer"},
                                  {0}},
        QUORUM "[probe/key] certificate-validity/sent/repeated-signer probe/value");
}

static void a_halt_joins_only_if_it_always_followed_a_wrong_step(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_SAFETY, .id = "rule"},
                                             {TC_HARM_HALT, .id = "always", .follows = "rule"},
                                             {TC_HARM_HALT, .id = "sometimes", .follows = "rule"},
                                             {TC_HARM_HALT, .id = "sometimes"},
                                             {TC_HARM_HALT, .id = "never"},
                                             {TC_HARM_CRASH, .id = "crash", .follows = "rule"},
                                             {0}},
                   "rule[always] crash sometimes never");
}

static void a_known_step_takes_in_no_new_finding(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_SAFETY, .id = "rule", .state = TC_FOUND_KNOWN},
                                             {TC_HARM_FORK, .id = "old", .follows = "rule", .state = TC_FOUND_KNOWN},
                                             {TC_HARM_FORK, .id = "new", .follows = "rule"},
                                             {0}},
                   "new old[rule]");
}

static void a_regression_or_a_failed_check_hides_in_no_entry(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_SAFETY, .id = QUORUM, .age = TC_AGE_OLDER},
                                             {TC_HARM_FORK, .id = "fork", .follows = QUORUM, .age = TC_AGE_INTRODUCED},
                                             {TC_HARM_SAFETY, .id = "checks/own", .follows = QUORUM},
                                             {TC_HARM_SAFETY, .id = "checks/own"},
                                             {TC_HARM_FORGERY, .id = "probe/proposals key", .lacks = "signature"},
                                             {0}},
                   "fork " QUORUM " checks/own probe/proposals key");
}

static void two_programs_have_two_entries(void **state)
{
    TC_AUTO(tc_found_list) list = {0};
    add_sighting(&list, &(struct sighting){TC_HARM_FORK, .id = "fork", .follows = QUORUM});
    add_sighting(&list, &(struct sighting){TC_HARM_SAFETY, .id = QUORUM});
    list.items[0].subject = "one.lua";
    list.items[1].subject = "other.lua";
    tc_found_group(&list);
    assert_int_equal(tc_found_count_entries(&list), 2);
}

static void rules_that_follow_each_other_are_one_entry(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_FORK, .id = "fork", .follows = "b"},
                                             {TC_HARM_SAFETY, .id = "a", .follows = "b"},
                                             {TC_HARM_SAFETY, .id = "b", .follows = "a"},
                                             {0}},
                   "fork[a][b]");
}

static void rules_that_are_broken_after_restarts_are_one_entry(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_SAFETY, .id = "vote/after-restart"},
                                             {TC_HARM_SAFETY, .id = "proposal/after-restart"},
                                             {TC_HARM_SAFETY, .id = "lock"},
                                             {TC_HARM_SAFETY, .id = "lock/after-restart"},
                                             {TC_HARM_HALT, .id = "halt"},
                                             {TC_HARM_HALT, .id = "halt/after-restart"},
                                             {0}},
                   "vote/after-restart[proposal/after-restart] lock[lock/after-restart] halt halt/after-restart");
}

static void a_changed_reaction_heads_no_group(void **state)
{
    expect_entries((const struct sighting[]){{TC_HARM_FORGERY, .id = "changed/first", .lacks = "signature"},
                                             {TC_HARM_FORGERY, .id = "probe/key", .lacks = "signature"},
                                             {TC_HARM_FORGERY, .id = "changed/second", .lacks = "signature"},
                                             {0}},
                   "changed/first probe/key[changed/second]");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_missing_check_its_vote_and_the_fork_are_one_entry),
        cmocka_unit_test(two_checks_stay_apart_although_they_break_one_rule),
        cmocka_unit_test(a_halt_joins_only_if_it_always_followed_a_wrong_step),
        cmocka_unit_test(a_known_step_takes_in_no_new_finding),
        cmocka_unit_test(a_regression_or_a_failed_check_hides_in_no_entry),
        cmocka_unit_test(two_programs_have_two_entries),
        cmocka_unit_test(rules_that_follow_each_other_are_one_entry),
        cmocka_unit_test(rules_that_are_broken_after_restarts_are_one_entry),
        cmocka_unit_test(a_changed_reaction_heads_no_group),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
