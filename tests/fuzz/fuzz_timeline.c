/* The files from which story and timeline of a report are made, separated by form feeds: result.json, timeline.json,
 * messages.tsv, logs/times.tsv, logs/node-0.log and, for a directory without timeline.json, observations.jsonl and
 * decisions.jsonl. Whatever they hold, the page has only its own script and that of the timeline. */
#define _GNU_SOURCE
#include "reports/document/write.h"
#include "reports/out.h"
#include "reports/page/blocks.h"
#include "reports/page/timeline.h"
#include "reports/record/lanes.h"
#include "reports/story/story.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

enum { RESULT, LANES, MESSAGES, FIRST_FILE, PARTS = FIRST_FILE + 4 };
static const char *const files[] = {
    "logs/times.tsv", "logs/node-0.log", "observations.jsonl", "decisions.jsonl", "logs", ""};

static unsigned count_scripts(const char *html)
{
    unsigned count = 0;
    for (const char *at = strstr(html, "<script"); at; at = strstr(at + 1, "<script"))
        count++;
    return count;
}

static void draw(const char *dir, const struct tc_buf *parts)
{
    json_t *result = json_loads(tc_buf_get(&parts[RESULT]), 0, NULL);
    json_t *lanes = json_loads(tc_buf_get(&parts[LANES]), 0, NULL);
    struct tc_buf html = {0}, other = {0};
    struct tc_document document;
    struct tc_doc *root = tc_doc_begin(&document, NULL);
    if (!json_is_object(lanes)) {
        json_decref(lanes);
        lanes = tc_lanes_rebuild(dir);
    }
    struct tc_sequence *s = tc_sequence_new(result, lanes, tc_buf_get(&parts[MESSAGES]));
    if (s) {
        tc_sequence_svg(s, &other);
        tc_sequence_text(s, &other);
        tc_timeline_add(root, dir, s);
    }
    json_t *story = json_is_object(result) && !tc_json_has(result, "story") ? tc_story_make(dir, result, lanes) : NULL;
    if (story)
        tc_json_set(result, "story", story);
    tc_buf_free(&other);
    tc_page_story(root, result, true);
    tc_doc_page(&document, &html);
    tc_doc_terminal(&document, false, &other);
    tc_doc_free(&document);
    if (!html.failed && count_scripts(tc_buf_get(&html)) != (s ? 2u : 1u))
        abort();
    if (strchr(tc_buf_get(&html), '\033') || strchr(tc_buf_get(&other), '\033'))
        abort();
    tc_sequence_free(s);
    tc_buf_free(&html);
    tc_buf_free(&other);
    json_decref(lanes);
    json_decref(result);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    struct tc_buf parts[PARTS] = {0};
    struct tc_error err = {0};
    char dir[256], path[300];
    snprintf(dir, sizeof dir, "%.200s/tc-fuzz-timeline-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp");
    if (!mkdtemp(dir))
        return 0;
    snprintf(path, sizeof path, "%s/logs", dir);
    mkdir(path, 0700);
    for (size_t i = 0, at = 0; i < PARTS && at < size; i++) {
        const uint8_t *end = memchr(data + at, '\f', size - at);
        const size_t len = end ? (size_t)(end - data) - at : size - at;
        tc_buf_bytes(&parts[i], (const char *)data + at, len);
        at += len + 1;
        if (i >= FIRST_FILE)
            tc_out_file(dir, files[i - FIRST_FILE], &parts[i], &err);
    }
    draw(dir, parts);
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        snprintf(path, sizeof path, "%s/%s", dir, files[i]);
        remove(path);
    }
    for (size_t i = 0; i < PARTS; i++)
        tc_buf_free(&parts[i]);
    return 0;
}
