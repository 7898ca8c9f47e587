#define _GNU_SOURCE
#include "redirect.h"

#include "guard.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <spawn.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define MARK       0x7463 /* of turncoat's own connections */
#define ANSWER_MS  5000
#define ANSWER_MAX 4096

struct tc_redirect {
    pid_t nft;
    FILE *commands;
    int answers;
    char release[160]; /* commands for its end */
    struct tc_guard guard;
};

/* The kernel leads a connection where an earlier one with the same ports went, if it did not see the end of that, and
 * remembers for days. So it follows only connections that are led to turncoat, and each run has a zone of its own. */
static void write_tracking(FILE *to, const char *table, const char *ip, const char *address,
                           const struct tc_redirect_rule *rule)
{
    const int zone = getpid() % UINT16_MAX + 1;
    const unsigned port = tc_endpoint_port(&rule->dialled);
    fprintf(to, "add rule inet %s track %s saddr %s tcp sport %u notrack accept\n", table, ip, address, port);
    fprintf(to, "add rule inet %s track %s daddr %s tcp dport %u ct zone set %d\n", table, ip, address, port, zone);
    fprintf(to, "add rule inet %s track tcp sport %u ct zone set %d\n", table, rule->port, zone);
}

static void write_rule(FILE *to, const char *table, const struct tc_redirect_rule *rule)
{
    char text[TC_ENDPOINT_TEXT_MAX];
    const char *ip = tc_endpoint_ipv4(&rule->dialled) ? "ip" : "ip6";
    tc_endpoint_text(&rule->dialled, text);
    *strrchr(text, ':') = '\0';
    text[strcspn(text, "]")] = '\0';
    const char *address = text + (text[0] == '[');
    write_tracking(to, table, ip, address, rule);
    /* Only the first packet of a connection: established ones are left alone. */
    fprintf(
        to,
        "add rule inet %s out %s daddr %s tcp dport %u tcp flags & (fin | syn | rst | ack) == syn redirect to :%u\n",
        table, ip, address, tc_endpoint_port(&rule->dialled), rule->port);
}

/* Reads until nft has shown the table, or complained. */
static int read_answer(const struct tc_redirect *redirect, const char *wanted, struct tc_error *err)
{
    char answer[ANSWER_MAX + 1] = "";
    size_t len = 0;
    while (len < ANSWER_MAX && !strstr(answer, wanted) && !strstr(answer, "Error")) {
        struct pollfd ready = {.fd = redirect->answers, .events = POLLIN};
        const ssize_t got =
            poll(&ready, 1, ANSWER_MS) == 1 ? read(redirect->answers, answer + len, ANSWER_MAX - len) : 0;
        if (got <= 0)
            break;
        answer[len += (size_t)got] = '\0';
    }
    if (strstr(answer, wanted))
        return 0;
    if (strstr(answer, "not permitted"))
        return tc_error_set(err, TC_EPERMISSION,
                            "connections on this machine may be led to turncoat only by root: run "
                            "it by sudo");
    return tc_error_set(err, TC_EIO, "nft did not set up its table: %s", *answer ? answer : "it did not answer");
}

static int start_nft(struct tc_redirect *redirect, struct tc_error *err)
{
    char *const arguments[] = {"nft", "-i", NULL};
    extern char **environ;
    int in[2], out[2];
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none;
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, in)) /* nft may end first, which must not end turncoat */
        return tc_error_set(err, TC_EIO, "cannot make a pipe: %s", strerror(errno));
    if (pipe2(out, O_CLOEXEC)) {
        close(in[0]);
        close(in[1]);
        return tc_error_set(err, TC_EIO, "cannot make a pipe: %s", strerror(errno));
    }
    sigemptyset(&none);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setpgroup(&attributes, 0); /* an interrupt from the terminal is turncoat's to handle */
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETPGROUP);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, in[0], STDIN_FILENO);
    posix_spawn_file_actions_adddup2(&actions, out[1], STDOUT_FILENO);
    posix_spawn_file_actions_adddup2(&actions, out[1], STDERR_FILENO);
    const int reason = posix_spawnp(&redirect->nft, "nft", &actions, &attributes, arguments, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    close(in[0]);
    close(out[1]);
    redirect->commands = fdopen(in[1], "w");
    redirect->answers = out[0];
    if (reason == 0)
        return 0;
    redirect->nft = 0;
    return tc_error_set(err, TC_EUNREACHABLE,
                        "the program nft, which leads connections of this machine to turncoat, cannot be started: %s; "
                        "install it by 'apt-get install nftables'",
                        strerror(reason));
}

void tc_redirect_release(struct tc_redirect *redirect)
{
    if (send(fileno(redirect->commands), redirect->release, strlen(redirect->release), MSG_NOSIGNAL) > 0)
        (void)read_answer(redirect, "chain released", NULL);
}

/* For the guard. Without the table the kernel does not translate the addresses of connections that it led here, so that
 * their end would not arrive: nft, which ends with its input or output, must be the last to notice. */
static void let_go(void *self)
{
    struct tc_redirect *redirect = self;
    const unsigned in = (unsigned)fileno(redirect->commands), out = (unsigned)redirect->answers;
    const unsigned first = in < out ? in : out, last = in < out ? out : in;
    tc_redirect_release(redirect);
    close_range(0, first - 1, 0);
    if (first + 1 < last)
        close_range(first + 1, last - 1, 0);
    close_range(last + 1, ~0u, 0);
}

int tc_redirect_open(const struct tc_redirect_rule *rules, size_t count, struct tc_redirect **out, struct tc_error *err)
{
    char table[32];
    struct tc_redirect *redirect = calloc(1, sizeof *redirect);
    *out = NULL;
    if (!redirect)
        return tc_error_set(err, TC_EMEMORY, "no memory for a table of nft");
    snprintf(table, sizeof table, "turncoat_%d", (int)getpid());
    snprintf(redirect->release, sizeof redirect->release,
             "flush chain inet %s out\nadd chain inet %s released\nlist chain inet %s released\n", table, table, table);
    int status = start_nft(redirect, err);
    if (status == 0)
        status = tc_guard_open(let_go, redirect, &redirect->guard, err);
    if (status == 0) {
        FILE *to = redirect->commands;
        fprintf(to, "add table inet %s { flags owner; }\n", table);
        fprintf(to, "add chain inet %s track { type filter hook output priority -300; }\n", table);
        fprintf(to, "add chain inet %s out { type nat hook output priority -100; }\n", table);
        fprintf(to, "add rule inet %s track meta mark %d notrack accept\n", table, MARK);
        for (size_t i = 0; i < count; i++)
            write_rule(to, table, &rules[i]);
        fprintf(to, "add chain inet %s complete\nlist chain inet %s complete\n", table, table);
        fflush(to);
        status = read_answer(redirect, "chain complete", err);
    }
    if (status < 0) {
        tc_redirect_close(redirect);
        return status;
    }
    *out = redirect;
    return 0;
}

void tc_redirect_close(struct tc_redirect *redirect)
{
    if (!redirect)
        return;
    if (redirect->commands)
        fclose(redirect->commands); /* nft then ends, and its table with it */
    while (redirect->nft > 0 && waitpid(redirect->nft, NULL, 0) < 0 && errno == EINTR)
        ;
    tc_guard_close(&redirect->guard);
    if (redirect->answers > 0)
        close(redirect->answers);
    free(redirect);
}

int tc_redirect_socket(int family, struct tc_error *err)
{
    const int mark = MARK;
    const int fd = socket(family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return tc_error_set(err, TC_EIO, "no socket: %s", strerror(errno));
    if (setsockopt(fd, SOL_SOCKET, SO_MARK, &mark, sizeof mark) == 0)
        return fd;
    close(fd);
    return tc_error_set(err, TC_EPERMISSION, "turncoat's own connections cannot be marked: run it by sudo");
}

int tc_redirect_connect(const struct tc_endpoint *endpoint, struct tc_error *err)
{
    const int fd = tc_redirect_socket(endpoint->address.ss_family, err);
    return fd == TC_EPERMISSION ? fd : tc_connect_start_on(fd < 0 ? -1 : fd, endpoint, NULL, err);
}
