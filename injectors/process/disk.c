/* Each function enters a folder, and names its files as "./NAME". So the folder's path is checked for links once, and
 * folders in another mount namespace need no other code. The working directory is restored before a return. */
#include "disk.h"

#include "copy.h"
#include "paths.h"
#include "proxy/base/files/files.h"
#include "proxy/base/pattern.h"
#include "proxy/base/random.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <fts.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#define ENTRIES_MAX 1000000 /* of one walk */
#define TAIL_BYTES  512     /* half of all damage is this near to the end, where a log has its latest records */
#define BLOCK_BYTES 65536

enum copy { FIRST, BACKUP };

/* One operation on all folders. */
struct task {
    struct tc_disk_state *state;
    enum copy copy; /* that is written, read or compared with */
    struct tc_error *err;
    uint64_t room_bytes;
    const struct tc_disk_folder *folder; /* the working directory */
    char saved[PATH_MAX];                /* its place in the copy */
    /* The search for files of data: */
    const struct tc_disk_damage *damage;
    uint64_t file_count, bytes;
    char common[PATH_MAX]; /* the longest path that holds them all */
    const struct tc_disk_folder *chosen_folder;
    char chosen[PATH_MAX];
    struct tc_disk_effect *effect;
};

/* A file or directory that a walk has found. */
struct entry {
    FTS *walk;
    FTSENT *found;
    char local[PATH_MAX], name[PATH_MAX]; /* in the working directory; as the node sees it */
};

static int report_errno(const struct task *task, const char *action, const char *path)
{
    return tc_error_set(task->err, TC_EIO, "cannot %s %s: %s", action, path, strerror(errno));
}

/* ---- walking ---- */

static bool enter_folder(const struct task *task)
{
    const struct tc_disk_folder *folder = task->folder;
    assert(folder->path[0] == '/');
    if (folder->is_shared && fchdir(task->state->shared_root_fd))
        return false;
    const int fd = tc_path_open(AT_FDCWD, folder->path + folder->is_shared, O_PATH | O_DIRECTORY);
    if (fd < 0)
        return false;
    const bool is_entered = fchdir(fd) == 0;
    close(fd);
    return is_entered;
}

/* A folder that is missing, or is no directory, has no files. */
static int visit_folders(struct task *task, int (*visit)(struct task *task))
{
    const struct tc_disk *disk = task->state->disk;
    const int before = open(".", O_PATH | O_CLOEXEC);
    int status = 0;
    assert(disk->folder_count <= TC_DISK_FOLDERS_MAX);
    task->room_bytes = TC_DISK_COPY_BYTES;
    for (uint32_t i = 0; status == 0 && i < disk->folder_count; i++) {
        task->folder = &disk->folders[i];
        snprintf(task->saved, sizeof task->saved, "%s/%u/%u", disk->copies, (unsigned)task->copy, i);
        if (task->folder->is_hidden_by_wipe && task->state->is_wiped)
            continue;
        if (enter_folder(task))
            status = visit(task);
        else if (errno != ENOENT && errno != ENOTDIR)
            status = report_errno(task, "enter", task->folder->at);
    }
    if (before >= 0) { /* else the user may not enter it, and no relative path had a meaning */
        (void)!fchdir(before);
        close(before);
    }
    return status;
}

/* Visits what is below `top` in the order of the names, and directories before and after their contents. */
static int visit_entries(struct task *task, const char *top, int (*visit)(struct task *task, const struct entry *entry))
{
    TC_AUTO_TREE walk = tc_files_walk(top, TC_FILES_OWN_TREE);
    struct entry entry = {.walk = walk};
    int status = 0;
    if (!entry.walk)
        return report_errno(task, "read", task->folder->at);
    for (uint32_t count = 0; status == 0 && (entry.found = fts_read(entry.walk)); count++) {
        const char *below = entry.found->fts_path + strlen(top);
        snprintf(entry.local, sizeof entry.local, ".%s", below);
        snprintf(entry.name, sizeof entry.name, "%s%s", task->folder->at, below);
        if (count == ENTRIES_MAX || strlen(below) >= PATH_MAX - 2 * TC_DISK_PATH_MAX)
            status = tc_error_set(task->err, TC_ELIMIT, "%s has too many files, or too long a path", task->folder->at);
        else if (*below)
            status = visit(task, &entry);
    }
    return status;
}

/* A relative pattern matches the last parts of the name. */
static bool has_name(const struct entry *entry, const char *pattern)
{
    char escaped[2 * TC_DISK_PATH_MAX] = "*/";
    const size_t at = pattern[0] == '/' ? 0 : strlen(escaped);
    return tc_pattern_escape(pattern, escaped + at, sizeof escaped - at) && fnmatch(escaped, entry->name, 0) == 0;
}

static bool is_log(const struct task *task, const struct entry *entry)
{
    char escaped[2 * TC_DISK_PATH_MAX];
    return tc_pattern_escape(task->state->disk->log, escaped, sizeof escaped) &&
           fnmatch(escaped, entry->name, FNM_PATHNAME) == 0;
}

/* ---- copies ---- */

static int remove_log(struct task *task, const struct entry *entry)
{
    if (is_log(task, entry))
        (void)unlink(entry->found->fts_path);
    return 0;
}

static int save_folder(struct task *task)
{
    const int status = tc_copy_changes(".", task->saved, &task->room_bytes, task->err);
    return status < 0 ? status : visit_entries(task, task->saved, remove_log);
}

static int save_copy(struct task *task)
{
    char path[PATH_MAX];
    snprintf(path, sizeof path, "%s/%u", task->state->disk->copies, (unsigned)task->copy);
    tc_files_discard(path);
    const int status = visit_folders(task, save_folder);
    if (status < 0)
        tc_files_discard(path);
    return status == TC_ELIMIT ? tc_error_set(task->err, status, "it has more than 1 GiB to copy") : status;
}

/* The log stays with its directories, since turncoat is reading it. So do the mounts of a shared copy. */
static int remove_unless_log(struct task *task, const struct entry *entry)
{
    if (entry->found->fts_info == FTS_D)
        (void)chmod(entry->local, entry->found->fts_statp->st_mode | S_IRWXU);
    else if (!is_log(task, entry) && remove(entry->local) && errno != ENOTEMPTY && errno != EBUSY)
        return report_errno(task, "remove", entry->name);
    return 0;
}

static int put_folder_back(struct task *task)
{
    const int status = visit_entries(task, ".", remove_unless_log);
    if (status < 0 || access(task->saved, F_OK))
        return status;
    return tc_copy_changes(task->saved, ".", &task->room_bytes, task->err);
}

/* ---- files of data ---- */

/* The mode does not tell: some databases create their files with all permissions. */
static bool is_program(const char *path)
{
    char head[4] = "";
    const int fd = open(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0)
        return false;
    (void)!pread(fd, head, sizeof head, 0);
    close(fd);
    return memcmp(head, "\177ELF", 4) == 0 || memcmp(head, "#!/", 3) == 0;
}

/* "*.log" is not listed, because LevelDB and many others name their write-ahead logs so. */
static bool is_data(const struct entry *entry)
{
    static const char *const others[] = {"LOG",  "LOG.old*",  "*.out", "*.err",   "*.pid", "*.key",  "*.pem",  "*.crt",
                                         "*_sk", "*key.json", "*.pyc", "*.class", "*.jar", "*.toml", "*.yaml", "*.yml"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (fnmatch(others[i], entry->found->fts_name, 0) == 0)
            return false;
    return !strstr(entry->local, "/hsperfdata_") && !is_program(entry->found->fts_path);
}

static void shorten_to_common(char *common, const char *name)
{
    for (size_t len = strlen(common); len > 0 && (strncmp(common, name, len) != 0 || name[len] != '/');)
        common[--len] = '\0';
}

/* Each file that is counted is the chosen one with the same probability. */
static void count_file(struct task *task, const struct entry *entry)
{
    const struct tc_disk_damage *damage = task->damage;
    if (entry->found->fts_info != FTS_F || (task->copy == FIRST && entry->found->fts_statp->st_size == 0) ||
        is_log(task, entry) || !(damage && damage->pattern[0] ? has_name(entry, damage->pattern) : is_data(entry)))
        return;
    if (damage && entry->found->fts_statp->st_nlink > 1) /* its other name may be outside the folders */
        return;
    if (task->file_count++ == 0)
        memcpy(task->common, entry->name, sizeof task->common);
    else
        shorten_to_common(task->common, entry->name);
    task->bytes += (uint64_t)entry->found->fts_statp->st_size;
    if (damage && tc_random_below(tc_random_mix(damage->seed, task->file_count), task->file_count) == 0) {
        task->chosen_folder = task->folder;
        memcpy(task->chosen, entry->local, sizeof task->chosen);
    }
}

/* The size without the zeros at the end, which a database has allocated in advance. A hole there is not read. */
static off_t find_used_bytes(int fd)
{
    uint8_t block[BLOCK_BYTES];
    off_t end = 0;
    for (off_t data; (data = lseek(fd, end, SEEK_DATA)) >= 0;)
        end = lseek(fd, data, SEEK_HOLE);
    while (end > 0) {
        const off_t start = end > BLOCK_BYTES ? end - BLOCK_BYTES : 0;
        for (ssize_t len = pread(fd, block, (size_t)(end - start), start); len > 0; len--)
            if (block[len - 1])
                return start + len;
        end = start;
    }
    return 0;
}

static bool have_same_bytes(int one, int other)
{
    uint8_t blocks[2][BLOCK_BYTES];
    const off_t used = find_used_bytes(one);
    bool is_same = used == find_used_bytes(other);
    for (off_t at = 0; is_same && at < used; at += BLOCK_BYTES) {
        const ssize_t len = pread(one, blocks[0], BLOCK_BYTES, at);
        is_same = len > 0 && pread(other, blocks[1], BLOCK_BYTES, at) == len &&
                  memcmp(blocks[0], blocks[1], (size_t)len) == 0;
    }
    return is_same;
}

/* The times of files are not compared: they are real in virtual time, and miss writes to mapped memory. */
static int count_if_written(struct task *task, const struct entry *entry)
{
    char path[2 * PATH_MAX];
    struct stat st;
    if (entry->found->fts_info != FTS_F || entry->found->fts_statp->st_mode == S_IFREG) /* a mount point of overlay.c */
        return 0;
    snprintf(path, sizeof path, "%s/%s", task->saved, entry->local);
    /* A file may come among an overlay's changes without having changed. */
    if (task->copy == FIRST && !task->state->disk->is_all_data && task->folder->lower[0] && access(path, F_OK))
        snprintf(path, sizeof path, "%s/%s", task->folder->lower, entry->local);
    const int then = lstat(path, &st) == 0 && S_ISREG(st.st_mode) ? tc_path_open(AT_FDCWD, path, O_RDONLY) : -1;
    const int now = tc_path_open(AT_FDCWD, entry->local, O_RDONLY);
    if (then < 0 || now < 0 || !have_same_bytes(now, then))
        count_file(task, entry);
    tc_files_close(then);
    tc_files_close(now);
    return 0;
}

/* Whether this entry among an overlay's changes hides the lower one of its name. */
static bool is_covering(const char *path)
{
    struct stat st;
    return lstat(path, &st) == 0 && (!S_ISDIR(st.st_mode) || lgetxattr(path, "trusted.overlay.opaque", NULL, 0) > 0 ||
                                     lgetxattr(path, "user.overlay.opaque", NULL, 0) > 0);
}

static int count_if_visible(struct task *task, const struct entry *entry)
{
    if (is_covering(entry->local))
        (void)fts_set(entry->walk, entry->found, FTS_SKIP);
    else
        count_file(task, entry);
    return 0;
}

static int search_folder(struct task *task)
{
    const int status = visit_entries(task, ".", count_if_written);
    if (status < 0 || task->copy == BACKUP || !task->state->disk->is_all_data || !task->folder->lower[0] ||
        is_covering("."))
        return status;
    return visit_entries(task, task->folder->lower, count_if_visible);
}

static int search_files(struct task *task)
{
    const int status = visit_folders(task, search_folder);
    if (status < 0 || task->file_count > 0)
        return status;
    if (task->damage && task->damage->pattern[0])
        return tc_error_set(task->err, TC_ENOT_FOUND, "none of its files matches %s", task->damage->pattern);
    if (task->copy == BACKUP)
        return tc_error_set(task->err, TC_ENOT_FOUND, "it has written no data since the backup");
    if (task->state->disk->is_all_data)
        return tc_error_set(task->err, TC_ENOT_FOUND, "its data directory has no file with data");
    return tc_error_set(task->err, TC_ENOT_FOUND,
                        "it has written no data in a directory of its own; name a shared one by data = …");
}

static void name_file(const struct task *task, const char *name)
{
    const char *directory = task->state->disk->directory;
    const size_t len = strlen(directory);
    if (strcmp(name, directory) == 0)
        name = ".";
    else if (len > 0 && strncmp(name, directory, len) == 0 && name[len] == '/')
        name += len + 1;
    snprintf(task->effect->file, sizeof task->effect->file, "%s", *name ? name : "/");
}

/* ---- damage ---- */

/* Damage to the unused end of a file would test nothing. False with errno. */
static bool damage_file(int fd, const struct tc_disk_damage *damage, struct tc_disk_effect *effect)
{
    const uint64_t size = (uint64_t)lseek(fd, 0, SEEK_END), written = (uint64_t)find_used_bytes(fd);
    const uint64_t used = written ? written : size;
    const bool is_in_tail = used > TAIL_BYTES && tc_random_mix_text(damage->seed, "tail") % 2;
    uint8_t byte;
    effect->offset =
        used - 1 - tc_random_below(tc_random_mix_text(damage->seed, "offset"), is_in_tail ? TAIL_BYTES : used);
    effect->bytes = damage->is_flip ? 1 : size - effect->offset;
    if (!damage->is_flip)
        return ftruncate(fd, (off_t)effect->offset) == 0;
    if (pread(fd, &byte, 1, (off_t)effect->offset) != 1)
        return false;
    byte ^= (uint8_t)(1U << tc_random_mix_text(damage->seed, "bit") % 8);
    return pwrite(fd, &byte, 1, (off_t)effect->offset) == 1;
}

static int damage_chosen(struct task *task)
{
    char name[2 * PATH_MAX];
    struct stat st;
    if (task->folder != task->chosen_folder)
        return 0;
    snprintf(name, sizeof name, "%s%s", task->folder->at, task->chosen + 1);
    name_file(task, name);
    int status = tc_copy_up(task->folder->lower, ".", task->chosen + 1, &task->room_bytes, task->err);
    if (status < 0)
        return status;
    /* The node may have made the file read-only. */
    const bool is_unlocked =
        lstat(task->chosen, &st) == 0 && S_ISREG(st.st_mode) && chmod(task->chosen, st.st_mode | S_IWUSR) == 0;
    const int fd = tc_path_open(AT_FDCWD, task->chosen, O_RDWR);
    if (fd < 0)
        return report_errno(task, "open", name);
    if (!damage_file(fd, task->damage, task->effect))
        status = report_errno(task, "write", name);
    if (is_unlocked)
        (void)fchmod(fd, st.st_mode);
    close(fd);
    return status;
}

/* ---- actions ---- */

static int damage_one(struct task *task)
{
    int status = search_files(task);
    if (status == 0)
        status = visit_folders(task, damage_chosen);
    task->effect->change = task->damage->is_flip ? TC_DISK_FLIPPED : TC_DISK_TRUNCATED;
    task->effect->is_effective = status == 0;
    return status;
}

static void describe_differences(struct task *task)
{
    name_file(task, task->common);
    task->effect->change = TC_DISK_RESTORED;
    task->effect->bytes = task->bytes;
    task->effect->is_effective = true;
}

/* Files that are not taken for data are removed, too. */
static int put_first_back(struct task *task)
{
    const int found = search_files(task);
    if (found == 0)
        describe_differences(task);
    const int status = visit_folders(task, put_folder_back);
    return status < 0 ? status : found;
}

static int take_backup(struct task *task)
{
    struct tc_disk_state *state = task->state;
    const int status = save_copy(task);
    state->has_backup = status == 0;
    state->was_wiped_at_backup = state->is_wiped;
    state->is_wiped_since_backup = false;
    return status;
}

static int put_backup_back(struct task *task)
{
    struct tc_disk_state *state = task->state;
    if (!state->has_backup)
        return tc_error_set(task->err, TC_ENOT_FOUND, "it has no backup: call c:back_up first");
    snprintf(task->common, sizeof task->common, "%s", state->disk->folders[0].at);
    const int found = search_files(task);
    if (found < 0 && !state->is_wiped_since_backup)
        return found;
    describe_differences(task);
    state->is_wiped = state->was_wiped_at_backup;
    state->is_wiped_since_backup = false;
    return visit_folders(task, put_folder_back);
}

static int run_task(struct task *task, enum tc_verb verb)
{
    const struct tc_error *first = &task->state->first_error;
    if (!task->state->disk)
        return tc_error_set(task->err, TC_ENOT_FOUND, "the attack's `processes` does not list this action");
    if (verb == TC_BACK_UP || verb == TC_RESTORE) {
        task->copy = BACKUP;
        return verb == TC_BACK_UP ? take_backup(task) : put_backup_back(task);
    }
    if (first->code)
        return tc_error_set(task->err, first->code, "%s", first->text);
    assert(verb == TC_WIPE || (verb == TC_DAMAGE && task->damage));
    return verb == TC_WIPE ? put_first_back(task) : damage_one(task);
}

void tc_disk_begin(struct tc_disk_state *state)
{
    if (state->disk && !state->disk->is_all_data)
        (void)save_copy(&(struct task){.state = state, .copy = FIRST, .err = &state->first_error});
}

struct tc_disk_effect tc_disk_act(struct tc_disk_state *state, enum tc_verb verb, const struct tc_disk_damage *damage)
{
    struct tc_disk_effect effect = {.verb = verb};
    struct tc_error err = {0};
    struct task task = {.state = state, .copy = FIRST, .err = &err, .damage = damage, .effect = &effect};
    if (run_task(&task, verb) < 0)
        snprintf(effect.failure, sizeof effect.failure, "%s", err.text);
    return effect;
}
