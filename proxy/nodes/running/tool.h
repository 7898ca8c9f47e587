/* Runs the user's own ssh, docker, podman or kubectl, without a shell. Any thread may call these functions. */
#ifndef TC_RUNNING_TOOL_H
#define TC_RUNNING_TOOL_H

#include "proxy/base/error.h"

#include <jansson.h>
#include <sys/types.h>

#define TC_TOOL_WORDS_MAX 40
#define TC_TOOL_WAIT_MS   60000 /* for one answer */

/* A command line. Start with {0}. The words are borrowed. */
struct tc_words {
    const char *list[TC_TOOL_WORDS_MAX + 1];
    size_t count;
};

/* Appends the words of a list that ends with NULL. */
void tc_words_append(struct tc_words *words, const char *const *list);
#define TC_WORDS_ADD(words, ...) tc_words_append(words, (const char *const[]){__VA_ARGS__, NULL})

/* A process in a session of its own, so that an interrupt from the terminal does not reach it. */
struct tc_tool {
    pid_t pid;     /* 0: none */
    int fd;        /* the socket that is its standard input and output; -1: it was handed on */
    int errors_fd; /* a file with the beginning of what it has printed as errors */
    char name[16];
};

struct tc_tool_options {
    /* Its errors go to `fd` too, and it is killed when the calling thread ends. */
    bool is_log;
    struct tc_slice program; /* is run in place of the first word; empty: that is searched on the PATH */
    pid_t network;           /* it enters the network of this process if it may; 0: none */
};

/* `options` may be NULL. TC_EIO. A program that cannot be run prints the reason and ends. */
int tc_tool_start(const struct tc_words *words, const struct tc_tool_options *options, struct tc_tool *tool,
                  struct tc_error *err);

/* False: it has ended, or has not taken the bytes in time. */
bool tc_tool_write(const struct tc_tool *tool, struct tc_slice bytes);
/* Reads one line, and nothing beyond it. A longer one is cut. False as above. */
bool tc_tool_read_line(const struct tc_tool *tool, char *line, size_t size);
/* True if it has printed something or has ended, at the latest after this time. */
bool tc_tool_await_output(const struct tc_tool *tool, int wait_ms);

/* Closes its input, and kills it if it does not end in time. True: it has exited with 0. Safe on a zeroed one. */
bool tc_tool_end(struct tc_tool *tool, int wait_ms);
/* Ends a tool that has failed, and returns an error with its last words. TC_EPERMISSION if these name a missing right,
 * else TC_EUNREACHABLE. */
int tc_tool_fail(struct tc_tool *tool, struct tc_error *err);

/* Runs a command to its end. Unless `output` is NULL, it gets what the command has printed, without the last line end,
 * and the caller frees it. Errors as tc_tool_start and tc_tool_fail; TC_EMEMORY. */
int tc_tool_run(const struct tc_words *words, struct tc_slice input, char **output, struct tc_error *err);
/* The same for a command that prints JSON, which the caller releases. TC_EUNREACHABLE also if it does not. */
int tc_tool_ask(const struct tc_words *words, json_t **answer, struct tc_error *err);

/* The member at a path such as "status.phase"; NULL: there is none. Borrowed. */
json_t *tc_tool_member(const json_t *object, const char *path);
/* The same for a text; "": there is none. */
const char *tc_tool_text(const json_t *object, const char *path);

#endif
