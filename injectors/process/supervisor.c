/* The supervisor: a single-threaded process that starts the cluster's processes, reports their exits, and kills all its
 * descendants when turncoat exits, for whatever reason. */
#include "child.h"
#include "counters.h"
#include "descendants.h"
#include "proxy/base/files/files.h"
#include "proxy/base/net/pass.h"
#include "sides.h"
#include "terminal.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#define CONTROL_FD   3
#define GROUP_END_MS 10000 /* for a killed process to free its memory */
#define STOP_MS      10    /* for the system calls of a stopped process to end */
#define PROCESS_MAX  32768 /* maximum number of processes read from /proc */

struct supervisor {
    int control_fd, signal_fd;
    struct tc_process_child nodes[TC_NODES_MAX];
    char *scratch; /* directory removed at the end; NULL: none */
    char packet[TC_PROCESS_PACKET_MAX] __attribute__((aligned(16)));
};

static const struct tc_supervisor_observer *observer;

void tc_supervisor_observe(const struct tc_supervisor_observer *by)
{
    observer = by;
}

void tc_process_take_environment(void)
{
    if (observer)
        observer->environment();
}

void tc_process_report_side(uint16_t side)
{
    if (observer)
        observer->entering(side);
}

bool tc_process_report_restart(uint16_t node)
{
    if (observer)
        observer->restarting(node);
    return observer != NULL;
}

void tc_process_report_scratch(const char *path)
{
    if (observer)
        observer->scratch(path);
}

/* ---- killing ---- */

struct relation {
    pid_t pid, parent;
};

/* Lists every process and its parent. Uses stat, because the children files in /proc are missing in some kernels. */
static size_t list_processes(struct relation *list, size_t max)
{
    size_t count = 0;
    TC_AUTO_DIR proc = opendir("/proc");
    for (struct dirent *entry; proc && count < max && (entry = readdir(proc));) {
        char path[64], text[512];
        const long pid = strtol(entry->d_name, NULL, 10);
        if (pid <= 0)
            continue;
        snprintf(path, sizeof path, "/proc/%ld/stat", pid);
        (void)tc_files_read_text(path, text, sizeof text);
        const char *name_end = strrchr(text, ')'); /* the name may contain any character, including brackets */
        int parent;
        if (name_end && sscanf(name_end + 1, " %*c %d", &parent) == 1)
            list[count++] = (struct relation){(pid_t)pid, (pid_t)parent};
    }
    return count;
}

void tc_process_visit_descendants(pid_t root, void (*visit)(pid_t pid, void *self), void *self)
{
    struct relation *list = malloc(PROCESS_MAX * sizeof *list);
    pid_t *tree = malloc(PROCESS_MAX * sizeof *tree);
    if (list && tree) {
        const size_t count = list_processes(list, PROCESS_MAX);
        size_t members = 0;
        tree[members++] = root;
        for (size_t at = 0; at < members; at++)
            for (size_t i = 0; i < count && members < PROCESS_MAX; i++)
                if (list[i].parent == tree[at] && list[i].pid != root)
                    tree[members++] = list[i].pid;
        for (size_t at = 1; at < members; at++)
            visit(tree[at], self);
    }
    free(list);
    free(tree);
}

static void kill_process(pid_t pid, void *unused)
{
    kill(pid, SIGKILL);
}

void tc_process_kill_descendants(pid_t root)
{
    tc_process_visit_descendants(root, kill_process, NULL);
}

static void read_counters(struct tc_process_child *node)
{
    if (!node->is_client)
        node->is_read = tc_counters_read(node->pid, node->is_read);
}

/* Stops the process first, so that it cannot fork while its descendants are listed. */
static void kill_process_tree(pid_t pid)
{
    kill(-pid, SIGSTOP);
    tc_process_kill_descendants(pid);
    kill(-pid, SIGKILL);
    kill(pid, SIGKILL);
}

/* Kills all descendants and exits. Orphans are reparented to this process (subreaper), so the loop terminates. */
static _Noreturn void kill_all_and_exit(struct supervisor *supervisor)
{
    for (size_t i = 0; i < TC_NODES_MAX; i++) /* all first: a replica may exit when it loses a peer */
        read_counters(&supervisor->nodes[i]);
    for (size_t i = 0; i < TC_NODES_MAX; i++)
        if (supervisor->nodes[i].pid > 0)
            kill(-supervisor->nodes[i].pid, SIGKILL);
    for (;;) {
        tc_process_kill_descendants(getpid());
        const pid_t dead = waitpid(-1, NULL, 0);
        if (dead < 0 && errno == ECHILD) {
            for (size_t i = 0; i < TC_NODES_MAX; i++)
                if (supervisor->nodes[i].disk.disk)
                    tc_files_discard(supervisor->nodes[i].disk.disk->copies);
            tc_files_discard(supervisor->scratch ? supervisor->scratch : "");
            _exit(0);
        }
    }
}

/* ---- reporting ---- */

static void send_report(struct supervisor *supervisor, const struct tc_process_report *what, const int *descriptors,
                        size_t count)
{
    if (tc_pass_send(supervisor->control_fd, what, sizeof *what, descriptors, count, 0))
        kill_all_and_exit(supervisor); /* turncoat has exited */
}

/* ---- starting ---- */

static void start_child(struct supervisor *supervisor, uint16_t id)
{
    struct tc_process_child *node = &supervisor->nodes[id];
    const pid_t own = getpid();
    /* A pipe for each: programs write a line and its end separately, and an error between them would join two lines. */
    int output[2] = {-1, -1}, errors[2] = {-1, -1};
    const bool has_errors = tc_process_child_has_errors(node);
    node->start_again = false;
    node->is_paused = node->is_read = node->is_stopping = node->has_lost_side = false;
    node->incarnation++;
    if (!node->is_client)
        tc_counters_count_start();
    tc_process_child_empty_memory(node);
    pid_t pid = -1;
    if (observer)
        observer->starting(id);
    const int opened = node->has_terminal ? tc_terminal_open(output, observer != NULL) : pipe2(output, O_CLOEXEC);
    if (opened == 0 && (!has_errors || pipe2(errors, O_CLOEXEC) == 0))
        pid = fork();
    if (pid == 0)
        tc_process_child_execute(node, output[1], errors[1], own);
    if (pid > 0)
        setpgid(pid, pid); /* also in the parent, so that a kill finds the group before the child has run */
    node->pid = pid > 0 ? pid : 0;
    const int read_ends[2] = {output[0], errors[0]};
    const size_t count = (output[0] >= 0) + (errors[0] >= 0);
    for (size_t i = 0; i < count; i++)
        fcntl(read_ends[i], F_SETFL, O_NONBLOCK);
    send_report(supervisor,
                &(struct tc_process_report){.node = id, .up = true, .incarnation = node->incarnation, .pid = node->pid},
                read_ends, count);
    if (pid < 0)
        send_report(supervisor,
                    &(struct tc_process_report){.node = id, .incarnation = node->incarnation, .status = 127}, NULL, 0);
    for (int i = 0; i < 2; i++) {
        tc_files_close(output[i]);
        tc_files_close(errors[i]);
    }
}

/* ---- exits ---- */

/* Refuses connections while a node is down. Otherwise they would fill the backlog of the listening socket, which the
 * supervisor still holds. shutdown() ends listening and resets the connections in the backlog. The port stays bound if
 * it was bound by number; otherwise it is bound again. The next incarnation calls listen(). */
static void stop_listening(struct tc_process_child *node)
{
    int is_listening = 0;
    socklen_t length = sizeof is_listening;
    /* The node may have ended before its listen(). Linux would then keep the shutdown, and every connection that the
     * next incarnation accepts would inherit it. */
    if (node->listen_fd < 0 || getsockopt(node->listen_fd, SOL_SOCKET, SO_ACCEPTCONN, &is_listening, &length) < 0 ||
        !is_listening)
        return;
    shutdown(node->listen_fd, SHUT_RD);
    (void)bind(node->listen_fd, (const struct sockaddr *)&node->address, node->address_length);
}

static void act_on_disk(struct supervisor *supervisor, uint16_t id, enum tc_verb verb,
                        const struct tc_disk_damage *damage)
{
    struct tc_disk_state *state = &supervisor->nodes[id].disk;
    struct tc_process_report report = {.node = id, .disk = tc_disk_act(state, verb, damage)};
    report.is_wiped = state->is_wiped;
    const bool is_for_all = verb == TC_BACK_UP || verb == TC_RESTORE;
    for (struct tc_process_child *side = supervisor->nodes[id].next_side; is_for_all && side; side = side->next_side) {
        const struct tc_disk_effect effect = tc_disk_act(&side->disk, verb, NULL);
        if (effect.is_effective && !report.disk.is_effective)
            report.disk = effect;
    }
    if (report.disk.is_effective) /* turncoat must read the error with which the node may refuse to start */
        supervisor->nodes[id].stderr_path = "-";
    send_report(supervisor, &report, NULL, 0);
}

/* False: it has no such directory, and needs its first copy back. */
static bool empty_data_dir(struct tc_process_child *child)
{
    child->disk.is_wiped = child->disk.is_wiped_since_backup = true;
    if (child->data_dir[0] == '\0' || strcmp(child->data_dir, "/") == 0)
        return false;
    tc_files_discard_contents(child->data_dir);
    mkdir(child->data_dir, 0700);
    return true;
}

/* Side services lose their data too: a replica may refuse an application that is ahead of it. */
static void wipe_data(struct supervisor *supervisor, uint16_t id)
{
    struct tc_process_child *node = &supervisor->nodes[id];
    node->wipe = false;
    for (struct tc_process_child *side = node->next_side; side; side = side->next_side)
        if (!empty_data_dir(side))
            (void)tc_disk_act(&side->disk, TC_WIPE, NULL);
    if (!empty_data_dir(node) && !node->is_client)
        act_on_disk(supervisor, id, TC_WIPE, NULL);
}

/* Kills and reaps the rest of a process group whose leader has ended: a shell ends before the program that it started,
 * which holds its ports and files until then. Gives up on a process that does not end, such as another user's. */
static void end_group(struct supervisor *supervisor, pid_t group)
{
    struct pollfd ended = {.fd = supervisor->signal_fd, .events = POLLIN};
    struct signalfd_siginfo info;
    kill(-group, SIGKILL);
    for (pid_t pid; (pid = waitpid(-group, NULL, WNOHANG)) >= 0;)
        if (pid == 0 && (poll(&ended, 1, GROUP_END_MS) < 1 || read(ended.fd, &info, sizeof info) < 0))
            return;
}

static void handle_exit(struct supervisor *supervisor, uint16_t id, int wait_status)
{
    struct tc_process_child *node = &supervisor->nodes[id];
    wait_status = node->has_lost_side ? node->side_status : wait_status;
    const int status = WIFSIGNALED(wait_status) ? -WTERMSIG(wait_status) : WEXITSTATUS(wait_status);
    const bool is_asked = node->is_stopping && !node->has_lost_side;
    const struct tc_process_report report = {
        .node = id, .is_asked = is_asked, .incarnation = node->incarnation, .status = status};
    end_group(supervisor, node->pid);
    tc_process_sides_reset(node);
    node->pid = 0;
    node->is_draining = false;
    stop_listening(node);
    send_report(supervisor, &report, NULL, 0);
    if (node->wipe)
        wipe_data(supervisor, id);
    if (node->start_again)
        start_child(supervisor, id);
}

/* SIGTERM ends a shell at once, while the program that it started is still closing its files. */
static bool has_drained(const struct tc_process_child *node)
{
    siginfo_t info;
    return waitid(P_PGID, (id_t)node->pid, &info, WEXITED | WNOHANG | WNOWAIT) < 0;
}

static void reap_children(struct supervisor *supervisor)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;)
        for (size_t i = 0; i < TC_NODES_MAX; i++)
            if (supervisor->nodes[i].is_draining ? has_drained(&supervisor->nodes[i]) : supervisor->nodes[i].pid == pid)
                handle_exit(supervisor, (uint16_t)i, status);
            else if (tc_process_sides_reap(&supervisor->nodes[i], pid, status))
                kill_process_tree(supervisor->nodes[i].pid);
}

/* ---- commands ---- */

static void terminate_child(struct tc_process_child *node)
{
    const pid_t own = getpid();
    node->start_again = false;
    node->is_stopping = true;
    read_counters(node);
    if (node->pid > 0 && node->stop[0] && fork() == 0)
        tc_process_child_stop(node, own);
    if (node->pid > 0 && !node->stop[0]) {
        kill(-node->pid, SIGTERM);
        kill(-node->pid, SIGCONT); /* a paused process must resume to handle SIGTERM */
        node->is_paused = false;
    }
}

static void execute_verb(struct supervisor *supervisor, uint16_t id, enum tc_verb verb)
{
    struct tc_process_child *node = &supervisor->nodes[id];
    switch (verb) {
    case TC_UPGRADE:
    case TC_STOP:
        node->is_draining |= verb == TC_UPGRADE && node->pid > 0 && !node->stop[0];
        terminate_child(node);
        return;
    case TC_PAUSE:
    case TC_RESUME:
        node->is_paused = verb == TC_PAUSE;
        if (node->pid > 0)
            kill(-node->pid, verb == TC_PAUSE ? SIGSTOP : SIGCONT);
        tc_process_sides_keep_paused(node);
        return;
    case TC_KILL:
    case TC_RESTART:
    case TC_WIPE:
        break;
    default:
        return;
    }
    /* Until it is reaped the process counts as running: wipe and restart are done by handle_exit. */
    node->start_again = verb == TC_RESTART;
    node->is_stopping = true;
    node->wipe = node->wipe || verb == TC_WIPE;
    read_counters(node);
    if (node->pid > 0)
        kill_process_tree(node->pid);
    else if (node->wipe)
        wipe_data(supervisor, id);
    if (node->pid == 0 && node->start_again)
        start_child(supervisor, id);
}

/* For a process that was killed. Later commands wait in the socket meanwhile, so faults of a disk keep their order. */
static void await_exit(struct supervisor *supervisor, uint16_t id)
{
    const pid_t pid = supervisor->nodes[id].pid;
    int status = SIGKILL; /* the leader of a draining group may have been reaped */
    if (pid <= 0)
        return;
    (void)waitpid(pid, &status, 0);
    handle_exit(supervisor, id, status);
    reap_children(supervisor); /* handle_exit may have taken their signals */
}

/* Live the node is stopped meanwhile, so that the copy is what a crash would leave. Under a scheduler no node runs
 * while the supervisor does. */
static void back_up_data(struct supervisor *supervisor, uint16_t id)
{
    const struct tc_process_child *node = &supervisor->nodes[id];
    if (node->wipe)
        await_exit(supervisor, id);
    const bool is_stopped = node->pid > 0 && !observer && !node->is_paused && kill(-node->pid, SIGSTOP) == 0;
    if (is_stopped)
        poll(NULL, 0, STOP_MS);
    act_on_disk(supervisor, id, TC_BACK_UP, NULL);
    if (is_stopped)
        kill(-node->pid, SIGCONT);
    tc_process_sides_keep_paused(node);
}

static void act_on_side(struct supervisor *supervisor, const struct tc_process_command *command)
{
    struct tc_process_child *node = &supervisor->nodes[command->node];
    struct tc_process_report report = {
        .node = command->node, .incarnation = node->incarnation, .side_verb = command->verb};
    int outputs[2];
    tc_process_side_act(node, command->target, &report, outputs);
    const size_t count = (outputs[0] >= 0) + (outputs[1] >= 0);
    send_report(supervisor, &report, outputs, count);
    for (size_t i = 0; i < count; i++)
        close(outputs[i]);
}

static void execute_action(struct supervisor *supervisor, const struct tc_process_command *command)
{
    const enum tc_verb verb = command->verb;
    if (tc_action_has(verb, TC_ON_SIDE)) {
        act_on_side(supervisor, command);
    } else if (verb == TC_BACK_UP) {
        back_up_data(supervisor, command->node);
    } else if (verb == TC_DAMAGE || verb == TC_RESTORE) {
        execute_verb(supervisor, command->node, TC_KILL);
        await_exit(supervisor, command->node);
        act_on_disk(supervisor, command->node, verb, verb == TC_DAMAGE ? &command->damage : NULL);
    } else {
        execute_verb(supervisor, command->node, verb);
    }
}

/* The node of a command, or its side service, which is added if it is new. */
static struct tc_process_child *find_child(struct supervisor *supervisor, const struct tc_process_command *command)
{
    struct tc_process_child *child = &supervisor->nodes[command->node];
    for (uint16_t i = 0; i < command->side.number; i++, child = child->next_side) {
        if (child->next_side)
            continue;
        child->next_side = malloc(sizeof *child);
        if (!child->next_side)
            kill_all_and_exit(supervisor);
        *child->next_side = (struct tc_process_child){.listen_fd = -1, .net_fd = -1, .files = TC_PROCESS_FILES_NONE};
    }
    return child;
}

static void execute_command(struct supervisor *supervisor, const struct tc_process_command *command,
                            const int *descriptors, size_t count)
{
    struct tc_process_child *node = find_child(supervisor, command);
    switch (command->op) {
    case TC_PROCESS_SPAWN:
        if (tc_process_child_store(node, command, descriptors, count) && command->side.number == 0)
            execute_verb(supervisor, command->node, command->verb);
        break;
    case TC_PROCESS_ACT:
        if (node->known)
            execute_action(supervisor, command);
        break;
    case TC_PROCESS_DISK:
        if (node->disk.disk)
            break;
        node->disk.disk = malloc(sizeof(struct tc_disk));
        if (!node->disk.disk || command->string_bytes != sizeof(struct tc_disk))
            kill_all_and_exit(supervisor);
        memcpy(node->disk.disk, command->strings, sizeof(struct tc_disk));
        break;
    case TC_PROCESS_ECHO:
        send_report(supervisor, &(struct tc_process_report){.is_echo = true}, NULL, 0);
        break;
    case TC_PROCESS_SCRATCH:
        if (command->string_bytes == 0 || command->strings[command->string_bytes - 1] != '\0')
            kill_all_and_exit(supervisor); /* a malformed packet, as in receive_command */
        free(supervisor->scratch);
        supervisor->scratch = strdup(command->strings);
        break;
    }
}

static void receive_command(struct supervisor *supervisor)
{
    int descriptors[TC_PROCESS_DESCRIPTORS_MAX];
    size_t count = TC_PROCESS_DESCRIPTORS_MAX;
    const int got = tc_pass_receive(supervisor->control_fd, supervisor->packet, sizeof supervisor->packet, descriptors,
                                    &count, MSG_DONTWAIT);
    if (got == -EAGAIN)
        return;
    if (got <= 0)
        kill_all_and_exit(supervisor);
    const struct tc_process_command *command = (const void *)supervisor->packet;
    if ((size_t)got < sizeof *command || (size_t)got != sizeof *command + command->string_bytes ||
        command->node >= TC_NODES_MAX || command->side.number > TC_PROCESS_BESIDE_MAX)
        kill_all_and_exit(supervisor); /* only a programmer error sends such a packet */
    execute_command(supervisor, command, descriptors, count);
}

/* Closes all descriptors inherited from turncoat except standard error, which sanitizers write to, and sets up
 * signals. */
static bool prepare_supervisor(struct supervisor *supervisor, int control_fd)
{
    sigset_t child, all;
    setsid(); /* an interrupt from the terminal must reach only turncoat, not its cluster */
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    const int null = open("/dev/null", O_RDWR);
    if (null < 0 || dup2(null, 0) < 0 || dup2(null, 1) < 0)
        return false;
    if (control_fd != CONTROL_FD && dup2(control_fd, CONTROL_FD) < 0)
        return false;
    fcntl(CONTROL_FD, F_SETFD, FD_CLOEXEC);
    close_range(CONTROL_FD + 1, ~0u, 0);
    supervisor->control_fd = CONTROL_FD;
    for (int number = 1; number < NSIG; number++)
        if (number != SIGCHLD && number != SIGSEGV && number != SIGABRT && number != SIGBUS && number != SIGFPE)
            signal(number, SIG_IGN);
    signal(SIGCHLD, SIG_DFL);
    sigemptyset(&child);
    sigaddset(&child, SIGCHLD);
    sigemptyset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL);
    sigprocmask(SIG_BLOCK, &child, NULL);
    supervisor->signal_fd = signalfd(-1, &child, SFD_NONBLOCK | SFD_CLOEXEC);
    return supervisor->signal_fd >= 0;
}

_Noreturn void tc_process_supervise(int control_fd)
{
    static struct supervisor supervisor; /* static: only one supervisor runs in a process */
    for (size_t i = 0; i < TC_NODES_MAX; i++) {
        supervisor.nodes[i].listen_fd = supervisor.nodes[i].net_fd = -1;
        supervisor.nodes[i].files = TC_PROCESS_FILES_NONE;
    }
    if (!prepare_supervisor(&supervisor, control_fd) || !tc_process_sides_open(supervisor.nodes))
        _exit(1);
    for (;;) {
        struct pollfd ready[2] = {{.fd = supervisor.control_fd, .events = POLLIN},
                                  {.fd = supervisor.signal_fd, .events = POLLIN}};
        if (poll(ready, 2, -1) < 0 && errno != EINTR)
            kill_all_and_exit(&supervisor);
        if (ready[1].revents & POLLIN) {
            struct signalfd_siginfo info;
            while (read(supervisor.signal_fd, &info, sizeof info) == (ssize_t)sizeof info)
                ;
            reap_children(&supervisor);
        }
        if (ready[0].revents)
            receive_command(&supervisor);
    }
}
