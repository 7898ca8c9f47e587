/* A replica that is a service of systemd. It is stopped and started through its unit, so that it keeps its journal, its
 * limits and its environment, and so that systemd does not start it again before turncoat wants that. */
#include "internal.h"
#include "proxy/nodes/sockets/facts.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#define SUFFIX      ".service"
#define WAIT_S      2 /* for systemctl. The relay answers nothing meanwhile */
#define ANSWER_SIZE 4096
#define VALUE_SIZE  64

/* ---- systemctl ---- */

/* `answer` gets the beginning of what it prints, after a line end. False: it has failed. */
static bool run_systemctl(const char *verb, const char *option, const char *unit, char answer[static ANSWER_SIZE])
{
    int output[2], status = -1;
    size_t len = 1;
    memcpy(answer, "\n", sizeof "\n");
    if (pipe2(output, O_CLOEXEC) < 0)
        return false;
    const pid_t child = fork();
    if (child == 0) {
        (void)alarm(WAIT_S);
        if (tc_relay_set_streams(output[1]))
            execlp("systemctl", "systemctl", "--no-ask-password", option, verb, "--", unit, (char *)NULL);
        _exit(1);
    }
    close(output[1]);
    for (ssize_t got; (got = read(output[0], answer + len, ANSWER_SIZE - 1 - len)) > 0;)
        len += (size_t)got;
    answer[len] = '\0';
    close(output[0]);
    while (child > 0 && waitpid(child, &status, 0) < 0 && errno == EINTR)
        ;
    return status == 0;
}

/* The value in the line "NAME=value" of 'systemctl show', cut to fit; "": there is none. Valid until the next call. */
static const char *get_value(const char *answer, const char *name)
{
    static char value[VALUE_SIZE];
    char key[VALUE_SIZE];
    const int len = snprintf(key, sizeof key, "\n%s=", name);
    const char *line = strstr(answer, key), *at = line ? line + len : "";
    (void)snprintf(value, sizeof value, "%.*s", (int)strcspn(at, "\n"), at);
    return value;
}

static bool has_value(const char *answer, const char *name, const char *value)
{
    return strcmp(get_value(answer, name), value) == 0;
}

static long get_number(const char *answer, const char *name)
{
    return strtol(get_value(answer, name), NULL, 10);
}

/* ---- finding the unit ---- */

/* `line` may be NULL. */
static bool parse_group(const char *line, char unit[static TC_RELAY_UNIT_SIZE])
{
    const char *path = line ? strchr(line, '/') : NULL;
    const char *end = path ? path + strcspn(path, "\n") : NULL;
    const char *suffix = path ? memmem(path, (size_t)(end - path), SUFFIX, strlen(SUFFIX)) : NULL;
    if (!suffix || suffix + strlen(SUFFIX) != end) /* a group within a service, such as a user's unit, is not its own */
        return false;
    const char *name = (const char *)memrchr(path, '/', (size_t)(end - path)) + 1;
    return snprintf(unit, TC_RELAY_UNIT_SIZE, "%.*s", (int)(end - name), name) < TC_RELAY_UNIT_SIZE;
}

/* systemd uses the unified hierarchy, or a named one of its own. */
bool tc_relay_parse_unit(const char *groups, char unit[static TC_RELAY_UNIT_SIZE])
{
    return parse_group(strncmp(groups, "0::/", 4) == 0 ? groups : strstr(groups, "\n0::/"), unit) ||
           parse_group(strstr(groups, ":name=systemd:/"), unit);
}

/* 0: it has ended. */
static long read_parent(long pid)
{
    char text[256];
    tc_process_read((pid_t)pid, "stat", text, sizeof text);
    return strtol(tc_process_stat_field(text, 4), NULL, 10);
}

/* A wrapper such as cosmovisor has one child. What cron or sshd has started is in their units, but is no service. */
static bool is_main_process(pid_t pid, long main_pid)
{
    size_t children = 0;
    DIR *all = main_pid > 0 && read_parent(pid) == main_pid ? opendir("/proc") : NULL;
    for (const struct dirent *entry; all && (entry = readdir(all));)
        children += read_parent(strtol(entry->d_name, NULL, 10)) == main_pid;
    if (all)
        closedir(all);
    return pid == main_pid || children == 1;
}

enum tc_unit_state tc_relay_parse_state(const char *answer)
{
    if (!has_value(answer, "CanStart", "yes") || !has_value(answer, "CanStop", "yes"))
        return TC_UNIT_FORBIDDEN;
    if (has_value(answer, "Transient", "yes"))
        return TC_UNIT_TRANSIENT;
    if (has_value(answer, "NeedDaemonReload", "yes"))
        return TC_UNIT_CHANGED;
    static const char *const dependents[] = {"RequiredBy", "RequisiteOf", "BoundBy", "ConsistsOf", "PropagatesStopTo"};
    for (size_t i = 0; i < sizeof dependents / sizeof *dependents; i++)
        if (!has_value(answer, dependents[i], ""))
            return TC_UNIT_NEEDED;
    return TC_UNIT_READY;
}

void tc_relay_find_service(pid_t pid, struct tc_relay_service *service)
{
    static const char properties[] =
        "--property=MainPID,InvocationID,NRestarts,WatchdogUSec,CanStart,CanStop,"
        "Transient,NeedDaemonReload,RequiredBy,RequisiteOf,BoundBy,ConsistsOf,PropagatesStopTo";
    char groups[PATH_MAX], answer[ANSWER_SIZE];
    *service = (struct tc_relay_service){.pid = pid};
    (void)tc_inspected_text(&(struct tc_inspected){.pid = pid}, TC_PROCESS_GROUPS, groups, sizeof groups);
    if (access("/run/systemd/system", F_OK) != 0 || !tc_relay_parse_unit(groups, service->unit))
        return;
    if (!run_systemctl("show", properties, service->unit, answer)) {
        service->state = TC_UNIT_UNREAD;
    } else if (is_main_process(pid, get_number(answer, "MainPID"))) {
        service->state = geteuid() == 0 ? tc_relay_parse_state(answer) : TC_UNIT_FORBIDDEN;
        service->has_watchdog = get_number(answer, "WatchdogUSec") > 0;
        service->restarts = get_number(answer, "NRestarts");
        (void)snprintf(service->invocation, sizeof service->invocation, "%s", get_value(answer, "InvocationID"));
    }
}

/* ---- its end ---- */

static int parse_status(const char *answer)
{
    const long code = get_number(answer, "ExecMainCode"), number = get_number(answer, "ExecMainStatus");
    if (number < 0 || number > UINT8_MAX)
        return TC_STATUS_UNKNOWN;
    if (code == CLD_EXITED)
        return (int)number;
    return code == CLD_KILLED || code == CLD_DUMPED ? (int)-number : TC_STATUS_UNKNOWN;
}

/* A new start erases the result of the last one. systemd counts the starts that follow from Restart=, and no others. */
static enum tc_ender parse_ender(const struct tc_relay_service *service, const char *answer)
{
    if (get_number(answer, "NRestarts") > service->restarts)
        return service->has_watchdog ? TC_ENDER_UNKNOWN : TC_ENDER_NONE;
    if (has_value(answer, "Result", "watchdog"))
        return TC_ENDER_WATCHDOG;
    if (has_value(answer, "Result", "oom-kill"))
        return TC_ENDER_LIMIT;
    if (has_value(answer, "Result", "timeout")) /* it was asked to stop, and hung or was slow */
        return TC_ENDER_UNKNOWN;
    /* A unit that was stopped without a failure loses its invocation if it is unloaded. */
    const bool is_started_anew =
        !has_value(answer, "InvocationID", service->invocation) && !has_value(answer, "InvocationID", "");
    return is_started_anew || get_number(answer, "Job") > 0 ? TC_ENDER_OPERATOR : TC_ENDER_NONE;
}

struct tc_ending tc_relay_parse_ending(const struct tc_relay_service *service, const char *answer)
{
    const bool is_same = get_number(answer, "ExecMainPID") == service->pid;
    return (struct tc_ending){is_same ? parse_status(answer) : TC_STATUS_UNKNOWN, parse_ender(service, answer)};
}

struct tc_ending tc_relay_explain_exit(const struct tc_relay_service *service)
{
    static const char properties[] =
        "--property=InvocationID,NRestarts,Result,Job,ExecMainPID,ExecMainCode,ExecMainStatus";
    char answer[ANSWER_SIZE];
    if (service->state == TC_UNIT_NONE)
        return (struct tc_ending){TC_STATUS_UNKNOWN, TC_ENDER_NONE};
    if (service->state == TC_UNIT_UNREAD || !run_systemctl("show", properties, service->unit, answer))
        return (struct tc_ending){TC_STATUS_UNKNOWN, TC_ENDER_UNKNOWN};
    return tc_relay_parse_ending(service, answer);
}

/* ---- acting ---- */

int tc_relay_stop_service(const struct tc_relay_service *service)
{
    char answer[ANSWER_SIZE];
    return run_systemctl("stop", "--no-block", service->unit, answer) ? 0 : EIO;
}

/* systemd refuses a unit that was started too often, until that count is reset. */
int tc_relay_start_service(const struct tc_relay_service *service)
{
    char answer[ANSWER_SIZE];
    (void)run_systemctl("reset-failed", "--quiet", service->unit, answer);
    return run_systemctl("start", "--no-block", service->unit, answer) ? 0 : EIO;
}
