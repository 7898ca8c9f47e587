/* Asks docker or podman for images. The commands are info, image inspect, build, save and rmi; never pull or run.
 *
 * Docker's build gets a label, so that it differs from every image of the user's, and a random tag, by which it is
 * removed again. Podman's build is an entry of its build cache, perhaps one that the user has made. It stays, or each
 * command would compile the user's program anew. */
#include "internal.h"
#include "proxy/base/files/files.h"
#include "proxy/base/random.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <sodium.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/* Has "KEY=ENGINE:ID:CONTENT," for each question. */
#define ANSWERS     "TURNCOAT_IMAGES"
#define CAUSE_MAX   160
#define QUESTION_MS 20000
#define WORK_MS     7200000
#define TAIL_MAX    600

static const char *const engines[] = {"docker", "podman"};
#define ENGINE_COUNT (sizeof engines / sizeof *engines)

static _Noreturn void execute(const char *const *words, int output, int errors)
{
    const int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    if (null >= 0 && dup2(null, STDIN_FILENO) >= 0 && dup2(output, STDOUT_FILENO) >= 0 &&
        dup2(errors, STDERR_FILENO) >= 0)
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
    (void)TEMP_FAILURE_RETRY(waitpid(pid, &status, 0));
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

/* The standard output goes to `answer_fd`; for -1 it joins the errors in `tail`. */
static bool run_engine(const char *const *words, int answer_fd, int timeout_ms, char tail[static TAIL_MAX])
{
    struct sigaction before;
    sigaction(SIGCHLD, &(struct sigaction){.sa_handler = SIG_DFL}, &before); /* if it is ignored, exit codes are lost */
    const int output = memfd_create("engine", MFD_CLOEXEC);
    const pid_t pid = output < 0 ? -1 : fork();
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGTERM);
        execute(words, answer_fd < 0 ? output : answer_fd, output);
    }
    const bool has_succeeded = pid > 0 && await_success(pid, timeout_ms);
    sigaction(SIGCHLD, &before, NULL);
    read_tail(output, tail);
    return has_succeeded;
}

/* Takes the last line with a colon: warnings precede it, and Docker adds a line that says nothing. */
static void read_cause(const char *engine, char *tail, char cause[static CAUSE_MAX])
{
    char *colon = strrchr(tail, ':');
    if (!colon)
        return;
    colon[strcspn(colon, "\n")] = '\0';
    char *newline = strrchr(tail, '\n'), *line = newline ? newline + 1 : tail;
    char *request = strstr(line, ": Get \"");
    if (request && strstr(line, "permission denied")) /* the rest says the same again */
        *request = '\0';
    snprintf(cause, CAUSE_MAX, "%.7s: %.150s", engine, line);
}

static int refuse_without_engine(const char *cause, struct tc_error *err)
{
    return tc_error_set(err, TC_EUNREACHABLE,
                        "neither docker nor podman works here%s%s%s\nMake one of them work. Or, to run the services "
                        "with this machine's programs, add this line to the cluster file:\n  images = false,",
                        cause[0] ? " (" : "", cause, cause[0] ? ")" : "");
}

/* A client without its daemon does not work. Its complaint goes to `cause`, if that is empty. */
static bool is_working(const char *engine, char cause[static CAUSE_MAX])
{
    char tail[TAIL_MAX];
    const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
    const bool has_answered = run_engine((const char *const[]){engine, "info", NULL}, null, QUESTION_MS, tail);
    tc_files_close(null);
    if (!has_answered && !cause[0])
        read_cause(engine, tail, cause);
    return has_answered;
}

/* Finds the next digest in the text, and returns what follows it. NULL: there is none. */
static const char *read_digest(const char *text, char digest[static TC_IMAGE_DIGEST_SIZE])
{
    for (size_t len; *text; text += len ? len : 1) {
        len = strspn(text, "0123456789abcdef");
        if (len != TC_IMAGE_DIGEST_SIZE - 1)
            continue;
        snprintf(digest, TC_IMAGE_DIGEST_SIZE, "%s", text);
        return text + len;
    }
    return NULL;
}

static bool inspect_image(const char *engine, const char *name, struct tc_image_built *out)
{
    static const char format[] = "{{.Id}} {{.Os}} {{.Architecture}} {{json .RootFS}} {{json .Config}}";
    const char *const words[] = {engine, "image", "inspect", "--format", format, name, NULL};
    const char *content = NULL;
    char tail[TAIL_MAX];
    const int fd = memfd_create("answer", MFD_CLOEXEC);
    if (fd < 0)
        return false;
    char *text = calloc(1, TC_IMAGE_TEXT_MAX + 1);
    if (text && run_engine(words, fd, QUESTION_MS, tail) && pread(fd, text, TC_IMAGE_TEXT_MAX, 0) > 0)
        content = read_digest(text, out->id);
    if (content) {
        tc_image_hash(content, strlen(content), out->content);
        snprintf(out->engine, sizeof out->engine, "%s", engine);
    }
    free(text);
    close(fd);
    return out->engine[0] != '\0';
}

/* ---- the answers of one command ---- */

static bool recall_answer(uint64_t question, struct tc_image_built *out)
{
    char key[24];
    const int len = snprintf(key, sizeof key, "%016" PRIx64 "=", question);
    const char *answers = getenv(ANSWERS), *answer = answers ? strstr(answers, key) : NULL;
    *out = (struct tc_image_built){0};
    for (size_t i = 0; answer && i < ENGINE_COUNT; i++) {
        if (strncmp(answer + len, engines[i], strlen(engines[i])) != 0)
            continue;
        const char *rest = read_digest(answer + len, out->id);
        if (!rest || *rest != ':' || !read_digest(rest, out->content))
            return false;
        snprintf(out->engine, sizeof out->engine, "%s", engines[i]);
    }
    return out->engine[0] != '\0';
}

static int keep_answer(uint64_t question, const struct tc_image_built *image, struct tc_error *err)
{
    const char *before = getenv(ANSWERS);
    char *answers;
    if (asprintf(&answers, "%s%016" PRIx64 "=%s:%s:%s,", before ? before : "", question, image->engine, image->id,
                 image->content) < 0)
        return tc_error_set(err, TC_EMEMORY, "no memory for the list of images");
    (void)setenv(ANSWERS, answers, 1);
    free(answers);
    return 0;
}

int tc_image_engine_find(const char *name, struct tc_image_built *out, struct tc_error *err)
{
    const uint64_t question = tc_random_mix_text(0, name);
    const char *working = NULL;
    char cause[CAUSE_MAX] = "";
    if (name[0] == '-')
        return tc_error_set(err, TC_EUSAGE, "expected a name or a path");
    if (recall_answer(question, out))
        return 0;
    for (size_t i = 0; i < ENGINE_COUNT; i++) {
        if (inspect_image(engines[i], name, out))
            return keep_answer(question, out, err);
        if (!working && is_working(engines[i], cause))
            working = engines[i];
    }
    if (working)
        return tc_error_set(err, TC_EUSAGE, "%s does not have it, and turncoat pulls nothing: run '%s pull %s'%s%s",
                            working, working, name, cause[0] ? "\n" : "", cause);
    return refuse_without_engine(cause, err);
}

/* ---- building ---- */

/* The arguments of a build. The first is the engine, and a NULL follows the last. */
struct command {
    const char *words[4 * TC_COMMAND_WORDS_MAX + 16];
    size_t count;
};

static void add_option(struct command *command, const char *option, const char *value)
{
    command->words[command->count++] = option;
    command->words[command->count++] = value;
}

/* The engine would take a relative path from the working directory. */
static int add_contexts(struct command *command, const char *folder, struct tc_texts pairs, struct tc_error *err)
{
    char pair[2 * PATH_MAX];
    for (; pairs.count > 0; pairs.count--, pairs.row += strlen(pairs.row) + 1) {
        const int name_len = (int)strcspn(pairs.row, "=");
        const char *place = pairs.row + name_len + 1;
        const bool is_relative = *place != '/' && !strchr(place, ':');
        const int len = snprintf(pair, sizeof pair, "%.*s=%s%s%s", name_len, pairs.row, is_relative ? folder : "",
                                 is_relative ? "/" : "", place);
        if (len >= (int)sizeof pair)
            return tc_error_set(err, TC_EUSAGE, "%.60s…: the path is too long", pairs.row);
        const char *kept = tc_start_keep(pair, (size_t)len + 1);
        if (!kept)
            return tc_error_set(err, TC_EMEMORY, "no memory for the contexts of a build");
        add_option(command, "--build-context", kept);
    }
    return 0;
}

/* Starts a process that removes the tag when its pipe is closed, which also happens if turncoat is killed. Without
 * --no-prune, Docker would go on to remove untagged parents, which may be the user's. */
static bool start_remover(const char *tag, struct tc_image_built *image)
{
    int ends[2];
    if (pipe2(ends, O_CLOEXEC))
        return false;
    image->remover = fork();
    if (image->remover == 0) {
        const int null = open("/dev/null", O_WRONLY | O_CLOEXEC);
        char byte;
        setsid(); /* Ctrl-C must not reach it */
        close(ends[1]);
        (void)TEMP_FAILURE_RETRY(read(ends[0], &byte, 1));
        execute((const char *const[]){"docker", "rmi", "--no-prune", tag, NULL}, null, null);
    }
    close(ends[0]);
    image->remover_fd = ends[1];
    if (image->remover < 0)
        close(ends[1]);
    return image->remover > 0;
}

void tc_image_engine_release(struct tc_image_built *image)
{
    if (image->remover <= 0)
        return;
    close(image->remover_fd);
    (void)await_success(image->remover, QUESTION_MS);
    image->remover = 0;
}

static int refuse_build(const char *engine, const char *tail, struct tc_error *err)
{
    return tc_error_set(err, TC_EUSAGE, "'%s build' made no image; its last output:\n%s", engine, tail);
}

static int build_with_docker(struct command command, const char *context, struct tc_image_built *out,
                             struct tc_error *err)
{
    char tag[40], tail[TAIL_MAX];
    snprintf(tag, sizeof tag, "turncoat-build:%08x%08x", randombytes_random(), randombytes_random());
    if (!start_remover(tag, out))
        return tc_error_set(err, TC_EIO, "cannot start a process: %s", strerror(errno));
    add_option(&command, "--label", "turncoat=build");
    add_option(&command, "--tag", tag);
    add_option(&command, "--", context);
    if (!run_engine(command.words, -1, WORK_MS, tail) || !inspect_image("docker", tag, out))
        return refuse_build("docker", tail, err);
    return 0;
}

static int build_with_podman(struct command command, const char *context, struct tc_image_built *out,
                             struct tc_error *err)
{
    char folder[TC_PATH_MAX], file[TC_PATH_MAX + 8], tail[TAIL_MAX], id[TAIL_MAX];
    const char *parent = getenv("TMPDIR");
    snprintf(folder, sizeof folder, "%s/turncoat.build.XXXXXX", parent && *parent ? parent : "/tmp");
    if (!mkdtemp(folder))
        return tc_error_set(err, TC_EIO, "%s: %s", folder, strerror(errno));
    snprintf(file, sizeof file, "%s/id", folder);
    add_option(&command, "--iidfile", file);
    add_option(&command, "--", context);
    const bool is_built = run_engine(command.words, -1, WORK_MS, tail);
    read_tail(open(file, O_RDONLY | O_CLOEXEC), id);
    tc_files_discard(folder);
    return is_built && inspect_image("podman", id, out) ? 0 : refuse_build("podman", tail, err);
}

int tc_image_engine_build(const struct tc_container_spec *container, const char *context, const char *dockerfile,
                          struct tc_image_built *out, struct tc_error *err)
{
    struct command command = {{"", "build", "--force-rm"}, 3};
    const char *arg = container->build.args.row;
    char cause[CAUSE_MAX] = "";
    add_option(&command, "-f", dockerfile);
    if (container->build.target)
        add_option(&command, "--target", container->build.target);
    for (uint32_t i = 0; i < container->build.args.count; i++, arg += strlen(arg) + 1)
        add_option(&command, "--build-arg", arg);
    if (add_contexts(&command, context, container->build.contexts, err) < 0)
        return err->code;
    uint64_t question = tc_random_mix_text(1, context);
    for (size_t i = 0; i < command.count; i++)
        question = tc_random_mix_text(question, command.words[i]);
    if (recall_answer(question, out))
        return 0;
    for (size_t i = 0; i < ENGINE_COUNT; i++) {
        if (!is_working(engines[i], cause))
            continue;
        command.words[0] = engines[i];
        if (isatty(STDERR_FILENO))
            fprintf(stderr, "image     %s builds %s\n", engines[i], dockerfile);
        const int status = strcmp(engines[i], "docker") == 0 ? build_with_docker(command, context, out, err)
                                                             : build_with_podman(command, context, out, err);
        return status < 0 ? status : keep_answer(question, out, err);
    }
    return refuse_without_engine(cause, err);
}

int tc_image_engine_save(const struct tc_image_built *image, const char *path, struct tc_error *err)
{
    char tail[TAIL_MAX], digest[sizeof "sha256:" + sizeof image->id];
    /* With the containerd image store, Docker refuses the digits alone. */
    snprintf(digest, sizeof digest, "sha256:%s", image->id);
    if (run_engine((const char *const[]){image->engine, "save", "-o", path, digest, NULL}, -1, WORK_MS, tail))
        return 0;
    return tc_error_set(err, TC_EUSAGE, "'%s save' failed; its last output:\n%s", image->engine, tail);
}
