/* The forms that are read:
 *
 *   panic: why                       Go, also "fatal error: why", and a stack inside one line of a log
 *   goroutine 7 [running]:
 *   main.f(0x1)
 *           /src/main.go:12 +0x1d
 *
 *   thread 'main' panicked at src/main.rs:7:9:     Rust; before 1.73 the message stands before the place
 *   memory allocation of 4096 bytes failed         Rust aborts
 *
 *   Traceback (most recent call last):             Python: the innermost frame is the last
 *     File "replica.py", line 12, in f
 *   KeyError: 7
 *
 *   java.lang.IllegalStateException: why           Java; Node.js has "at f (/src/replica.js:12:5)"
 *           at Replica.f(Replica.java:12)
 *
 *   replica: replica.c:12: f: Assertion `x' failed.
 *   SUMMARY: AddressSanitizer: SEGV /src/replica.c:12:3 in f */
#include "trace.h"

#include "oracles/facts/log_line.h"
#include "proxy/base/characters.h"
#include "proxy/base/words.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define LINE_BYTES   512  /* of a line's beginning that are read */
#define RECENT_LINES 12   /* after which a process has survived an exception */
#define HEADER_LINES 6    /* of an exception's message before its first frame */
#define INLINE_LINES 200  /* of a stack inside one line */
#define NIL_BYTES    4096 /* a lower address is that of a field of nil */

#define RECENT_NS UINT64_C(2000000000) /* a process that prints a line this much later has survived an exception */

enum state { IDLE = 0, GO_MESSAGE, GO_STACK, RUST_MESSAGE, RUST_STACK, PYTHON, PYTHON_CODE, FRAMES };

static void copy_text(char to[static TC_TRACE_TEXT_MAX], const char *text)
{
    snprintf(to, TC_TRACE_TEXT_MAX, "%.*s", TC_TRACE_TEXT_MAX - 1, text);
}

static void begin_trace(struct tc_trace *t, enum state state, bool is_fatal, const char *message)
{
    t->state = (uint8_t)state;
    t->is_fatal = is_fatal;
    t->age = 0;
    t->frame_count = 0;
    t->place[0] = t->function[0] = t->detail[0] = 0;
    copy_text(t->message, message);
}

/* The length of a name such as "func2", "gowrap1" or "3" that Go gives to a closure; 0: it is another name. */
static size_t measure_closure(const char *name)
{
    static const char *const kinds[] = {"func", "gowrap", "deferwrap", "range", ""};
    for (size_t i = 0; i < sizeof kinds / sizeof *kinds; i++) {
        const size_t len = strlen(kinds[i]);
        if (tc_has_prefix(name, kinds[i]) && isdigit((unsigned char)name[len]))
            return len + strspn(name + len, "0123456789");
    }
    return 0;
}

/* Appends a function's name without type parameters and the numbers of closures, which change with the code around
 * them. `is_short`: also without its package and type. */
static void add_function(struct tc_text *place, const char *function, bool is_short)
{
    char name[sizeof((struct tc_trace_frame *)0)->function];
    size_t len = 0;
    while (*function) {
        if (tc_has_prefix(function, "[...]"))
            function += strlen("[...]");
        else if (strchr(".-$", *function) && measure_closure(function + 1) > 0)
            function += 1 + measure_closure(function + 1);
        else
            name[len++] = *function++;
    }
    name[len] = 0;
    const char *dot = is_short ? strrchr(name, '.') : NULL;
    tc_text_add(place, "%s", dot ? dot + 1 : name);
}

static void write_place(struct tc_trace *t)
{
    struct tc_text place = tc_text_begin(t->place, sizeof t->place);
    for (size_t i = 0; i < t->frame_count; i++) {
        const bool is_same = i > 0 && strcmp(t->frames[i].file, t->frames[i - 1].file) == 0;
        tc_text_add(&place, "%s%s:%s", i ? " < " : "", is_same ? "" : t->frames[i].file, t->frames[i].line);
    }
    for (size_t i = 0; i < t->frame_count && t->frames[i].function[0]; i++) {
        tc_text_add(&place, i ? " < " : ", in ");
        add_function(&place, t->frames[i].function, i > 0);
    }
    if (t->detail[0])
        tc_text_add(&place, ", at %s", t->detail);
}

static void copy_part(char *to, size_t size, const char *text, size_t len)
{
    snprintf(to, size, "%.*s", (int)(len < size ? len : size - 1), text);
}

/* The file's name ends at `end`. Directories differ between machines and runs, so only its last `parts` are kept. */
static struct tc_trace_frame read_location(const char *line, const char *end, int parts, const char *number)
{
    struct tc_trace_frame frame = {0};
    const char *name = end;
    while (name > line && !strchr(" (,'\"", name[-1]) && (name[-1] != '/' || --parts > 0))
        name--;
    copy_part(frame.file, sizeof frame.file, name, (size_t)(end - name));
    copy_part(frame.line, sizeof frame.line, number, strspn(number, "0123456789"));
    return frame;
}

/* Adds the frame at NAME:LINE, which called those that are there. */
static void add_caller(struct tc_trace *t, const char *line, const char *colon, int parts, const char *function,
                       size_t function_len)
{
    if (t->frame_count == TC_TRACE_FRAMES)
        return;
    struct tc_trace_frame *frame = &t->frames[t->frame_count++];
    *frame = read_location(line, colon, parts, colon + 1);
    copy_part(frame->function, sizeof frame->function, function, function_len);
    const char *column = colon + 1 + strlen(frame->line);
    if (t->frame_count == 1 && column[0] == ':' && isdigit((unsigned char)column[1]))
        snprintf(t->detail, sizeof t->detail, "column %lu", strtoul(column + 1, NULL, 10));
    write_place(t);
}

/* ---- Go ---- */

static bool is_go_library(const char *function)
{
    static const char *const standard[] = {"runtime.", "runtime/", "internal/", "log.",       "log/",     "sync.",
                                           "sync/",    "reflect.", "fmt.",      "bytes.",     "strings.", "strconv.",
                                           "slices.",  "sort.",    "time.",     "encoding/",  "math/",    "crypto/",
                                           "bufio.",   "io.",      "context.",  "container/", "errors.",  NULL};
    static const char *const loggers[] = {"go.uber.org/zap", "/logrus.", "/zerolog", "/klog", "/glog.",
                                          "/flogging",       "/log.",    "/log15.",  NULL};
    static const char *const helpers[] = {".Panic", ".panic", ".Fatal", ".fatal", ".Assert", ".assert", NULL};
    const char *name = strrchr(function, '.');
    return tc_has_any_prefix(function, standard) || tc_has_any(function, loggers) ||
           (name && tc_has_any_prefix(name, helpers));
}

/* Frames above that of `panic` belong to the deferred functions that caught it. */
static void read_go_frame(struct tc_trace *t, char *line)
{
    const char *colon = tc_log_find_location(line);
    char *arguments = strrchr(line, '(');
    if (tc_has_prefix(line, "goroutine ") || tc_has_prefix(line, "created by ")) {
        t->state = IDLE;
    } else if (tc_has_prefix(line, "panic(")) {
        t->frame_count = 0;
        t->place[0] = t->function[0] = 0;
    } else if (line[0] == ' ' && colon) {
        if (t->function[0])
            add_caller(t, line, colon, 1, t->function, strlen(t->function));
        t->function[0] = 0;
    } else if (arguments && line[strlen(line) - 1] == ')' && strchr(line, ' ') != line &&
               strcspn(line, " ") > (size_t)(arguments - line)) {
        *arguments = 0;
        const char *package = strrchr(line, '/');
        snprintf(t->function, sizeof t->function, "%.127s", is_go_library(line) ? "" : package ? package + 1 : line);
    }
}

/* A nil pointer faults at the offset of the field that was read. Higher addresses differ from run to run. */
static void read_go_message(struct tc_trace *t, const char *line)
{
    const char *address = tc_has_prefix(line, "[signal ") ? strstr(line, " addr=") : NULL;
    const unsigned long offset = address ? strtoul(address + strlen(" addr="), NULL, 16) : NIL_BYTES;
    if (offset < NIL_BYTES)
        snprintf(t->detail, sizeof t->detail, "offset %lu", offset);
    if (tc_has_prefix(line, "goroutine "))
        t->state = GO_STACK;
}

/* The offset of `word` from `from` on; line.len: it is not there. */
static size_t find_word(struct tc_slice line, size_t from, const char *word)
{
    const uint8_t *at = from < line.len ? memmem(line.data + from, line.len - from, word, strlen(word)) : NULL;
    return at ? (size_t)(at - line.data) : line.len;
}

/* A panic that was caught and logged with its stack, in which newlines and tabs are escaped. */
static bool read_go_inline(struct tc_trace *t, struct tc_slice line)
{
    size_t at = find_word(line, 0, "[running]:\\n");
    if (at == line.len)
        return false;
    begin_trace(t, GO_STACK, false, "");
    for (int i = 0; i < INLINE_LINES && t->state == GO_STACK && at < line.len; i++) {
        char part[LINE_BYTES];
        const size_t end = find_word(line, at, "\\n");
        tc_log_clean((struct tc_slice){line.data + at, end - at}, part, sizeof part);
        if (tc_has_prefix(part, "\\t"))
            part[0] = part[1] = ' ';
        read_go_frame(t, part);
        at = end + 2;
    }
    t->state = IDLE;
    return true;
}

/* ---- the others ---- */

/* A place in the standard library is followed by the caller's only in a backtrace. */
static void read_rust_place(struct tc_trace *t, const char *line)
{
    const char *end = NULL;
    for (const char *at = line; (at = strstr(at, ".rs:")); at++)
        end = isdigit((unsigned char)at[4]) ? at + 3 : end;
    if (end && !t->place[0] && !strstr(line, "/rustc/") && !strstr(line, " library/") && !strstr(line, "/rustlib/"))
        add_caller(t, line, end, 2, "", 0);
}

static void read_rust(struct tc_trace *t, const char *line)
{
    if (t->state == RUST_MESSAGE)
        copy_text(t->message, line);
    else if (tc_has_prefix(line + strspn(line, " "), "at ") || strstr(line, "', "))
        read_rust_place(t, line);
    t->state = t->place[0] || (tc_has_prefix(line, "thread '") && strstr(line, " panicked at ")) ? IDLE : RUST_STACK;
}

static void read_python(struct tc_trace *t, const char *line)
{
    const char *end = strstr(line, "\", line "), *function = end ? strstr(end, ", in ") : NULL;
    const size_t name_len = strcspn(line, ": ");
    if (t->state == PYTHON_CODE && tc_has_prefix(line, "    ")) {
        snprintf(t->detail, sizeof t->detail, "`%.90s`", line + strspn(line, " "));
        write_place(t);
        t->state = PYTHON;
    } else if (tc_has_prefix(line, "  File \"") && end) {
        t->state = PYTHON;
        const bool is_standard = strstr(line, "/lib/python") && !strstr(line, "-packages/");
        function = function ? function + strlen(", in ") : "";
        if (!is_standard && !tc_has_prefix(line, "  File \"<")) {
            memmove(t->frames + 1, t->frames, sizeof t->frames - sizeof *t->frames);
            t->frames[0] = read_location(line, end, 1, end + strlen("\", line "));
            copy_part(t->frames[0].function, sizeof t->frames[0].function, function, strlen(function));
            t->frame_count += t->frame_count < TC_TRACE_FRAMES;
            t->detail[0] = 0;
            t->state = PYTHON_CODE;
            write_place(t);
        }
        t->age = 0;
    } else if (name_len > 0 && line[name_len] != ' ' && isalpha((unsigned char)line[0])) {
        copy_text(t->message, line);
        t->state = IDLE;
        t->age = 0;
    }
}

/* A frame of Java or Node.js, after "at ". A cause replaces the exception that wraps it. */
static void read_frame(struct tc_trace *t, const char *frame)
{
    static const char *const packages[] = {"java.",
                                           "javax.",
                                           "jdk.",
                                           "sun.",
                                           "com.sun.",
                                           "kotlin.",
                                           "scala.",
                                           "org.slf4j.",
                                           "org.apache.logging.",
                                           "ch.qos.logback.",
                                           "com.google.common.base.",
                                           "node:",
                                           "internal/",
                                           NULL};
    static const char *const files[] = {"(node:", "(internal/", NULL};
    const char *colon = tc_log_find_location(frame), *open = strchr(frame, '(');
    if (t->error_age > 0 && t->error_age <= HEADER_LINES + 1)
        begin_trace(t, FRAMES, false, t->error);
    t->error_age = 0;
    if (t->state != FRAMES)
        return;
    t->age = 0;
    if (!colon || tc_has_any_prefix(frame, packages) || tc_has_any(frame, files))
        return;
    size_t len = open && open < colon ? (size_t)(open - frame) : 0;
    len -= len > 0 && frame[len - 1] == ' ';
    add_caller(t, frame, colon, 1, frame, len);
}

static bool read_beginning(struct tc_trace *t, const char *line)
{
    const bool is_assertion = strstr(line, ": Assertion ") && strstr(line, " failed");
    if (tc_has_prefix(line, "panic: ") || tc_has_prefix(line, "fatal error: ")) {
        begin_trace(t, GO_MESSAGE, true, line);
    } else if (tc_has_prefix(line, "thread '") && strstr(line, " panicked at ")) {
        begin_trace(t, line[strlen(line) - 1] == ':' ? RUST_MESSAGE : RUST_STACK, true, line);
        read_rust_place(t, line);
    } else if (tc_has_prefix(line, "memory allocation of ") && strstr(line, " bytes failed")) {
        begin_trace(t, RUST_STACK, true, line);
    } else if (tc_has_prefix(line, "Traceback (most recent call last):")) {
        begin_trace(t, PYTHON, false, "");
    } else if (is_assertion || (tc_has_prefix(line, "SUMMARY: ") && strstr(line, "Sanitizer: "))) {
        const char *colon = tc_log_find_location(line);
        begin_trace(t, IDLE, true, line);
        if (colon)
            add_caller(t, line, colon, 1, "", 0);
    } else if (tc_has_prefix(line, "terminate called ") || tc_has_prefix(line, "  what():  ")) {
        begin_trace(t, IDLE, line[0] == ' ', line + strspn(line, " "));
    } else {
        return false;
    }
    return true;
}

static void read_line(struct tc_trace *t, struct tc_slice line)
{
    static const char *const errors[] = {"Error", "Exception", "Throwable", "FATAL", "fatal", NULL};
    char text[LINE_BYTES];
    tc_log_clean(line, text, sizeof text);
    const char *word = text + strspn(text, " ");
    if (*word && word == text && text[strlen(text) - 1] != ':')
        copy_text(t->last, word);
    t->age += t->age < UINT8_MAX;
    t->error_age += t->error_age > 0 && t->error_age < UINT8_MAX;
    if (t->state == GO_MESSAGE) {
        read_go_message(t, text);
    } else if (t->state == GO_STACK) {
        read_go_frame(t, text);
    } else if (t->state == RUST_MESSAGE || t->state == RUST_STACK) {
        read_rust(t, text);
    } else if (t->is_fatal || read_beginning(t, text) || read_go_inline(t, line)) {
        return;
    } else if (t->state == PYTHON || t->state == PYTHON_CODE) {
        read_python(t, text);
    } else if (word > text && tc_has_prefix(word, "at ")) {
        read_frame(t, word + strlen("at "));
    } else if (tc_has_any(text, errors) && !tc_has_prefix(word, "--")) { /* not the help of an option */
        copy_text(t->error, word);
        t->error_age = 1;
    }
}

void tc_trace_read(struct tc_trace *t, struct tc_slice line, uint64_t now_ns)
{
    read_line(t, line);
    if (t->age == 0)
        t->time_ns = now_ns;
    else if (now_ns - t->time_ns > RECENT_NS)
        t->age = UINT8_MAX;
}

void tc_trace_explain(const struct tc_trace *t, bool is_signal, const char **place, const char **message)
{
    const bool counts = t->is_fatal || (!is_signal && t->age <= RECENT_LINES);
    *place = counts ? t->place : "";
    *message = counts ? t->message : "";
}

const char *tc_trace_last_line(const struct tc_trace *t)
{
    return t->error_age > 0 && t->error_age <= RECENT_LINES ? t->error : t->last;
}
