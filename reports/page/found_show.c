/* A finding is shown as a row and a list of facts. Each format only chooses among the facts, and lays them out. */
#include "found_show.h"

#include "reports/document/idioms.h"
#include "reports/document/names.h"
#include "reports/findings/groups.h"
#include "summary.h"

#include <ctype.h>
#include <string.h>
#include <unistd.h>

#define DETAILED_MAX 8u  /* findings of which a terminal shows more than the SHORT facts */
#define FOLDS_MAX    50u /* findings with facts in Markdown, since GitHub limits the size of a summary */
#define FIXED_MAX    3u  /* regression tests with a row on a terminal; more are only counted */
#define ALSO         "also failed"

void tc_found_copy(const struct tc_found_list *from, struct tc_found_list *to)
{
    json_auto_t *findings = tc_found_write(from);
    tc_found_read(findings, to);
    to->is_incomplete |= from->is_incomplete || !findings;
}

const struct tc_found *tc_found_gravest(const struct tc_found_list *list)
{
    return list->count > 0 && list->items[0].state < TC_FOUND_INCONCLUSIVE ? &list->items[0] : NULL;
}

bool tc_found_is_change(const struct tc_found *found)
{
    return strncmp(tc_buf_get(&found->id), TC_FOUND_CHANGED, strlen(TC_FOUND_CHANGED)) == 0;
}

/* ---- words ---- */

static void add_gravest(const struct tc_found *found, const char *subject, struct tc_buf *out)
{
    static const char *const nouns[TC_HARM_COUNT] = {[TC_HARM_FORK] = "a fork",
                                                     [TC_HARM_SAFETY] = "a broken safety rule",
                                                     [TC_HARM_FORGERY] = "an accepted forgery",
                                                     [TC_HARM_CRASH] = "a crash",
                                                     [TC_HARM_HALT] = "a halt",
                                                     [TC_HARM_OTHER] = "a weakness"};
    tc_buf_format(out, ". %s is %s", subject, tc_found_is_change(found) ? "a changed reaction" : nouns[found->harm]);
    if (found->oracle.len > 0)
        tc_buf_format(out, " (oracle %s)", tc_buf_get(&found->oracle));
}

void tc_found_count(const struct tc_found_list *list, struct tc_buf *out)
{
    uint32_t counts[TC_FOUND_STATE_COUNT] = {0};
    for (uint32_t i = 0; i < list->count; i++)
        counts[list->items[i].state] += !tc_found_is_member(&list->items[i]);
    bool has_noun = list->count == 0 || !tc_found_fails(&list->items[0]);
    tc_buf_add(out, has_noun ? "no new finding" : "");
    for (enum tc_found_state state = 0; state < TC_FOUND_STATE_COUNT; state++) {
        if (counts[state] == 0)
            continue;
        tc_buf_format(out, "%s%u %s", has_noun ? ", " : "", counts[state], tc_found_state_name(state));
        if (!has_noun)
            tc_buf_add(out, counts[state] == 1 ? " finding" : " findings");
        has_noun = true;
    }
    if (!tc_found_gravest(list))
        return;
    const char *subject = tc_found_fails(&list->items[list->count - 1]) ? "The gravest" : "The first";
    add_gravest(&list->items[0], tc_found_count_entries(list) == 1 ? "It" : subject, out);
}

static void add_traitors(const struct tc_found *found, struct tc_buf *out)
{
    if (!found->has_traitors)
        return;
    if (found->traitors > 1)
        tc_buf_format(out, " %u traitors suffice.", found->traitors);
    else
        tc_buf_add(out, found->traitors == 1 ? " One traitor suffices." : " It needs no traitor.");
}

static const char *get_headline(const struct tc_found *found)
{
    return tc_buf_get(found->headline.len > 0 ? &found->headline : &found->id);
}

/* "node2 crashed (oracle crashes). One traitor suffices. Seen in 3 cases." */
static void add_row_text(const struct tc_found *found, struct tc_buf *out)
{
    const size_t cases = json_array_size(found->cases);
    tc_buf_format(out, "%s.", get_headline(found));
    if (found->state != TC_FOUND_FIXED && found->state != TC_FOUND_UNMARKED)
        add_traitors(found, out);
    if (cases == 1)
        tc_buf_format(out, " Seen in \"%s\".", json_string_value(json_array_get(found->cases, 0)));
    else if (cases > 1)
        tc_buf_format(out, " Seen in %zu cases.", cases);
}

/* "turncoat/findings/halt.lua, until 2027-03-01". The file of a new finding is not committed yet. */
static void add_standing(const struct tc_found *found, struct tc_buf *out)
{
    if (found->state != TC_FOUND_NEW)
        tc_buf_add(out, tc_buf_get(found->state == TC_FOUND_WAIVED ? &found->id : &found->file));
    tc_buf_format(out, "%s%s", out->len > 0 && found->status.len > 0 ? ", " : "", tc_buf_get(&found->status));
}

static void add_rates(const struct tc_found *found, struct tc_buf *out)
{
    tc_buf_format(out, "%u of %u runs of this build show it", found->rate.shown, found->rate.runs);
    if (found->age != TC_AGE_UNTRIED)
        tc_buf_format(out, ", and %u of %u of the base build", found->base_rate.shown, found->base_rate.runs);
    tc_buf_add(out, ".");
}

/* ---- facts ---- */

enum fact {
    HAPPENED,
    LAST_WORDS,
    LOGGED,
    SEQUEL,
    FIRST_STEP,
    CHECK,
    INCLUDES,
    CASES,
    RATES,
    AGE,
    CAUSE,
    NAME,
    REPEAT,
    SHORTEST,
    BISECT,
    FACT_COUNT
};

#define BIT(fact) (1u << (fact))
#define ALL       (BIT(FACT_COUNT) - 1)
#define SHORT     (BIT(LAST_WORDS) | BIT(FIRST_STEP) | BIT(INCLUDES) | BIT(AGE) | BIT(NAME) | BIT(REPEAT) | BIT(SHORTEST))

/* A terminal wraps TC_DOC_TEXT, and each line of a TC_DOC_SPAN. The label of AGE is the age itself. */
static const struct {
    const char *label;
    enum tc_doc_kind kind;
} facts[FACT_COUNT] = {
    [HAPPENED] = {"what happened", TC_DOC_TEXT},
    [LAST_WORDS] = {"last words", TC_DOC_CODE},
    [LOGGED] = {"only these runs logged", TC_DOC_CODE},
    [SEQUEL] = {"could follow", TC_DOC_TEXT},
    [FIRST_STEP] = {"first mistake", TC_DOC_TEXT},
    [CHECK] = {"what to check", TC_DOC_TEXT},
    [INCLUDES] = {"includes", TC_DOC_SPAN},
    [CASES] = {"cases", TC_DOC_TEXT},
    [RATES] = {"how often", TC_DOC_TEXT},
    [AGE] = {NULL, TC_DOC_TEXT},
    [CAUSE] = {"cause", TC_DOC_CODE},
    [NAME] = {"name", TC_DOC_CODE},
    [REPEAT] = {"repeat", TC_DOC_COMMAND},
    [SHORTEST] = {"shortest", TC_DOC_COMMAND},
    [BISECT] = {"bisect", TC_DOC_COMMAND},
};

/* Adds the text of a fact, if the finding has it, and returns its label. */
static const char *read_fact(const struct tc_found *found, enum fact fact, struct tc_buf *out)
{
    const struct tc_buf *const texts[FACT_COUNT] = {[HAPPENED] = &found->happened,
                                                    [LAST_WORDS] = &found->last_words,
                                                    [LOGGED] = &found->logged,
                                                    [CHECK] = &found->check,
                                                    [CAUSE] = &found->id,
                                                    [NAME] = &found->name,
                                                    [REPEAT] = &found->repeat,
                                                    [BISECT] = &found->bisect,
                                                    [FIRST_STEP] = &found->first_step,
                                                    [INCLUDES] = &found->includes,
                                                    [SHORTEST] = &found->shortest};
    const bool has_age = found->age != TC_AGE_UNTRIED;
    if (texts[fact])
        tc_buf_add(out, tc_buf_get(texts[fact]));
    else if (fact == SEQUEL && !tc_found_is_change(found))
        tc_buf_add(out, tc_harm_sequel(found->harm));
    else if ((fact == AGE && has_age) || (fact == RATES && !has_age && found->rate.runs > 1))
        add_rates(found, out);
    else if (fact == CASES && json_array_size(found->cases) > 1)
        for (size_t i = 0; i < json_array_size(found->cases); i++)
            tc_buf_format(out, "%s%s", i > 0 ? ", " : "", json_string_value(json_array_get(found->cases, i)));
    return fact == AGE ? tc_age_name(found->age) : facts[fact].label;
}

/* `margin` is the terminal's column at which the labels begin. */
static void add_fact(struct tc_doc *pairs, const char *label, enum tc_doc_kind kind, const char *text, size_t margin)
{
    struct tc_doc *pair = tc_doc_pair(pairs, NULL, NULL);
    struct tc_doc *terminal = tc_doc_only(pair, TC_TERMINAL), *rich = tc_doc_only(pair, TC_PAGE | TC_MARKDOWN);
    tc_doc_text(tc_doc_only(tc_doc_title(pair), TC_TERMINAL), label);
    tc_doc_format(tc_doc_only(tc_doc_title(pair), TC_PAGE | TC_MARKDOWN), "%c%s", toupper(*label), label + 1);
    if (strlen(label) >= pair->width)
        pair->width = (unsigned)strlen(label) + 1;
    if (kind == TC_DOC_TEXT || kind == TC_DOC_SPAN)
        tc_doc_wrap(terminal, text, TC_SUMMARY_COLUMNS - margin - pair->width - 1);
    if (kind == TC_DOC_TEXT) {
        tc_doc_text(rich, text);
    } else if (kind == TC_DOC_COMMAND) {
        tc_doc_add(pair, TC_DOC_COMMAND, text);
    } else {
        for (size_t len; *text; text += len + (text[len] == '\n')) {
            len = strcspn(text, "\n");
            tc_doc_addf(tc_doc_add(kind == TC_DOC_SPAN ? rich : pair, TC_DOC_GROUP, NULL), kind, "%.*s", (int)len,
                        text);
        }
    }
}

/* Adds the chosen facts, and returns their pairs. */
static struct tc_doc *add_facts(struct tc_doc *parent, const struct tc_found *found, unsigned chosen, size_t margin)
{
    struct tc_doc *pairs = tc_doc_pairs(parent, TC_SUMMARY_LABEL_WIDTH);
    for (enum fact fact = 0; fact < FACT_COUNT; fact++) {
        TC_AUTO(tc_buf) text = {0};
        const char *label = read_fact(found, fact, &text);
        if ((chosen & BIT(fact)) && text.len > 0)
            add_fact(pairs, label, facts[fact].kind, tc_buf_get(&text), margin);
    }
    return pairs;
}

void tc_found_show_first(struct tc_doc *parent, const struct tc_found *found)
{
    TC_AUTO(tc_buf) text = {0};
    struct tc_doc *pairs = add_facts(parent, found, BIT(LAST_WORDS) | BIT(LOGGED), 0);
    const char *label = read_fact(found, SEQUEL, &text);
    if (text.len > 0)
        add_traitors(found, &text);
    add_fact(pairs, label, TC_DOC_TEXT, tc_buf_get(&text), pairs->indent);
}

/* ---- plain text ---- */

/* Each line gets the label, so that no quoted text begins a line. Frees the text. */
static void move_lines(const char *label, struct tc_buf *text, struct tc_buf *out)
{
    for (const char *at = tc_buf_get(text); *at; at += strspn(at, "\n")) {
        const size_t len = strcspn(at, "\n");
        tc_buf_format(tc_summary_entry(out), "%s: ", label);
        tc_buf_escape_bytes(out, TC_ESCAPE_TERMINAL, at, len);
        at += len;
    }
    tc_buf_free(text);
}

void tc_found_add_lines(const struct tc_found *found, struct tc_buf *out)
{
    struct tc_buf text = {0};
    add_row_text(found, &text);
    move_lines(tc_harm_name(found->harm), &text, out);
    add_standing(found, &text);
    move_lines(tc_found_state_name(found->state), &text, out);
    for (enum fact fact = 0; tc_found_fails(found) && fact < FACT_COUNT; fact++)
        move_lines(read_fact(found, fact, &text), &text, out);
}

static bool is_in_case(const struct tc_found *found, const char *name)
{
    const size_t len = strlen(TC_FOUND_CASE);
    for (size_t i = 0; i < json_array_size(found->cases); i++)
        if (strcmp(json_string_value(json_array_get(found->cases, i)), name) == 0)
            return true;
    return strncmp(name, TC_FOUND_CASE, len) == 0 && strcmp(name + len, tc_buf_get(&found->name)) == 0;
}

void tc_found_show_tests(struct tc_doc *parent, const struct tc_found_list *list, const char *name)
{
    for (uint32_t i = 0; i < list->count; i++) {
        if (name && !is_in_case(&list->items[i], name))
            continue;
        tc_found_add_lines(&list->items[i], tc_doc_buf(tc_doc_add(parent, TC_DOC_LISTING, NULL)));
        tc_doc_add(parent, TC_DOC_GAP, NULL);
    }
}

/* ---- rows ---- */

struct rows {
    const struct tc_found_list *list;
    const struct tc_found_view *view;
    struct tc_doc *terminal, *page;   /* the latter is also shown in Markdown */
    unsigned state_width, harm_width; /* on a terminal */
};

static void add_state(struct tc_doc *parent, const struct rows *rows, enum tc_found_state state)
{
    enum tc_tone tone = state < TC_FOUND_INCONCLUSIVE ? TC_TONE_BAD : TC_TONE_INFO;
    if (state == TC_FOUND_INCONCLUSIVE || state == TC_FOUND_UNMARKED)
        tone = TC_TONE_WARN;
    else if (state == TC_FOUND_FIXED)
        tone = TC_TONE_GOOD;
    tc_doc_status(parent, tone, rows->view->has_states ? tc_found_state_name(state) : ALSO);
}

/* Returns the place behind the state and the harm. */
static struct tc_doc *begin_line(const struct rows *rows, enum tc_found_state state, const char *harm)
{
    struct tc_doc *line = tc_doc_pair(tc_doc_pairs(rows->terminal, rows->state_width), NULL, NULL);
    struct tc_doc *rest = tc_doc_pairs(line, rows->harm_width);
    add_state(tc_doc_title(line), rows, state);
    rest->indent = 0;
    return tc_doc_pair(rest, harm, NULL);
}

static bool shares_first_run(const struct rows *rows, const struct tc_found *found)
{
    const struct tc_found *first = rows->list->items;
    return found != first && strcmp(tc_buf_get(&found->repeat), tc_buf_get(&first->repeat)) == 0;
}

/* The facts for a terminal. What could follow is said once for each harm. The broken rule after the forks is
 * explained, too, because it often is their cause, and leads to the code. */
static unsigned choose_facts(const struct rows *rows, uint32_t at)
{
    const struct tc_found *found = &rows->list->items[at];
    unsigned chosen = at == 0 && rows->view->has_states ? ALL & ~BIT(CAUSE) : SHORT;
    if (!tc_found_fails(found) || found->state == TC_FOUND_UNMARKED)
        return BIT(INCLUDES);
    if (found->state == TC_FOUND_INCONCLUSIVE)
        return BIT(REPEAT);
    if (at < DETAILED_MAX)
        chosen |= BIT(LOGGED) | BIT(BISECT) | (found->includes.len > 0 ? BIT(CHECK) : 0);
    if (found->rate.shown < found->rate.runs)
        chosen |= BIT(RATES);
    if (at > 0 && found->harm != found[-1].harm && rows->view->has_states)
        chosen |= BIT(SEQUEL);
    if (found->age == TC_AGE_UNTRIED)
        chosen &= ~BIT(BISECT);
    if (at > 0 && found->harm == TC_HARM_SAFETY && found[-1].harm == TC_HARM_FORK)
        chosen |= BIT(HAPPENED) | BIT(CHECK);
    if (shares_first_run(rows, found))
        chosen &= ~(BIT(REPEAT) | BIT(LOGGED));
    if (tc_found_is_change(found)) /* the summary says how to accept it */
        chosen &= ~BIT(CHECK);
    return chosen;
}

static void add_terminal_row(const struct rows *rows, uint32_t at)
{
    const struct tc_found *found = &rows->list->items[at];
    const size_t margin = rows->state_width + rows->harm_width + 4;
    struct tc_doc *line = begin_line(rows, found->state, tc_harm_name(found->harm));
    TC_AUTO(tc_buf) text = {0}, standing = {0};
    if (rows->view->is_first_told && shares_first_run(rows, found))
        tc_buf_format(&text, "%s.", get_headline(found));
    else
        add_row_text(found, &text);
    const size_t end = strlen(get_headline(found)) + 1;
    if (end < text.len && end + margin <= TC_SUMMARY_COLUMNS && text.len + margin > TC_SUMMARY_COLUMNS)
        text.data[end] = '\n'; /* a row of two lines breaks after its headline */
    add_standing(found, &standing);
    tc_doc_wrap(line, tc_buf_get(&text), TC_SUMMARY_COLUMNS - margin);
    tc_doc_wrap(line, tc_buf_get(&standing), TC_SUMMARY_COLUMNS - margin);
    struct tc_doc *pairs = add_facts(line, found, choose_facts(rows, at), margin);
    pairs->indent = 0;
    if (rows->view->has_states && found->state < TC_FOUND_INCONCLUSIVE && shares_first_run(rows, found))
        tc_doc_pair(pairs, facts[REPEAT].label, "as for the first finding");
}

/* Links to the page of the finding's run, if there is one below OUT. */
static void add_run_link(struct tc_doc *pairs, const struct tc_found *found, const char *page_dir)
{
    TC_AUTO(tc_buf) page = {0}, path = {0};
    size_t len = strlen(page_dir); /* becomes that of "OUT/" */
    for (unsigned slashes = 0; len > 0; len--)
        if (page_dir[len - 1] == '/' && ++slashes == 2)
            break;
    tc_buf_format(&page, "%s/report.html", tc_buf_get(&found->directory));
    if (strncmp(tc_buf_get(&page), page_dir, len) == 0 && access(tc_buf_get(&page), F_OK) == 0) {
        tc_buf_format(&path, "../../%s", tc_buf_get(&page) + len);
        tc_doc_link(tc_doc_pair(pairs, "Run", NULL), tc_buf_get(&path), tc_buf_get(&found->directory));
    }
}

static void add_page_row(const struct rows *rows, uint32_t at)
{
    const struct tc_found *found = &rows->list->items[at];
    struct tc_doc *row = tc_doc_styled(rows->page, TC_DOC_GROUP, "found", NULL);
    struct tc_doc *line = tc_doc_add(row, TC_DOC_PARAGRAPH, NULL);
    add_state(line, rows, found->state);
    tc_doc_text(line, " ");
    tc_doc_add(line, TC_DOC_STRONG, tc_harm_name(found->harm));
    tc_doc_text(line, " ");
    add_row_text(found, tc_doc_buf(tc_doc_add(line, TC_DOC_SPAN, NULL)));
    add_standing(found, tc_doc_buf(tc_doc_styled(row, TC_DOC_PARAGRAPH, "fine", NULL)));
    const bool is_open = !rows->view->is_brief && at == 0 && tc_found_fails(found);
    if (!is_open && found->last_words.len > 0) /* the headlines of all crashes are alike */
        tc_doc_add(tc_doc_styled(row, TC_DOC_PARAGRAPH, "fine", NULL), TC_DOC_CODE, tc_buf_get(&found->last_words));
    if (rows->view->is_brief) {
        tc_doc_styled(row, TC_DOC_PARAGRAPH, "fine", found->state == TC_FOUND_NEW ? tc_buf_get(&found->name) : "");
        return;
    }
    struct tc_doc *fold = tc_doc_add(row, TC_DOC_FOLD, found->name.len > 0 ? tc_buf_get(&found->name) : "Details");
    struct tc_doc *pairs = add_facts(fold, found, ALL & ~BIT(NAME), 0);
    fold->is_open = is_open;
    fold->formats = at < FOLDS_MAX && tc_found_fails(found) ? TC_PAGE | TC_MARKDOWN : TC_PAGE;
    if (rows->view->page_dir)
        add_run_link(pairs, found, rows->view->page_dir);
}

/* A fixed finding that was not tried keeps its row, which says why. */
static bool is_regression_test(const struct tc_found *found)
{
    return found->state == TC_FOUND_FIXED && found->rate.runs > 0;
}

static void widen_column(unsigned *width, const char *word)
{
    if (strlen(word) >= *width)
        *width = (unsigned)strlen(word) + 1;
}

void tc_found_show(struct tc_doc *parent, const struct tc_found_list *findings, const struct tc_found_view *view)
{
    TC_AUTO(tc_found_list) entries = {0};
    const struct tc_found_list *list = &entries;
    tc_found_copy(findings, &entries);
    tc_found_drop_members(&entries);
    struct tc_doc *all = tc_doc_styled(parent, TC_DOC_GROUP, "findings", NULL);
    struct rows rows = {.list = list, .view = view, .state_width = view->has_states ? 0 : TC_SUMMARY_LABEL_WIDTH};
    uint32_t end = view->is_first_told, tests = 0;
    rows.terminal = tc_doc_only(all, TC_TERMINAL);
    rows.page = tc_doc_only(all, TC_PAGE | TC_MARKDOWN);
    for (; end < list->count && (view->has_states || tc_found_fails(&list->items[end])); end++) {
        widen_column(&rows.state_width, tc_found_state_name(list->items[end].state));
        widen_column(&rows.harm_width, tc_harm_name(list->items[end].harm));
        tests += is_regression_test(&list->items[end]);
    }
    for (uint32_t at = view->is_first_told; at < end; at++) {
        if (tests <= FIXED_MAX || !is_regression_test(&list->items[at]))
            add_terminal_row(&rows, at);
        add_page_row(&rows, at);
    }
    if (tests > FIXED_MAX)
        tc_doc_format(begin_line(&rows, TC_FOUND_FIXED, ""), "%u findings pass as regression tests.", tests);
    if (list->is_incomplete)
        tc_doc_add(all, TC_DOC_PARAGRAPH, "There were more findings than this list can hold.");
    tc_doc_name_replicas(all, NULL); /* the texts have the names already */
}
