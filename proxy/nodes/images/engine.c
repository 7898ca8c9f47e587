/* Asks docker or podman for images. The commands are info, image inspect, build and save; never pull or run. */
#define _GNU_SOURCE
#include "internal.h"
#include "proxy/base/random.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#define ANSWERS     "TURNCOAT_IMAGES" /* "KEY=ENGINE:ID," for each question, or "KEY=," if no engine works */
#define QUESTION_MS 20000
#define WORK_MS     7200000
#define TAIL_MAX    600

static const char *const engines[] = {"docker", "podman"};
#define ENGINE_COUNT (sizeof engines / sizeof *engines)

bool tc_images_find_program(const char *name, char path[static PATH_MAX])
{
    for (const char *at = getenv("PATH"); at && *at; at += strspn(at, ":")) {
        const size_t len = strcspn(at, ":");
        snprintf(path, PATH_MAX, "%.*s/%s", (int)len, at, name);
        if (*at == '/' && access(path, X_OK) == 0)
            return true;
        at += len;
    }
    return false;
}

static _Noreturn void execute(const char *const *words, int output)
{
    const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    if (null >= 0 && dup2(null, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(output, STDERR_FILENO) >= 0)
        /* NOLINTNEXTLINE(performance-no-int-to-ptr): the cast only drops const */
        execvp(words[0], (char *const *)(uintptr_t)words);
    _exit(127);
}

static bool await_success(pid_t pid, int timeout_ms)
{
    struct pollfd ended = {.fd = (int)syscall(SYS_pidfd_open, pid, 0), .events = POLLIN};
    int status = -1;
    if (ended.fd >= 0) {
        if (poll(&ended, 1, timeout_ms) < 1)
            kill(pid, SIGKILL);
        close(ended.fd);
    }
    while (waitpid(pid, &status, 0) < 0 && errno == EINTR)
        ;
    return status == 0;
}

/* Closes `fd`; "" for -1. */
static void read_tail(int fd, char tail[static TAIL_MAX])
{
    memset(tail, 0, TAIL_MAX);
    if (fd < 0)
        return;
    const off_t end = lseek(fd, 0, SEEK_END);
    for (ssize_t len = pread(fd, tail, TAIL_MAX - 1, end < TAIL_MAX ? 0 : end - TAIL_MAX + 1);
         len > 0 && tail[len - 1] == '\n';)
        tail[--len] = '\0';
    close(fd);
}

static bool run_engine(const char *const *words, int timeout_ms, char tail[static TAIL_MAX])
{
    struct sigaction before;
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, &before); /* if it is ignored, exit codes are lost */
    const int output = memfd_create("engine", MFD_CLOEXEC);
    const pid_t pid = output < 0 ? -1 : fork();
    if (pid == 0)
        execute(words, output);
    const bool has_succeeded = pid > 0 && await_success(pid, timeout_ms);
    sigaction(SIGCHLD, &before, NULL);
    read_tail(output, tail);
    return has_succeeded;
}

/* A client without its daemon does not work. */
static bool is_working(const char *engine)
{
    char tail[TAIL_MAX];
    return run_engine((const char *const[]){engine, "info", NULL}, QUESTION_MS, tail);
}

/* Warnings may surround the id. */
static bool read_id(const char *engine, const char *text, struct tc_image_built *out)
{
    for (size_t len; *text; text += len ? len : 1) {
        len = strspn(text, "0123456789abcdef");
        if (len != sizeof out->id - 1)
            continue;
        snprintf(out->engine, sizeof out->engine, "%s", engine);
        snprintf(out->id, sizeof out->id, "%s", text);
        return true;
    }
    return false;
}

static bool recall_answer(uint64_t question, struct tc_image_built *out)
{
    char key[24];
    const int len = snprintf(key, sizeof key, "%016" PRIx64 "=", question);
    const char *answers = getenv(ANSWERS), *answer = answers ? strstr(answers, key) : NULL;
    *out = (struct tc_image_built){0};
    for (size_t i = 0; answer && i < ENGINE_COUNT; i++)
        if (strncmp(answer + len, engines[i], strlen(engines[i])) == 0)
            return read_id(engines[i], answer + len, out);
    return answer != NULL;
}

static int keep_answer(uint64_t question, const struct tc_image_built *image, struct tc_error *err)
{
    const char *before = getenv(ANSWERS);
    char *answers;
    if (asprintf(&answers, "%s%016" PRIx64 "=%s%s%s,", before ? before : "", question, image->engine,
                 image->engine[0] ? ":" : "", image->id) < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for the list of images");
    (void)setenv(ANSWERS, answers, 1);
    free(answers);
    return 0;
}

int tc_image_engine_find(const char *name, struct tc_image_built *out, struct tc_error *err)
{
    const uint64_t question = tc_random_mix_text(0, name);
    const char *working = NULL;
    char tail[TAIL_MAX];
    if (name[0] == '-')
        return tc_error_set(err, TC_EUSAGE, "expected a name or a path");
    if (recall_answer(question, out))
        return 0;
    for (size_t i = 0; i < ENGINE_COUNT; i++) {
        const char *const words[] = {engines[i], "image", "inspect", "--format", "{{.Id}}", name, NULL};
        if (run_engine(words, QUESTION_MS, tail) && read_id(engines[i], tail, out))
            return keep_answer(question, out, err);
        if (!working && is_working(engines[i]))
            working = engines[i];
    }
    if (working)
        return tc_error_set(err, TC_EUSAGE, "%s does not have it, and turncoat pulls nothing: run '%s pull %s'",
                            working, working, name);
    return keep_answer(question, out, err);
}

/* words[0] is the engine, and words[3] is set to the file for the id. */
static int run_build(const char **words, struct tc_image_built *out, struct tc_error *err)
{
    char folder[TC_PATH_MAX], file[TC_PATH_MAX + 8], tail[TAIL_MAX], id[TAIL_MAX];
    const char *parent = getenv("TMPDIR");
    snprintf(folder, sizeof folder, "%s/turncoat.build.XXXXXX", parent && *parent ? parent : "/tmp");
    if (!mkdtemp(folder))
        return tc_error_set(err, TC_EIO, "%s: %s", folder, strerror(errno));
    snprintf(file, sizeof file, "%s/id", folder);
    words[3] = file;
    const bool is_built = run_engine(words, WORK_MS, tail);
    words[3] = NULL;
    read_tail(open(file, O_RDONLY | O_CLOEXEC), id);
    tc_process_remove_directory(folder);
    if (!is_built || !read_id(words[0], id, out))
        return tc_error_set(err, TC_EUSAGE, "'%s build' made no image; its last output:\n%s", words[0], tail);
    return 0;
}

int tc_image_engine_build(const struct tc_container_spec *container, const char *context, const char *dockerfile,
                          struct tc_image_built *out, struct tc_error *err)
{
    const char *words[2 * TC_COMMAND_WORDS_MAX + 10] = {"", "build", "--iidfile", "", "-f", dockerfile};
    const char *arg = container->build.args.row;
    size_t count = 6;
    uint64_t question = 1;
    if (container->build.target) {
        words[count++] = "--target";
        words[count++] = container->build.target;
    }
    for (uint32_t i = 0; i < container->build.args.count; i++, arg += strlen(arg) + 1) {
        words[count++] = "--build-arg";
        words[count++] = arg;
    }
    words[count++] = context;
    for (size_t i = 0; i < count; i++)
        question = tc_random_mix_text(question, words[i]);
    if (recall_answer(question, out))
        return 0;
    for (size_t i = 0; i < ENGINE_COUNT && !out->engine[0]; i++) {
        if (!is_working(engines[i]))
            continue;
        words[0] = engines[i];
        if (isatty(STDERR_FILENO))
            fprintf(stderr, "image     %s builds %s\n", engines[i], dockerfile);
        if (run_build(words, out, err) < 0)
            return err->code;
    }
    return keep_answer(question, out, err);
}

int tc_image_engine_save(const struct tc_image_built *image, const char *path, struct tc_error *err)
{
    char tail[TAIL_MAX], digest[sizeof "sha256:" + sizeof image->id];
    /* With the containerd image store, Docker refuses the digits alone. */
    snprintf(digest, sizeof digest, "sha256:%s", image->id);
    if (run_engine((const char *const[]){image->engine, "save", "-o", path, digest, NULL}, WORK_MS, tail))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "'%s save' failed; its last output:\n%s", image->engine, tail);
}
