#include "mounts.h"

#include "overlay.h"
#include "paths.h"
#include "proxy/base/net/pass.h"
#include "proxy/base/words.h"
#include "rights.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <linux/capability.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/mount.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

static int report_errno(struct tc_error *err, const char *action, const char *object)
{
    return tc_error_set(err, TC_EIO, "cannot %s %s: %s", action, object, strerror(errno));
}

/* ---- the shared namespace ---- */

/* 1 if the process is in a user namespace afterwards, else 0; or an error. */
static int make_namespace(int user_fd, struct tc_error *err)
{
    struct mount_attr unchanged = {0};
    if (user_fd >= 0 && (setns(user_fd, CLONE_NEWUSER) || unshare(CLONE_NEWNS)))
        return report_errno(err, "make", "a mount namespace");
    const int is_user = user_fd >= 0 ? 1 : tc_rights_unshare(CLONE_NEWNS, err);
    if (is_user < 0)
        return is_user;
    /* What is mounted from here on must not appear on the machine. */
    if (mount("none", "/", NULL, MS_REC | MS_PRIVATE, NULL))
        return report_errno(err, "separate", "the replicas' mounts from the machine's");
    if (mount_setattr(AT_FDCWD, "/", 0, &unchanged, sizeof unchanged))
        return tc_error_set(err, TC_EPERMISSION,
                            "cannot protect your files from the replicas (mount_setattr: %s): use Linux 5.12 or later, "
                            "and in a container a seccomp profile that allows this call",
                            strerror(errno));
    return is_user;
}

/* Sends an error, or no error and the descriptors of a tc_process_files; that of the user namespace comes last. */
static _Noreturn void send_namespace(int reply_fd, const struct tc_process_mount *shared, size_t count, int user_fd)
{
    struct tc_error err = {0};
    const int is_user = make_namespace(user_fd, &err);
    for (size_t i = 0; err.code == 0 && i < count; i++) {
        assert(shared[i].kind == TC_MOUNT_SHARED);
        tc_overlay_mount(&shared[i], is_user, &err);
    }
    const int fds[] = {open("/proc/self/ns/mnt", O_RDONLY), open("/", O_PATH), open("/proc/self/ns/user", O_RDONLY)};
    if (err.code == 0 && (fds[0] < 0 || fds[1] < 0 || (is_user && fds[2] < 0)))
        report_errno(&err, "open", "/proc/self/ns");
    tc_pass_send(reply_fd, &err, sizeof err, fds, err.code ? 0 : 2 + (size_t)is_user, 0);
    _exit(0);
}

int tc_mounts_open(const struct tc_process_mount *shared, size_t count, int user_fd, struct tc_process_files *out,
                   struct tc_error *err)
{
    struct tc_error reply = {0};
    int pair[2], fds[] = {-1, -1, -1};
    size_t fd_count = 3;
    *out = TC_PROCESS_FILES_NONE;
    if (socketpair(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0, pair))
        return report_errno(err, "make", "a socket for the replicas' mounts");
    const pid_t pid = fork();
    if (pid == 0)
        send_namespace(pair[1], shared, count, user_fd);
    if (pid < 0)
        report_errno(&reply, "fork", "a process for the replicas' mounts");
    close(pair[1]);
    if (pid > 0 && tc_pass_receive(pair[0], &reply, sizeof reply, fds, &fd_count, 0) != (int)sizeof reply)
        tc_error_set(&reply, TC_EIO, "the process that makes the replicas' mounts has ended without a reply");
    close(pair[0]);
    while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR)
        ;
    *out = (struct tc_process_files){.mount_fd = fds[0], .root_fd = fds[1], .user_fd = fds[2]};
    if (reply.code && err)
        *err = reply;
    return reply.code;
}

void tc_mounts_close(struct tc_process_files *files)
{
    const int fds[] = {files->mount_fd, files->root_fd, files->user_fd};
    for (size_t i = 0; i < sizeof fds / sizeof *fds; i++)
        tc_files_close(fds[i]);
    *files = TC_PROCESS_FILES_NONE;
}

/* ---- the view of one process ---- */

/* A detached copy of the mounts at `path`. It stays writable when the machine's become read-only. */
static int clone_tree(const char *path, struct tc_error *err)
{
    const int tree = open_tree(AT_FDCWD, path, OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE);
    return tree < 0 ? report_errno(err, "mount", path) : tree;
}

bool tc_mounts_is_kernels(const char *path)
{
    return tc_find_below(path, "/dev") || tc_find_below(path, "/proc") || tc_find_below(path, "/sys");
}

/* As tc_path_make; a new directory becomes the owner's. */
static int make_owned(int root, const char *path, const struct tc_process_identity *owner)
{
    int fd = tc_path_open(root, path, O_PATH);
    if (fd >= 0)
        return fd;
    fd = tc_path_make(root, path, true);
    if (fd >= 0 && owner->has_user)
        (void)!fchownat(fd, "", owner->user, owner->group, AT_EMPTY_PATH);
    return fd;
}

/* The changes may be on a file system that is mounted noexec. Only root can undo that. */
static void allow_programs(int tree)
{
    struct mount_attr programs = {.attr_clr = MOUNT_ATTR_NOEXEC};
    (void)mount_setattr(tree, "", AT_EMPTY_PATH, &programs, sizeof programs);
}

/* No link is followed: one that a node has made could lead to the machine's files, which are still writable. */
static int clone_bound(const struct tc_process_mount *one, const struct tc_process_identity *owner,
                       struct tc_error *err)
{
    struct mount_attr rights = {.attr_set = one->kind == TC_MOUNT_READ_ONLY ? MOUNT_ATTR_RDONLY : 0};
    const int source = make_owned(AT_FDCWD, one->by, owner);
    const int tree =
        source < 0 ? -1 : open_tree(source, "", OPEN_TREE_CLONE | OPEN_TREE_CLOEXEC | AT_RECURSIVE | AT_EMPTY_PATH);
    if (tree < 0 || mount_setattr(tree, "", AT_EMPTY_PATH | AT_RECURSIVE, &rights, sizeof rights))
        return report_errno(err, "open the source of", one->at);
    allow_programs(tree);
    close(source);
    return tree;
}

/* The descriptor of what the process will see at `one->at`, or an error. */
static int prepare_tree(const struct tc_process_mount *one, bool is_user, const struct tc_process_identity *owner,
                        struct tc_error *err)
{
    char view[PATH_MAX];
    if (one->kind == TC_MOUNT_BIND || one->kind == TC_MOUNT_READ_ONLY || one->kind == TC_MOUNT_MEMORY)
        return clone_bound(one, owner, err);
    if (one->kind == TC_MOUNT_FILE || one->kind == TC_MOUNT_WIPED || one->kind == TC_MOUNT_CONTENT)
        return clone_tree(one->by, err);
    const int status = one->kind != TC_MOUNT_SHARED ? tc_overlay_mount(one, is_user, err) : 0;
    snprintf(view, sizeof view, "%s/" TC_OVERLAY_VIEW, one->by);
    return status < 0 ? status : clone_tree(view, err);
}

/* The machine's files must be read-only by now, since a missing mount point is made. */
static int attach_tree(int tree, int root, const char *path, struct tc_error *err)
{
    struct statx st;
    const int point =
        statx(tree, "", AT_EMPTY_PATH, STATX_TYPE, &st) ? -1 : tc_path_make(root, path, S_ISDIR(st.stx_mode));
    if (point < 0 || move_mount(tree, "", point, "", MOVE_MOUNT_F_EMPTY_PATH | MOVE_MOUNT_T_EMPTY_PATH))
        return report_errno(err, "mount a copy at", path);
    close(point);
    return 0;
}

/* A copy is better than a mount, which a start script could not replace with 'sed -i'. The machine's files must be
 * read-only by now, since `path` may be a link. False: the file cannot be written. */
static bool copy_content(int tree, const char *path)
{
    char source[32], bytes[4096];
    ssize_t got = -1;
    snprintf(source, sizeof source, "/proc/self/fd/%d", tree);
    const int from = open(source, O_RDONLY | O_CLOEXEC);
    const int to = from < 0 ? -1 : open(path, O_WRONLY | O_TRUNC | O_CLOEXEC);
    while (to >= 0 && (got = read(from, bytes, sizeof bytes)) > 0 && write(to, bytes, (size_t)got) == got)
        ;
    return got == 0 && fsync(to) == 0;
}

/* If this fails, the program says what it misses. */
static void write_default(const struct tc_process_mount *one, const struct tc_process_identity *owner)
{
    const int fd = open(one->at, O_WRONLY | O_CREAT | O_EXCL | O_SYNC | O_CLOEXEC, 0600);
    if (fd >= 0 && write(fd, one->by, strlen(one->by)) < 0)
        unlink(one->at);
    if (fd >= 0 && owner->has_user)
        (void)!fchown(fd, owner->user, owner->group);
}

/* The new root covers the old one, because a process in a mere chroot cannot enter a user namespace. */
static int change_root(int root, struct tc_error *err)
{
    const int dev = clone_tree("/dev", err), sys = clone_tree("/sys", err);
    if (dev < 0 || sys < 0)
        return TC_EIO;
    allow_programs(root);
    if (move_mount(root, "", AT_FDCWD, "/", MOVE_MOUNT_F_EMPTY_PATH) || fchdir(root) || chroot("."))
        return report_errno(err, "change", "the root directory");
    const int status = attach_tree(dev, root, "/dev", err);
    return status < 0 ? status : attach_tree(sys, root, "/sys", err);
}

/* /proc/PID/root, cwd and fd of a process outside lead to writable mounts. The kernel opens them to a program that has
 * CAP_SYS_PTRACE, or all capabilities of that process. Root in a container has no CAP_SYS_PTRACE to lose, so CAP_MKNOD
 * is dropped too. */
static int drop_capabilities(struct tc_error *err)
{
    return prctl(PR_CAPBSET_DROP, CAP_SYS_PTRACE) || prctl(PR_CAPBSET_DROP, CAP_MKNOD)
               ? report_errno(err, "drop", "the capability to trace other processes")
               : 0;
}

int tc_mounts_enter(const struct tc_process_files *files, const struct tc_process_mount *mounts, size_t count,
                    bool is_wiped, const struct tc_process_identity *owner, struct tc_error *err)
{
    assert(count <= TC_PROCESS_MOUNTS_MAX);
    struct mount_attr read_only = {.attr_set = MOUNT_ATTR_RDONLY};
    const bool has_root = count > 0 && !mounts[0].at[0];
    /* In virtual time turncoat itself is in an ordinary user's namespace. */
    const bool is_user = files->user_fd >= 0 || (has_root && geteuid() != 0);
    int trees[TC_PROCESS_MOUNTS_MAX];
    /* setns() changes to the namespace's root directory, which is not turncoat's if that runs in a chroot. */
    if (setns(files->mount_fd, CLONE_NEWNS) || fchdir(files->root_fd) || chroot(".") || unshare(CLONE_NEWNS))
        return report_errno(err, "enter", "the replicas' mount namespace");
    /* All copies are made before any is attached: the kernel stacks at most two overlays, and in a container the
     * machine's files are one already. */
    for (size_t i = 0; i < count; i++) {
        const struct tc_process_mount *one = &mounts[i];
        trees[i] = -1;
        if (one->kind == TC_MOUNT_DEFAULT || (one->kind == TC_MOUNT_WIPED && !is_wiped) ||
            (one->kind == TC_MOUNT_FILE && access(one->at, F_OK)))
            continue;
        trees[i] = prepare_tree(one, is_user, owner, err);
        if (trees[i] < 0)
            return trees[i];
    }
    const int proc = clone_tree("/proc", err);
    if (proc < 0)
        return proc;
    if (mount_setattr(AT_FDCWD, "/", AT_RECURSIVE, &read_only, sizeof read_only))
        return report_errno(err, "protect", "the machine's files");
    const int root = has_root ? trees[0] : open("/", O_PATH | O_CLOEXEC);
    int status = has_root ? change_root(root, err) : 0;
    if (status == 0)
        status = attach_tree(proc, root, "/proc", err);
    for (size_t i = has_root; status == 0 && i < count; i++) {
        if (mounts[i].kind == TC_MOUNT_CONTENT && copy_content(trees[i], mounts[i].at))
            continue;
        if (mounts[i].kind == TC_MOUNT_DEFAULT && is_wiped)
            write_default(&mounts[i], owner);
        else if (trees[i] >= 0)
            status = attach_tree(trees[i], root, mounts[i].at, err);
        else if (mounts[i].kind == TC_MOUNT_WIPED && make_owned(root, mounts[i].at, owner) < 0)
            status = report_errno(err, "make", mounts[i].at);
    }
    return status < 0 ? status : drop_capabilities(err);
}

int tc_mounts_join(pid_t pid, struct tc_error *err)
{
    char path[48];
    snprintf(path, sizeof path, "/proc/%d/ns/mnt", (int)pid);
    const int space = open(path, O_RDONLY | O_CLOEXEC);
    snprintf(path, sizeof path, "/proc/%d/root", (int)pid);
    const int root = open(path, O_PATH | O_CLOEXEC);
    if (space < 0 || root < 0 || setns(space, CLONE_NEWNS) || fchdir(root) || chroot("."))
        return report_errno(err, "enter", "the replica's mount namespace");
    return drop_capabilities(err);
}
