/* Fills the run's struct tc_virtual, which becomes the member `virtual` of decisions.jsonl and result.json.
 * reference/manual/keys/result.md lists its contents, and 'turncoat help virtual' why a run may not repeat. */
#include "internal.h"
#include "proc_files.h"
#include "proxy/base/files/files.h"
#include "proxy/base/words.h"

#include <fcntl.h>
#include <openssl/evp.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define PROGRAMS_RESERVED 32                 /* entries of `files` that only programs take */
#define HASHED_BYTES_MAX  ((off_t)256 << 20) /* of a larger file only the beginning counts */
#define PATHS_MAX         65536
#define PAGE_BYTES        4096

static void count_in(struct tc_virtual_event *list, uint32_t *count, enum tc_virtual_event_kind kind,
                     const char *program, const char *what)
{
    struct tc_virtual_event *e = list;
    if (!tc_warp.is_recording)
        return;
    while (e < list + *count && e < list + TC_VIRTUAL_EVENTS_MAX - 1 &&
           (e->kind != kind || strcmp(e->program, program) != 0 || strncmp(e->what, what, sizeof e->what - 1) != 0))
        e++;
    if (e->count++ > 0)
        return;
    ++*count;
    e->kind = kind;
    e->first_ns = (uint64_t)tc_warp.now_ns;
    snprintf(e->program, sizeof e->program, "%s", program);
    snprintf(e->what, sizeof e->what, "%s", what);
}

void tc_warp_count(enum tc_virtual_event_kind kind, const char *program, const char *what)
{
    count_in(tc_warp.shared->record.events, &tc_warp.shared->record.event_count, kind, program, what);
}

void tc_warp_doubt(const struct tc_warp_process *p, const char *what)
{
    struct tc_virtual *record = &tc_warp.shared->record;
    if (p->node->id < TC_NODES_MAX)
        count_in(record->doubts, &record->doubt_count, TC_VIRTUAL_UNEMULATED, p->name, what);
}

void tc_warp_count_unemulated(const struct tc_warp_process *p, const char *what)
{
    tc_warp_count(TC_VIRTUAL_UNEMULATED, p->name, what);
    tc_warp_doubt(p, what);
}

void tc_warp_doubt_refusal(struct tc_warp_process *p)
{
    if (p->refused)
        tc_warp_doubt(p, p->refused);
    p->refused = NULL;
}

void tc_warp_count_effect(const struct tc_warp_node *node, enum tc_machine_part part)
{
    if (node->id < TC_NODES_MAX)
        tc_warp.shared->effects[node->id][part]++;
}

/* ---- the wire ---- */

void tc_warp_record_bytes(const struct tc_warp_node *node, const void *bytes, size_t size)
{
    struct tc_virtual *record = &tc_warp.shared->record;
    const uint64_t hash = tc_random_mix(tc_random_mix(record->wire, (uint64_t)tc_warp.now_ns), node->id);
    if (tc_warp.is_recording)
        record->wire = tc_random_mix(hash, tc_random_fold_bytes(hash, (struct tc_slice){bytes, size}));
}

/* When there is no room, every other mark is dropped. */
void tc_warp_record_marks(int64_t next_ns)
{
    struct tc_virtual *record = &tc_warp.shared->record;
    while (tc_warp.is_recording && (uint64_t)next_ns / record->mark_ns > record->mark_count) {
        record->marks[record->mark_count++] = (uint32_t)record->wire;
        if (record->mark_count < TC_VIRTUAL_MARKS_MAX)
            continue;
        record->mark_count /= 2;
        record->mark_ns *= 2;
        for (uint32_t i = 0; i < record->mark_count; i++)
            record->marks[i] = record->marks[2 * i + 1];
    }
}

/* ---- programs and files ---- */

static uint64_t hash_file(const char *path, off_t size)
{
    static uint8_t piece[128 << 10];
    uint8_t digest[EVP_MAX_MD_SIZE] = {0};
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    const int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    uint64_t hash = 0;
    if (fd >= 0 && context && EVP_DigestInit_ex(context, EVP_sha256(), NULL)) {
        off_t left = size > HASHED_BYTES_MAX ? (off_t)sizeof piece : size;
        for (ssize_t got; left > 0 && (got = read(fd, piece, sizeof piece)) > 0; left -= got)
            EVP_DigestUpdate(context, piece, (size_t)got);
        EVP_DigestFinal_ex(context, digest, NULL);
    }
    for (int i = 0; i < 8; i++)
        hash = hash << 8 | digest[i];
    EVP_MD_CTX_free(context);
    tc_files_close(fd);
    return hash;
}

static bool is_older(struct timespec a, struct timespec b)
{
    return a.tv_sec < b.tv_sec || (a.tv_sec == b.tv_sec && a.tv_nsec < b.tv_nsec);
}

static bool is_systems(const char *path)
{
    static const char *const folders[] = {"/proc/", "/sys/", "/dev/", "/etc/", "/lib", "/usr/lib", "/usr/share/", NULL};
    return tc_has_any_prefix(path, folders) && !tc_has_prefix(path, "/dev/shm/");
}

/* False if the path was seen before, or too many were. */
static bool mark_seen(const char *path)
{
    static uint64_t seen[2 * PATHS_MAX];
    static size_t count;
    const uint64_t hash = tc_random_mix_text(1, path) | 1;
    size_t at = hash / 2 % COUNT(seen);
    while (seen[at] && seen[at] != hash)
        at = (at + 1) % COUNT(seen);
    if (seen[at] || count == PATHS_MAX)
        return false;
    seen[at] = hash;
    count++;
    return true;
}

void tc_warp_omit_files(void)
{
    tc_warp.shared->omits_files = true;
}

void tc_warp_record_file(const char *path, bool is_program)
{
    struct tc_virtual *record = &tc_warp.shared->record;
    struct tc_virtual_file file = {.is_program = is_program};
    char link[40];
    struct stat status;
    if (tc_warp.shared->omits_files)
        return;
    const int fd = open(path, O_PATH | O_CLOEXEC);
    snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
    bool is_new = fd >= 0 && fstat(fd, &status) == 0 && S_ISREG(status.st_mode) &&
                  (is_program || is_older(status.st_mtim, tc_warp.began_date)) &&
                  readlink(link, file.path, sizeof file.path - 1) > 0 && (is_program || !is_systems(file.path));
    if (is_new && mark_seen(file.path)) {
        file.hash = hash_file(link, status.st_size);
        if (record->file_count < TC_VIRTUAL_FILES_MAX - (is_program ? 0 : PROGRAMS_RESERVED))
            record->files[record->file_count++] = file;
        else
            record->other_files += tc_random_mix(1, file.hash);
    }
    tc_files_close(fd);
}

static bool is_recorded(const struct tc_warp_thread *t)
{
    return tc_warp.is_recording && !tc_warp.shared->omits_files && t->process->node->id < TC_NODES_MAX;
}

void tc_warp_record_program(const struct tc_warp_thread *t)
{
    char route[40];
    snprintf(route, sizeof route, "/proc/%d/exe", (int)t->tid);
    if (is_recorded(t))
        tc_warp_record_file(route, true);
}

/* A file that is opened for reading may be part of the program: a script, a module, an archive. */
enum tc_warp_next tc_warp_on_open(struct tc_warp_thread *t)
{
    const int directory = t->call->flags == 1 ? AT_FDCWD : (int)t->args[0];
    const uint64_t address = t->args[t->call->flags - 1];
    const size_t in_page = PAGE_BYTES - address % PAGE_BYTES;
    char path[512] = "", route[sizeof path + 48];
    if (tc_warp_is_host(t) || (!tc_warp_peek(t, address, path, sizeof path - 1) &&
                               (in_page >= sizeof path || !tc_warp_peek(t, address, path, in_page))))
        return GO_ON;
    if (!tc_warp_open_proc_file(path))
        tc_warp_doubt(t->process, path);
    if (!is_recorded(t))
        return GO_ON;
    if (path[0] == '/' || directory == AT_FDCWD)
        snprintf(route, sizeof route, "/proc/%d/%s/%s", (int)t->tid, path[0] == '/' ? "root" : "cwd", path);
    else
        snprintf(route, sizeof route, "/proc/%d/fd/%d/%s", (int)t->tid, directory, path);
    if (!is_systems(path))
        tc_warp_record_file(route, false);
    return GO_ON;
}
