/* Compares the sentences of oracles, justifiers and rules with tests/golden/wording/SUITE.tsv, so that no test contains
 * one. A line there has the name of a function and a sentence; the lines of a function are in the order of its calls.
 * With TC_GOLDEN_UPDATE set, the suite writes its file anew. */
#ifndef TC_TEST_WORDING_H
#define TC_TEST_WORDING_H

#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

#define WORDING_LINES_MAX 1024 /* of one suite */
#define WORDING_LEN_MAX   4096 /* bytes of a line or path */

/* Fails the test unless `text`, which is one line, is the next stored sentence of the calling function. */
#define assert_wording(text) assert_wording_in(__func__, text)

/* The same for a helper that stores its sentences under the name of its caller. */
#define assert_wording_in(function, text) assert_true(wording_check(__BASE_FILE__, function, text))

/* The progress of a suite through its file. */
struct wording {
    char path[WORDING_LEN_MAX];
    bool is_rewritten;
    bool is_used[WORDING_LINES_MAX];
};

static inline bool wording_store(struct wording *w, const char *line)
{
    FILE *file = fopen(w->path, w->is_rewritten ? "a" : "w");
    if (!file)
        return false;
    w->is_rewritten = true;
    const bool is_written = fputs(line, file) >= 0;
    return fclose(file) == 0 && is_written;
}

/* Reads the first unused line of this function, and marks it as used. Returns false if there is none. */
static inline bool wording_take(struct wording *w, const char *function, char line[WORDING_LEN_MAX])
{
    FILE *file = fopen(w->path, "r");
    if (!file)
        return false;
    const size_t len = strlen(function);
    bool is_found = false;
    for (size_t i = 0; !is_found && i < WORDING_LINES_MAX && fgets(line, WORDING_LEN_MAX, file); i++) {
        is_found = !w->is_used[i] && strncmp(line, function, len) == 0 && line[len] == '\t';
        if (is_found)
            w->is_used[i] = true;
    }
    fclose(file);
    return is_found;
}

static inline bool wording_check(const char *source, const char *function, const char *text)
{
    static struct wording w; /* cmocka passes no state to the helper functions of a test */
    const char *slash = strrchr(source, '/');
    const char *suite = slash ? slash + 1 : source;
    snprintf(w.path, sizeof w.path, "%s/tests/golden/wording/%.*s.tsv", TC_SOURCE_DIR, (int)strcspn(suite, "."), suite);

    char found[WORDING_LEN_MAX];
    assert_null(strchr(text, '\n'));
    assert_in_range(snprintf(found, sizeof found, "%s\t%s\n", function, text), 0, sizeof found - 1);
    if (getenv("TC_GOLDEN_UPDATE"))
        return wording_store(&w, found);

    char stored[WORDING_LEN_MAX];
    if (!wording_take(&w, function, stored))
        snprintf(stored, sizeof stored, "no further sentence in the first %d lines\n", WORDING_LINES_MAX);
    if (strcmp(stored, found) == 0)
        return true;
    fprintf(stderr, "%s\nexpected: %sfound:    %sTC_GOLDEN_UPDATE=1 stores a new wording.\n", w.path, stored, found);
    return false;
}

#endif
