/* A hunt as tests: one for each strategy and oracle, so that the names do not depend on the result. */
#include "document.h"

#include "oracles/facts/oracle.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

struct cases {
    const struct tc_hunt_result *hunt;
    const char *dir; /* the hunt's directory */
    struct tc_doc *suite;
};

static void add_failure(const struct cases *c, struct tc_doc *test, const struct tc_hunt_group *g, uint32_t strategy)
{
    tc_doc_outcome(test, TC_CASE_FAILED, "violated", g->text);
    tc_hunt_describe_group(test, c->hunt, g, c->dir);
    tc_doc_addf(test, TC_DOC_PARAGRAPH,
                "runs of this strategy with this violation: %" PRIu64 ", the first is run %" PRIu64,
                g->by[strategy].runs, g->by[strategy].index);
    tc_doc_case_line(test, "hunt: ", c->hunt->command);
    for (uint32_t i = 0; i < c->hunt->group_count; i++) {
        const struct tc_hunt_group *other = &c->hunt->groups[i];
        if (other == g || strcmp(other->oracle, g->oracle) != 0 || other->by[strategy].runs == 0)
            continue;
        tc_doc_add(test, TC_DOC_GAP, NULL);
        tc_hunt_describe_group(test, c->hunt, other, c->dir);
    }
}

/* The first group that this oracle found with this strategy. */
static const struct tc_hunt_group *find_first_group(const struct tc_hunt_result *r, const char *oracle,
                                                    uint32_t strategy)
{
    const struct tc_hunt_group *first = NULL;
    for (uint32_t i = 0; i < r->group_count; i++) {
        const struct tc_hunt_group *g = &r->groups[i];
        if (strcmp(g->oracle, oracle) == 0 && g->by[strategy].runs > 0 &&
            (!first || g->by[strategy].index < first->by[strategy].index))
            first = g;
    }
    return first;
}

static void add_case(const struct cases *c, uint32_t strategy, const char *oracle)
{
    const struct tc_hunt_result *r = c->hunt;
    const struct tc_hunt_sum *sum = &r->strategies[strategy].sum;
    const struct tc_hunt_group *g = find_first_group(r, oracle, strategy);
    char name[2 * TC_NAME_MAX], why[sizeof r->strategies->cannot + 32];
    snprintf(name, sizeof name, "%s %s", r->strategies[strategy].name, oracle);
    struct tc_doc *test = tc_doc_case(c->suite, &(struct tc_case){.name = name, .seconds = (double)sum->busy_ns / 1e9});
    if (g) {
        add_failure(c, test, g, strategy);
    } else if (r->strategies[strategy].cannot[0]) {
        snprintf(why, sizeof why, "it can do nothing here: %s", r->strategies[strategy].cannot);
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, why);
    } else if (sum->effective == 0) {
        tc_doc_outcome(test, TC_CASE_SKIPPED, NULL, "no fault took effect in any run: nothing was tested");
    }
}

static void add_error(struct tc_doc *suite, const char *name, const char *message)
{
    tc_doc_outcome(tc_doc_case(suite, &(struct tc_case){.name = name, .group = "hunt"}), TC_CASE_ERROR, NULL, message);
}

static void add_note(void *output, const char *label, const char *text)
{
    tc_doc_addf(output, TC_DOC_LISTING, "%s: %s", label, text);
}

void tc_hunt_describe_tests(struct tc_doc *root, const struct tc_hunt_result *r, const struct tc_found_list *findings,
                            const char *dir)
{
    char name[sizeof "hunt " + sizeof r->name];
    snprintf(name, sizeof name, "hunt %s", r->name);
    const struct cases c = {.hunt = r, .dir = dir, .suite = tc_doc_suite(root, name, r->seconds, NULL)};
    const struct tc_protocol *protocol = tc_protocol_find(r->protocol);
    for (uint32_t i = 0; i < r->strategy_count; i++)
        for (size_t k = 0; tc_oracle_at(protocol, k); k++)
            if (!tc_oracle_at(protocol, k)->needs_simulation || !tc_hunt_has_processes(r))
                add_case(&c, i, tc_oracle_at(protocol, k)->name);
    if (r->error[0])
        add_error(c.suite, "all runs ended in order", r->error);
    else if (tc_hunt_exit_code(r) == 3 && tc_hunt_has_processes(r))
        add_error(c.suite, "the hunt is conclusive", tc_hunt_why(r));
    struct tc_doc *output = tc_doc_add(c.suite, TC_DOC_OUTPUT, NULL);
    tc_found_show_tests(output, findings, NULL);
    tc_hunt_add_effort(r, tc_doc_buf(tc_doc_line(output, 0)));
    tc_hunt_notes(r, add_note, output);
}
