/* A number gets a name only in one of the forms below, because a wrong name is worse than a number. A new sentence
 * needs no entry if it says "replica 1" or "replicas 1, 2". Text in quotes is never changed. */
#include "replica_names.h"

#include "proxy/base/names.h"
#include "proxy/base/words.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS "0123456789"
#define RANGE  "–"

#define VERBATIM_CUT_MIN 80u /* bytes of a user's text that identify it where a report has cut the rest */

/* The first form that matches at the beginning of a word is used. In a pattern, these characters are special:
 *
 *   #  one node               *  a list of nodes: "0, 2–7 and c1"       %  a number that is no node
 *   ~  drops the text so far  !  a fault's verb and its messages        >  the rest is a program's own output */
static const struct form {
    const char *pattern;
    const char *context; /* must occur in the text; NULL: any text */
} forms[] = {
    {"replica ~#", NULL},
    {"node ~#", NULL},
    {"replicas % to %", NULL},
    {"replicas ~*", NULL},
    {"nodes ~*", NULL},
    {"signer #", NULL},
    {"traitor #", NULL},
    {"#→#", NULL},
    {"# → #", NULL},
    {"# – # refused", NULL},
    {"# – # closed", NULL},
    {"# – # broke", NULL},
    {"# – # is not up", NULL},
    {"# ↔ *", NULL},
    {"link between # and #", NULL},
    {"link from # to #", NULL},
    {"turncoat! from * to *", NULL},
    {"turncoat! from % nodes to *", NULL},
    {"turncoat! from *", NULL},
    {"turncoat! to *", NULL},
    {"from % to %", NULL},
    {"from *", "two values have a quorum of "},
    {"from *", " of view "},
    {"had those of %", NULL},
    {"offered those of %", NULL},
    {"that of #", ": it has th"},
    {"those of *", ": it has th"},
    {"s, only to *", NULL},
    {"likewise *", NULL},
    {"cut off: *", NULL},
    {"cut: *", NULL},
    {"accountability: blamed *", NULL},
    {"distinct members (*)", NULL},
    {"with a valid signature (*)", NULL},

    {"view %", NULL},
    {"round %", NULL},
    {"epoch %", NULL},
    {"height %", NULL},
    {"sequence %", NULL},

    {"last output:>", NULL},
    {"code %: >", NULL},
    {"signal %: >", NULL},
    {"incarnation %: >", NULL},
    {"failed assertion: >", NULL},
    {"cannot continue: >", NULL},
    {"continued without it: >", NULL},
    {"had reported: >", NULL},
    {"stopped responding: >", NULL},
    {"is stopped: >", NULL},
    {"it exited: >", NULL},
    {"it halted: >", NULL},
    {"it panicked: >", NULL},
    {"exits: >", NULL},
    {"halts: >", NULL},
    {"panics: >", NULL},
    {"panic: >", NULL},
};

static const char *const fault_verbs[] = {" dropped",  " delayed",   " duplicated", " reordered",
                                          " replaced", " held back", " injected",   NULL};
/* A number before one of these words is a quantity. */
static const char *const units[] = {" more", " other", " others", " times", " replicas", " nodes", " s",
                                    " ms",   " us",    " ns",     " bytes", " %",        NULL};

static json_t *current;

const json_t *tc_names_list(const json_t *names)
{
    return json_is_object(names) ? json_object_get(names, TC_NAMES_KEY) : names;
}

bool tc_names_are_valid(const json_t *names)
{
    names = tc_names_list(names);
    const size_t count = json_array_size(names);
    if (count == 0 || count > TC_REPLICAS_MAX)
        return false;
    for (size_t i = 0; i < count; i++) {
        if (!tc_is_replica_name(json_string_value(json_array_get(names, i))))
            return false;
        for (size_t k = 0; k < i; k++)
            if (json_equal(json_array_get(names, i), json_array_get(names, k)))
                return false;
    }
    return true;
}

json_t *tc_names_of(const json_t *result)
{
    if (!tc_names_are_valid(result))
        return NULL;
    return tc_json_has(result, TC_VERBATIM_KEY) ? (json_t *)result : json_object_get(result, TC_NAMES_KEY);
}

void tc_names_store(json_t *result, const json_t *names)
{
    if (tc_names_are_valid(names))
        tc_json_set(result, TC_NAMES_KEY, json_deep_copy(tc_names_list(names)));
    if (tc_json_has(names, TC_VERBATIM_KEY))
        tc_json_set(result, TC_VERBATIM_KEY, json_deep_copy(json_object_get(names, TC_VERBATIM_KEY)));
}

static void list_if_changed(json_t *result, const char *text)
{
    TC_AUTO(tc_buf) named = {0};
    tc_names_apply(result, text, &named);
    if (strcmp(tc_buf_get(&named), text) != 0) {
        if (!tc_json_has(result, TC_VERBATIM_KEY))
            tc_json_set(result, TC_VERBATIM_KEY, json_array());
        json_array_append_new(json_object_get(result, TC_VERBATIM_KEY), tc_json_text(text));
    }
}

void tc_names_keep_verbatim(json_t *result, const char *text)
{
    TC_AUTO(tc_buf) line = {0};
    tc_buf_escape(&line, TC_ESCAPE_TERMINAL, text); /* as a summary has it */
    list_if_changed(result, text);
    list_if_changed(result, tc_buf_get(&line));
}

const char *tc_names_node(const json_t *names, uint32_t node, char buffer[static 8])
{
    const char *name = json_string_value(json_array_get(tc_names_list(names), node));
    return name ? name : tc_node_name(node, buffer);
}

void tc_names_legend(const json_t *names, struct tc_buf *out)
{
    names = tc_names_list(names);
    const size_t count = tc_names_are_valid(names) ? json_array_size(names) : 0;
    for (size_t i = 0; i < count; i++)
        tc_buf_format(out, "%s%zu = %s", i > 0 ? ", " : "", i, json_string_value(json_array_get(names, i)));
}

static bool begins_with_word(const char *text, const char *const *words)
{
    for (; *words; words++)
        if (tc_has_prefix(text, *words) && !isalnum((unsigned char)text[strlen(*words)]))
            return true;
    return false;
}

/* False for the first digits of a digest, an address, a path, a longer number or a quantity. */
static bool is_node_end(const char *end)
{
    if (*end && strchr(".,:", *end))
        return !isalnum((unsigned char)end[1]);
    if (*end && (isalpha((unsigned char)*end) || strchr("/-_%", *end)))
        return false;
    if (*end == ' ' && isalpha((unsigned char)end[1]) && end[1 + strcspn(end + 1, " \n/")] == '/')
        return false; /* "node 1 test/cluster.lua" */
    return !tc_has_prefix(end, "…") && !begins_with_word(end, units);
}

/* The end of the replica's number or the client at `at`; NULL if there is neither. */
static const char *find_node_end(const json_t *names, const char *at)
{
    const bool is_client = *at == 'c';
    const size_t len = strspn(at + is_client, DIGITS);
    if (len == 0 || (len > 1 && *at == '0') || !is_node_end(at + is_client + len))
        return NULL;
    return is_client || strtoul(at, NULL, 10) < json_array_size(names) ? at + is_client + len : NULL;
}

/* The match_ functions append what they read, and return its end; NULL if the text does not match. */
static const char *match_node(const json_t *names, const char *at, struct tc_buf *out)
{
    const char *end = find_node_end(names, at);
    if (end && *at == 'c')
        tc_buf_bytes(out, at, (size_t)(end - at));
    else if (end)
        tc_buf_add(out, json_string_value(json_array_get(names, strtoul(at, NULL, 10))));
    return end;
}

/* Names have no order, so a range is written out. */
static const char *match_range(const json_t *names, const char *at, struct tc_buf *out)
{
    const char *end = match_node(names, at, out);
    if (!end || !tc_has_prefix(end, RANGE))
        return end;
    const size_t first = strtoul(at, NULL, 10), last = strtoul(end + strlen(RANGE), NULL, 10);
    end = last > first ? find_node_end(names, end + strlen(RANGE)) : NULL;
    for (size_t node = first + 1; end && node <= last; node++)
        tc_buf_format(out, ", %s", json_string_value(json_array_get(names, node)));
    return end;
}

static const char *match_list(const json_t *names, const char *at, struct tc_buf *out)
{
    static const char *const separators[] = {", ", " | ", " ↔ ", " and ", " or ", NULL};
    bool is_last = false;
    while ((at = match_range(names, at, out)) && !is_last) {
        const char *const *separator = separators;
        while (*separator && !tc_has_prefix(at, *separator))
            separator++;
        const char *end = *separator ? find_node_end(names, at + strlen(*separator)) : NULL;
        if (!end)
            break;
        if (tc_has_prefix(end, " of ")) /* in "replicas 0, 1, 2 of 3 needed", the 2 may be a count */
            return NULL;
        tc_buf_add(out, *separator);
        at += strlen(*separator);
        is_last = isalpha((unsigned char)(*separator)[1]);
    }
    return at;
}

static const char *match_bytes(const char *at, size_t len, struct tc_buf *out)
{
    tc_buf_bytes(out, at, len);
    return len > 0 ? at + len : NULL;
}

/* " dropped 2 × vote", as in reports/story/faults.c */
static const char *match_fault(const char *at, struct tc_buf *out)
{
    if (!begins_with_word(at, fault_verbs))
        return NULL;
    const char *end = at;
    while (!strchr("(\n", *end) && !tc_has_prefix(end, " from ") && !tc_has_prefix(end, " to "))
        end++;
    return match_bytes(at, (size_t)(end - at), out);
}

static const char *match_pattern(const json_t *names, const char *pattern, const char *at, struct tc_buf *out)
{
    for (; at && *pattern; pattern++) {
        switch (*pattern) {
        case '#':
            at = match_node(names, at, out);
            break;
        case '*':
            at = match_list(names, at, out);
            break;
        case '%':
            at = match_bytes(at, strspn(at, DIGITS), out);
            break;
        case '~':
            if (out->failed || *at == 'c')
                return NULL;
            tc_buf_free(out);
            break;
        case '!':
            at = match_fault(at, out);
            break;
        case '>':
            at = match_bytes(at, strlen(at), out);
            break;
        default:
            at = tolower((unsigned char)*at) == (unsigned char)*pattern ? match_bytes(at, 1, out) : NULL;
        }
    }
    return at;
}

static const char *match_form(const json_t *names, const char *text, const char *at, struct tc_buf *out)
{
    for (const struct form *form = forms; form < forms + sizeof forms / sizeof *forms; form++) {
        TC_AUTO(tc_buf) named = {0};
        const char *end = match_pattern(names, form->pattern, at, &named);
        const bool is_match = end && (!form->context || strstr(text, form->context));
        if (is_match)
            tc_buf_add(out, tc_buf_get(&named));
        out->failed |= named.failed;
        if (is_match)
            return end;
    }
    return NULL;
}

/* The bytes up to the next word that is outside quotes. A quote without an end reaches to the end of the text. */
static size_t measure_word(const char *text, const char *at)
{
    const char *end = at;
    char quote = 0;
    for (; *end && (quote || !strchr(" (\n", *end)); end++) {
        const bool is_apostrophe = *end == '\'' && end > text && isalnum((unsigned char)end[-1]);
        if (quote && *end == '\\' && end[1])
            end++;
        else if (*end == quote)
            quote = 0;
        else if (!quote && !is_apostrophe && strchr("\"'`", *end))
            quote = *end;
    }
    return (size_t)(end - at) + (*end != '\0');
}

static bool is_clause_start(const char *text, const char *at)
{
    static const char *const leads[] = {": ", ". ", "\n", "check ", "claim ", NULL};
    for (const char *const *lead = leads; *lead; lead++)
        if ((size_t)(at - text) >= strlen(*lead) && tc_has_prefix(at - strlen(*lead), *lead))
            return true;
    return at == text + strspn(text, " ");
}

/* The length of the longest of the user's texts that is the clause at `at`. A report may have given it a capital. */
static size_t measure_verbatim(const json_t *verbatim, const char *text, const char *at)
{
    size_t longest = 0;
    for (size_t i = 0; i < json_array_size(verbatim) && is_clause_start(text, at); i++) {
        const char *own = json_string_value(json_array_get(verbatim, i));
        size_t len = 0;
        while (own && own[len] && tolower((unsigned char)own[len]) == tolower((unsigned char)at[len]))
            len++;
        if (len <= longest)
            continue;
        const bool is_clause_end = strchr(".?!", at[len - 1]) || strchr(".,:;()\n", at[len + (at[len] == ' ')]);
        if (len >= VERBATIM_CUT_MIN || (!own[len] && is_clause_end))
            longest = len;
    }
    return longest;
}

void tc_names_apply(const json_t *names, const char *text, struct tc_buf *out)
{
    if (!strpbrk(text, DIGITS) || !tc_names_are_valid(names)) {
        tc_buf_add(out, text);
        return;
    }
    for (const char *at = text; at;) {
        const size_t kept = measure_verbatim(json_object_get(names, TC_VERBATIM_KEY), text, at);
        const char *end = kept > 0 ? match_bytes(at, kept, out) : match_form(tc_names_list(names), text, at, out);
        at = end ? end : at;
        at = match_bytes(at, measure_word(text, at), out);
    }
}

void tc_names_apply_list(const json_t *names, const char *text, struct tc_buf *out)
{
    TC_AUTO(tc_buf) named = {0};
    const char *end = tc_names_are_valid(names) ? match_list(tc_names_list(names), text, &named) : NULL;
    tc_buf_format(out, "%s%s", end ? tc_buf_get(&named) : "", end ? end : text);
    out->failed |= named.failed;
}

void tc_names_set_current(json_t *names)
{
    json_decref(current);
    current = names;
}

const json_t *tc_names_current(void)
{
    return current;
}

void tc_names_print(FILE *stream, const char *format, ...)
{
    TC_AUTO(tc_buf) text = {0}, named = {0};
    va_list args;
    va_start(args, format);
    tc_buf_vformat(&text, format, args);
    va_end(args);
    tc_names_apply(current, tc_buf_get(&text), &named);
    va_start(args, format);
    if (text.failed || named.failed) /* the text may be the report that memory has run out */
        (void)vfprintf(stream, format, args);
    else
        (void)fputs(tc_buf_get(&named), stream);
    va_end(args);
}
