/* Finds the place of a failure in a program's output: stack traces of Go, Rust, Python, Java and Node.js, failed
 * assertions of C, and reports of sanitizers. Pure. */
#ifndef TC_LIVE_TRACE_H
#define TC_LIVE_TRACE_H

#include "proxy/base/types.h"

#define TC_TRACE_TEXT_MAX 512
#define TC_TRACE_FRAMES   3

/* Of one process; zeroed: it has printed nothing. The members are private. */
struct tc_trace {
    uint64_t time_ns; /* of the last line of the trace */
    uint8_t state;
    bool is_fatal;     /* it began a failure that ends a thread or the process, so later ones are its consequences */
    uint8_t age;       /* lines since the last one of the trace */
    uint8_t error_age; /* 1 + the lines since `error`; 0: there is none */
    uint8_t frame_count;
    struct tc_trace_frame {
        char file[40], line[8], function[128];
    } frames[TC_TRACE_FRAMES];       /* the innermost first */
    char detail[96];                 /* what tells two failures in one function apart without their lines */
    char function[128];              /* Go: of the next frame */
    char error[TC_TRACE_TEXT_MAX];   /* the latest line that names an error */
    char message[TC_TRACE_TEXT_MAX]; /* of the trace */
    char last[TC_TRACE_TEXT_MAX];    /* for tc_trace_last_line */
    char place[2 * TC_TRACE_TEXT_MAX];
};

/* Reads the next line, without its newline. Lines of other output may come between those of a trace. */
void tc_trace_read(struct tc_trace *t, struct tc_slice line, uint64_t now_ns);

/* What explains a failure that happens now. `place`: the innermost frames outside of the runtime and of logging
 * libraries, as "view.go:12 < :40 < main.go:7, in F < G < H, at DETAIL", or as much of that as is known. `message`: the
 * program's words. Each is "" if it is not known, and valid until the next line. An exception may have been caught, so
 * it counts only if it was among the last lines, and the process did not end by a signal. */
void tc_trace_explain(const struct tc_trace *t, bool is_signal, const char **place, const char **message);

/* A recent line that names an error, or else the latest line that is neither indented nor a heading, as those of a
 * program's usage are; "": there is none. Valid until the next line. */
const char *tc_trace_last_line(const struct tc_trace *t);

#endif
