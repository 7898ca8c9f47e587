/* The sentences about a map of reactions. */
#include "reactions.h"

#include "oracles/facts/text.h"
#include "questions.h"
#include "view.h"

#include <string.h>

#define NAMES_SHOWN 4u
#define STEPS       "does " /* begins an answer that names the replica's steps */

/* An answer as a verb before the message, and as what the replica did before. */
static const struct verb {
    const char *answer, *present, *past;
} verbs[] = {
    {"accepted", "accepts", "accepted that"},
    {"refused", "refuses", "refused that"},
    {"blocks", "ignores the genuine message after", "ignored both that and the genuine message"},
    {"disconnects", "closes the connection after", "closed the connection"},
    {"crashes", "crashes on", "crashed"},
    {"survives", "shows no reaction to", "showed no reaction"},
    {"nothing", "shows no reaction to", "did nothing"},
};

/* A headline is the replica, `before`, the message and `after`. The last row is for kinds of a newer version. */
static const struct kind {
    const char *name, *before, *after, *means, *check;
} kinds[] = {
    {"crash", "crashes on", "", "A replica must drop an invalid message and carry on.",
     "Read the end of the replica's log in the report. Look for code that uses the field before it has validated it."},
    {"restart", "cannot start again after", "", "A replica must be able to start from whatever it has stored.",
     "Read the end of the replica's log in the report. Compare what it stores with what it expects when it starts."},
    {"forbidden", "accepts", ", although the rules forbid that",
     "Either the replica lacks a check, or the protocol file does not describe your protocol correctly.",
     "Look at the code that validates this field. If your protocol allows the message, correct the protocol file."},
    {"unchecked", "accepts", "", "With this change to the message, the replica skips the check of a signature.",
     "Look for an early return or an empty loop in the code that verifies the signatures of this type of message."},
    {NULL, "mishandles", "", "", "Look at the code that validates this type of message."},
};

static const struct verb *find_verb(const char *answer)
{
    for (size_t i = 0; i < sizeof verbs / sizeof *verbs; i++)
        if (strcmp(verbs[i].answer, answer) == 0)
            return &verbs[i];
    return NULL;
}

/* "does prepare commit" becomes "prepare and commit". The result belongs to `text`. */
static const char *list_steps(const char *answer, struct tc_buf *text)
{
    const char *at = strncmp(answer, STEPS, strlen(STEPS)) == 0 ? answer + strlen(STEPS) : answer;
    for (const char *space; (space = strchr(at, ' ')); at = space + 1)
        tc_buf_format(text, "%.*s and ", (int)(space - at), at);
    tc_buf_add(text, at);
    return tc_buf_get(text);
}

/* The file or the program that has the earlier answers. */
static const char *get_base(const json_t *result)
{
    const json_t *map = tc_reactions_of(result);
    return tc_json_string(map, tc_json_has(map, "against") ? "against" : "file");
}

const char *tc_reactions_describe_scene(const json_t *result, const char *scene)
{
    const char *text = tc_json_string(json_object_get(tc_reactions_of(result), "scenes"), scene);
    return *text ? text : scene;
}

void tc_reactions_add_name(const json_t *item, struct tc_buf *out)
{
    static const char *const parts[] = {"type", "field", "variant"};
    tc_buf_add(out, tc_json_string(item, tc_reactions_is_finding(item) ? "name" : "scene"));
    for (size_t i = 0; !tc_reactions_is_finding(item) && i < sizeof parts / sizeof *parts; i++)
        if (!tc_json_is(item, parts[i], "-"))
            tc_buf_format(out, " %s", tc_json_string(item, parts[i]));
}

/* ---- one item ---- */

/* The message as a noun phrase of one line, since a line end would begin a new entry of a summary. */
static void add_message(const json_t *item, struct tc_buf *out)
{
    TC_AUTO(tc_buf) text = {0};
    if (*tc_json_string(item, "text"))
        tc_buf_add(&text, tc_json_string(item, "text"));
    else if (tc_cell_is_of_type(item))
        tc_buf_format(&text, "the message \"%s\"", tc_json_string(item, "type"));
    else
        tc_buf_format(&text, "the message \"%s\" with the variant %s of \"%s\"", tc_json_string(item, "type"),
                      tc_json_string(item, "variant"), tc_json_string(item, "field"));
    tc_buf_escape(out, TC_ESCAPE_TSV, tc_buf_get(&text));
}

static void add_count_change(const json_t *cell, const char *message, struct tc_buf *out)
{
    const bool is_unreached = tc_json_is(cell, "answer", "unreached");
    if (tc_json_is(cell, "type", "-")) {
        tc_buf_format(out, "the cluster %s reaches the scene \"%s\"", is_unreached ? "no longer" : "now",
                      tc_json_string(cell, "scene"));
        return;
    }
    if (is_unreached || tc_json_is(cell, "before", "unreached")) {
        tc_buf_format(out, "the replicas %s send %s in the scene \"%s\"", is_unreached ? "no longer" : "now", message,
                      tc_json_string(cell, "scene"));
        return;
    }
    tc_probe_add_replica(cell, out);
    if (tc_json_is(cell, "answer", "none"))
        tc_buf_format(out, " no longer acts on %s, however many it gets", message);
    else
        tc_buf_format(out, " now acts on %s once it has %s of them", message, tc_json_string(cell, "answer"));
    if (tc_json_is(cell, "before", "none"))
        tc_buf_add(out, ". It did not act on them before");
    else
        tc_buf_format(out, ". It needed %s before", tc_json_string(cell, "before"));
}

/* NULL: the cell is about a message that the replica gets. */
static const char *find_occasion(const json_t *cell)
{
    if (tc_cell_is_of_type(cell) && tc_json_is(cell, "variant", "silence"))
        return "when it hears nothing more after";
    if (tc_cell_is_of_type(cell) && tc_json_is(cell, "variant", "restart"))
        return "when it is restarted after";
    return NULL;
}

static void add_answer_change(const json_t *cell, const char *message, struct tc_buf *out)
{
    const char *answer = tc_json_string(cell, "answer"), *before = tc_json_string(cell, "before");
    const char *occasion = find_occasion(cell);
    const struct verb *now = find_verb(answer), *earlier = find_verb(before);
    TC_AUTO(tc_buf) steps = {0}, steps_before = {0};
    if (strcmp(answer, "accepted") == 0 && strcmp(before, "blocks") == 0)
        earlier = find_verb("refused"); /* the kind of refusal does not matter here */
    tc_probe_add_replica(cell, out);
    if (occasion && !now)
        tc_buf_format(out, " now reacts with %s %s %s", list_steps(answer, &steps), occasion, message);
    else if (occasion)
        tc_buf_format(out, " now %s %s %s", strcmp(answer, "nothing") == 0 ? "does nothing" : answer, occasion,
                      message);
    else if (now)
        tc_buf_format(out, " now %s %s", now->present, message);
    else
        tc_buf_format(out, " now reacts with %s to %s", list_steps(answer, &steps), message);
    if (earlier)
        tc_buf_format(out, ". It %s before", earlier->past);
    else
        tc_buf_format(out, ". It reacted with %s before", list_steps(before, &steps_before));
}

static struct tc_buf *begin_sentence(struct tc_buf *out)
{
    tc_buf_add(out, out->len > 0 ? " " : "");
    return out;
}

static void add_traitors(const json_t *item, struct tc_buf *out)
{
    const long long traitors = tc_json_integer(item, "traitors");
    if (!tc_json_has(item, "tolerated") || tc_cell_is_of_type(item))
        return;
    begin_sentence(out);
    if (!tc_json_true(item, "tolerated"))
        tc_buf_add(out, "Making this message takes more traitors than the cluster must tolerate.");
    else if (traitors > 1)
        tc_buf_format(out, "turncoat sent a message that %lld traitors can forge. The cluster must tolerate that many.",
                      traitors);
    else
        tc_buf_add(out, "turncoat sent a message that a single traitor can forge.");
}

static void add_detail(const json_t *item, const char *before, struct tc_buf *out)
{
    const char *detail = tc_json_string(item, "detail");
    if (!*detail)
        return;
    tc_buf_add(begin_sentence(out), before);
    tc_buf_escape(out, TC_ESCAPE_TSV, detail);
    tc_buf_add(out, detail[strlen(detail) - 1] == '.' ? "" : ".");
}

/* "reactions.tsv:212, in the scene …" */
static void add_source(const json_t *result, const json_t *cell, struct tc_buf *out)
{
    if (tc_json_has(tc_reactions_of(result), "against"))
        tc_buf_format(out, "compared with %s", get_base(result));
    else if (tc_json_integer(cell, "line") > 0)
        tc_buf_format(out, "%s:%lld", get_base(result), (long long)tc_json_integer(cell, "line"));
    else
        tc_buf_add(out, get_base(result));
    tc_buf_format(out, ", in the scene \"%s\"", tc_reactions_describe_scene(result, tc_json_string(cell, "scene")));
}

static void explain_change(const json_t *result, const json_t *cell, const char *message, struct tc_summary *s)
{
    const json_t *map = tc_reactions_of(result);
    if (tc_cell_is_of_type(cell) && tc_json_is(cell, "variant", "count"))
        add_count_change(cell, message, &s->headline);
    else
        add_answer_change(cell, message, &s->headline);
    add_source(result, cell, &s->changed);
    if (!tc_json_has(map, "against") && !tc_json_true(map, "written"))
        tc_buf_add(&s->intended, tc_json_string(map, "update"));
    add_traitors(cell, &s->happened);
    add_detail(cell, tc_json_is(cell, "answer", "accepted") ? "The rule: " : "turncoat saw: ", &s->happened);
    tc_buf_add(&s->means, "This build reacts differently than the earlier one. Unless that was intended, look for a "
                          "check that was lost or changed.");
}

static void explain_open(const json_t *result, const json_t *cell, const char *message, struct tc_summary *s)
{
    if (tc_json_is(cell, "type", "-"))
        tc_buf_add(&s->headline, "turncoat could not check a scene of the map");
    else
        tc_buf_format(&s->headline, "turncoat could not check the reaction to %s", message);
    tc_buf_format(&s->happened, "The earlier answer is \"%s\" (", tc_json_string(cell, "before"));
    add_source(result, cell, &s->happened);
    tc_buf_add(&s->happened, ").");
    add_detail(cell, "There is no new answer: ", &s->happened);
    tc_buf_add(&s->check, "Try another --seed.");
    if (!tc_json_has(tc_reactions_of(result), "against"))
        tc_buf_add(&s->check, " If the protocol or the cluster has changed, run turncoat probe with --update.");
}

static void explain_finding(const json_t *result, const json_t *finding, const char *message, struct tc_summary *s)
{
    const struct kind *kind = kinds;
    while (kind->name && !tc_json_is(finding, "kind", kind->name))
        kind++;
    const char *occasion = tc_json_is(finding, "kind", "crash") ? find_occasion(finding) : NULL;
    tc_probe_add_replica(finding, &s->headline);
    if (occasion)
        tc_buf_format(&s->headline, " crashes %s %s", occasion, message);
    else
        tc_buf_format(&s->headline, " %s %s%s", kind->before, message, kind->after);
    tc_buf_format(&s->headline, " (finding %s)", tc_json_string(finding, "name"));
    tc_buf_format(&s->happened, "The scene was \"%s\".",
                  tc_reactions_describe_scene(result, tc_json_string(finding, "scene")));
    add_traitors(finding, &s->happened);
    add_detail(finding, tc_json_is(finding, "kind", "forbidden") ? "The rule: " : "turncoat saw: ", &s->happened);
    if (tc_json_integer(finding, "count") > 1)
        tc_buf_format(&s->happened, " This happened in %lld tests.", (long long)tc_json_integer(finding, "count"));
    if (tc_json_true(finding, "known"))
        tc_buf_add(&s->happened, " The earlier build did the same.");
    tc_buf_add(&s->means, kind->means);
    tc_buf_add(&s->check, kind->check);
}

void tc_reactions_explain(const json_t *result, const json_t *item, struct tc_summary *s)
{
    TC_AUTO(tc_buf) message = {0};
    add_message(item, &message);
    s->outcome = tc_reactions_judge(result, item);
    if (tc_reactions_is_finding(item))
        explain_finding(result, item, tc_buf_get(&message), s);
    else if (tc_cell_status_of(item) == TC_CELL_OPEN)
        explain_open(result, item, tc_buf_get(&message), s);
    else
        explain_change(result, item, tc_buf_get(&message), s);
}

void tc_reactions_describe(const json_t *result, const json_t *item, json_t *run)
{
    const json_t *map = tc_reactions_of(result);
    TC_AUTO(tc_summary) s = {0};
    tc_reactions_explain(result, item, &s);
    tc_buf_format(&s.headline, ".%s%s", s.happened.len > 0 ? " " : "", tc_buf_get(&s.happened));
    tc_json_set_text(run, "text", tc_buf_get(&s.headline));
    tc_json_set_text(run, "finding", tc_json_string(item, tc_reactions_is_finding(item) ? "name" : "status"));
    if (s.changed.len > 0 && !tc_json_has(map, "against")) {
        tc_json_set_text(run, "map", tc_json_string(map, "file"));
        tc_json_set(run, "map_line", json_integer(tc_json_integer(item, "line")));
    }
}

/* ---- the whole map ---- */

void tc_reactions_explain_pass(const json_t *result, struct tc_summary *s)
{
    const json_t *map = tc_reactions_of(result);
    if (!tc_json_true(map, "compared") && tc_json_has(map, "part")) {
        tc_buf_format(&s->headline, "turncoat asked %s, and found nothing", tc_json_string(map, "part"));
    } else if (!tc_json_true(map, "compared")) {
        tc_buf_add(&s->headline, "turncoat learned how the replicas react, and had no map to compare that with");
    } else if (tc_json_true(map, "written")) {
        tc_buf_add(&s->headline, "the map was updated, with ");
        tc_buf_counted(&s->headline, tc_reactions_count_cells(result, TC_CELL_CHANGED), "changed cell");
    } else if (tc_json_has(map, "against")) {
        tc_buf_format(&s->headline, "the replicas react as those of %s do", get_base(result));
    } else {
        tc_buf_format(&s->headline, "the replicas react as %s says", get_base(result));
    }
    tc_buf_add(begin_sentence(&s->happened), "The map has the answers to ");
    tc_buf_counted(&s->happened, tc_reactions_count_variants(result), "variant");
    tc_buf_add(&s->happened, ".");
}

void tc_reactions_add_sums(const json_t *result, struct tc_buf *out)
{
    const char *before = ": ";
    tc_buf_counted(out, json_array_size(tc_reactions_cells(result)), "cell");
    for (enum tc_cell_status status = 0; status < TC_CELL_STATUSES; status++) {
        const size_t count = tc_reactions_count_cells(result, status);
        if (count == 0)
            continue;
        tc_buf_format(out, "%s%s %s", before, tc_say_number(count).text, tc_cell_status_name(status));
        before = ", ";
    }
    if (json_array_size(tc_reactions_findings(result)) > 0) {
        tc_buf_add(out, "; ");
        tc_buf_counted(out, json_array_size(tc_reactions_findings(result)), "finding");
    }
}

void tc_reactions_add_reminder(const json_t *result, struct tc_buf *out)
{
    const char *file = tc_json_string(tc_reactions_of(result), "file");
    if (tc_reactions_is_recorded(result))
        tc_buf_format(tc_summary_entry(out),
                      "Commit %s. It records how your replicas react to messages, so that later runs notice a change.",
                      file);
    else if (tc_json_true(tc_reactions_of(result), "written"))
        tc_buf_format(tc_summary_entry(out), "Review the changes to %s, and commit it.", file);
    else
        return;
    if (tc_json_true(tc_reactions_of(result), "provisional") || json_array_size(tc_reactions_findings(result)) > 0)
        tc_buf_add(out, " Warning: it shows the holes that were found to all who can read the repository.");
}

/* Adds an entry with the keys of `names`, if there are any, and releases them. */
static void add_name_entry(const char *before, json_t *names, struct tc_buf *out)
{
    if (json_object_size(names) > 0)
        tc_buf_add(tc_summary_entry(out), before);
    tc_set_add_keys(names, NAMES_SHOWN, false, out);
    json_decref(names);
}

/* The fields that have cells with this status, as the keys of a new object. A skipped cell counts only if its
 * answer was stricter. */
static json_t *list_fields(const json_t *cells, enum tc_cell_status status)
{
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        TC_AUTO(tc_buf) name = {0};
        if (tc_cell_status_of(cell) != status || tc_json_is(cell, "type", "-"))
            continue;
        if (status == TC_CELL_SKIPPED && !tc_json_true(cell, "stricter"))
            continue;
        tc_buf_add(&name, tc_json_string(cell, "type"));
        if (!tc_cell_is_of_type(cell))
            tc_buf_format(&name, ".%s", tc_json_string(cell, "field"));
        json_object_set_new(names, tc_buf_get(&name), json_null());
    }
    return names;
}

void tc_reactions_add_notes(const json_t *result, struct tc_buf *out)
{
    const json_t *map = tc_reactions_of(result), *findings = tc_reactions_findings(result);
    if (tc_json_true(map, "compared")) {
        add_name_entry("The recorded reactions lack these fields, which 'turncoat probe --update' adds: ",
                       list_fields(tc_reactions_cells(result), TC_CELL_NEW), out);
        add_name_entry("The replicas now check these more strictly, which 'turncoat probe --update' records: ",
                       list_fields(tc_reactions_cells(result), TC_CELL_SKIPPED), out);
        add_name_entry("No longer in the messages: ", list_fields(tc_reactions_cells(result), TC_CELL_GONE), out);
    } else if (tc_json_has(map, "file") && !tc_json_true(map, "written")) {
        tc_buf_format(
            tc_summary_entry(out),
            "turncoat will record your replicas' reactions in %s once the probe finishes without a new finding.",
            tc_json_string(map, "file"));
    }
    json_t *waived = json_object(), *beyond = json_object();
    for (size_t i = 0; i < json_array_size(findings); i++) {
        const json_t *finding = json_array_get(findings, i);
        if (tc_reactions_judge(result, finding) == TC_SUMMARY_PASSED)
            json_object_set_new(tc_json_true(finding, "waived") ? waived : beyond, tc_json_string(finding, "name"),
                                json_null());
    }
    add_name_entry("Found, but waived: ", waived, out);
    add_name_entry("Found, but only with more traitors than the cluster must tolerate: ", beyond, out);
}

/* The types whose count is a number in no scene, as the keys of a new object. */
static json_t *list_silent_types(const json_t *cells)
{
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (tc_json_is(cell, "variant", "count") && tc_json_has(cell, "answer") && !tc_json_is(cell, "type", "-"))
            json_object_set_new(names, tc_json_string(cell, "type"), json_null());
    }
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (strspn(tc_json_string(cell, "answer"), "0123456789") > 0)
            json_object_del(names, tc_json_string(cell, "type"));
    }
    return names;
}

void tc_reactions_add_unreached(const json_t *result, struct tc_buf *out)
{
    const json_t *cells = tc_reactions_cells(result);
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(cells); i++) {
        const json_t *cell = json_array_get(cells, i);
        if (tc_json_is(cell, "type", "-") && tc_json_is(cell, "answer", "unreached"))
            json_object_set_new(names, tc_json_string(cell, "scene"), json_null());
    }
    add_name_entry("scenes that the cluster did not reach: ", names, out);
    add_name_entry("changes to these message types, because even a valid message had no repeatable effect: ",
                   list_silent_types(cells), out);
}
