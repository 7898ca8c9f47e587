/* Guesses the key files of a program that turncoat does not know. A candidate has "key" or "secret" in its path. It is
 * named by an argument or a variable, or lies near the working directory or in a mounted volume. A candidate of the
 * first replica fits if each replica has another content at the same path, or at that path with its own number or
 * name. */
#include "internal.h"
#include "proxy/base/order.h"
#include "proxy/base/random.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define DIGITS      "0123456789"
#define NAME_BYTES  DIGITS "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
#define ROW_SIZE    32768
#define KEY_SIZE    16384 /* bytes; a longer file is no key */
#define DEPTH_MAX   2
#define FOLDERS_MAX 200 /* that are listed */
#define TRIES_MAX   200 /* of files */

struct search {
    struct tc_discovered_cluster *cluster;
    uint32_t folders, tries;
    char names[TC_REPLICAS_MAX][TC_NAME_MAX]; /* see find_name */
};

/* The part of the first replica's path that differs among the replicas. */
struct pattern {
    const char *path;
    const char *part; /* within `path` */
    enum { PART_NONE, PART_NUMBER, PART_NAME } kind;
};

static bool may_be_key(const char *path)
{
    static const char *const others[] = {"pub", "tls", "ssl", "cert", ".crt", ".py", ".ssh/", "serviceaccount"};
    const char *name = strrchr(path, '/');
    const char *parent = name ? memrchr(path, '/', (size_t)(name - path)) : NULL;
    const char *tail = parent ? parent : path;
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcasestr(tail, others[i]))
            return false;
    return strcasestr(tail, "key") || strcasestr(tail, "secret");
}

/* The first word in which a replica's arguments differ from the next one's, as "alpha" in testnet/alpha.toml. */
static void find_name(struct search *search, size_t id, char own[static ROW_SIZE])
{
    char next[ROW_SIZE];
    const struct tc_discovered_replica *replicas = search->cluster->replicas;
    const size_t next_id = (id + 1) % search->cluster->replica_count;
    const size_t own_len = tc_inspected_text(&replicas[id].inspected, TC_PROCESS_ARGUMENTS, own, ROW_SIZE);
    const size_t next_len = tc_inspected_text(&replicas[next_id].inspected, TC_PROCESS_ARGUMENTS, next, ROW_SIZE);
    size_t word = 0;
    for (size_t at = 0; at < tc_min(own_len, next_len) && own[at] == next[at]; at++)
        if (!isalnum((unsigned char)own[at]))
            word = at + 1;
    const int len = word < own_len ? (int)strspn(own + word, NAME_BYTES) : 0;
    (void)snprintf(search->names[id], sizeof search->names[id], "%.*s", len, own + word);
}

/* Writes the path of a replica: that of the first one, with the replica's name, or with its id added to the number. */
static void write_path(const struct search *search, struct pattern pattern, size_t id, char path[static TC_PATH_MAX])
{
    const int before = (int)(pattern.part - pattern.path);
    const size_t digits = strspn(pattern.part, DIGITS);
    if (pattern.kind == PART_NUMBER)
        (void)snprintf(path, TC_PATH_MAX, "%.*s%0*llu%s", before, pattern.path, (int)digits,
                       strtoull(pattern.part, NULL, 10) + id, pattern.part + digits);
    else if (pattern.kind == PART_NAME)
        (void)snprintf(path, TC_PATH_MAX, "%.*s%s%s", before, pattern.path, search->names[id],
                       pattern.part + strlen(search->names[0]));
    else
        (void)snprintf(path, TC_PATH_MAX, "%s", pattern.path);
}

static bool try_pattern(const struct search *search, struct pattern pattern)
{
    struct tc_discovered_cluster *cluster = search->cluster;
    uint64_t sums[TC_REPLICAS_MAX];
    char path[TC_PATH_MAX], bytes[KEY_SIZE];
    for (size_t id = 0; id < cluster->replica_count; id++) {
        write_path(search, pattern, id, path);
        const struct tc_process_question question = {TC_PROCESS_FILE, path, 0};
        const ssize_t len = tc_inspected_read(&cluster->replicas[id].inspected, &question, bytes, sizeof bytes);
        sums[id] = tc_random_mix_bytes(0, (struct tc_slice){(const uint8_t *)bytes, len > 0 ? (size_t)len : 0});
        explicit_bzero(bytes, sizeof bytes);
        for (size_t other = 0; other < id; other++)
            if (sums[other] == sums[id])
                return false;
        if (len <= 0 || len == KEY_SIZE)
            return false;
    }
    for (size_t id = 0; id < cluster->replica_count; id++)
        write_path(search, pattern, id, cluster->replicas[id].program.key);
    return true;
}

/* The first replica is number 0 or 1 to its program. */
static bool try_file(struct search *search, const char *path)
{
    if (!may_be_key(path) || search->tries++ >= TRIES_MAX)
        return false;
    for (const char *at = strpbrk(path, DIGITS); at; at = strpbrk(at + strspn(at, DIGITS), DIGITS))
        if (strtoull(at, NULL, 10) <= 1 && try_pattern(search, (struct pattern){path, at, PART_NUMBER}))
            return true;
    const char *name = search->names[0];
    for (const char *at = name[0] ? strstr(path, name) : NULL; at; at = strstr(at + 1, name))
        if (try_pattern(search, (struct pattern){path, at, PART_NAME}))
            return true;
    return try_pattern(search, (struct pattern){path, path, PART_NONE});
}

/* The names are sorted, so that node0.key is tried before node1.key. */
static bool search_path(struct search *search, const char *path, int depth) /* NOLINT(misc-no-recursion) */
{
    char inner[TC_PATH_MAX];
    const char *names[1024];
    size_t count = 0;
    const struct tc_process_question question = {TC_PROCESS_FOLDER, path, 0};
    bool is_found = try_file(search, path);
    char *row = !is_found && depth < DEPTH_MAX && search->folders++ < FOLDERS_MAX ? calloc(1, ROW_SIZE + 1) : NULL;
    const ssize_t len = row ? tc_inspected_read(&search->cluster->replicas[0].inspected, &question, row, ROW_SIZE) : 0;
    for (ssize_t at = 0; at < len && count < sizeof names / sizeof *names; at += (ssize_t)strlen(row + at) + 1)
        names[count++] = row + at;
    qsort((void *)names, count, sizeof *names, tc_compare_texts);
    for (size_t i = 0; !is_found && i < count; i++) {
        const size_t name_len = strcspn(names[i], "/");
        (void)snprintf(inner, sizeof inner, "%s/%.*s", strcmp(path, "/") == 0 ? "" : path, (int)name_len, names[i]);
        if (names[i][0] != '.')
            is_found = search_path(search, inner, names[i][name_len] ? depth + 1 : DEPTH_MAX);
    }
    free(row);
    return is_found;
}

/* Arguments or variables, of which the part after "=" counts. */
static bool search_named(struct search *search, enum tc_process_fact fact, char row[static ROW_SIZE])
{
    char path[TC_PATH_MAX];
    const struct tc_inspected *process = &search->cluster->replicas[0].inspected;
    const size_t len = tc_inspected_text(process, fact, row, ROW_SIZE);
    for (const char *at = row; at < row + len; at += strlen(at) + 1) {
        const char *value = strchr(at, '=') ? strchr(at, '=') + 1 : at;
        if (!may_be_key(value) && !(fact == TC_PROCESS_ARGUMENTS && at > row && strchr(value, '/')))
            continue;
        tc_inspect_path(process, value, path);
        if (search_path(search, path, 0))
            return true;
    }
    return false;
}

static bool search_mounts(struct search *search, char row[static ROW_SIZE])
{
    char *rest = NULL;
    (void)tc_inspected_text(&search->cluster->replicas[0].inspected, TC_PROCESS_MOUNTS, row, ROW_SIZE);
    for (char *line = strtok_r(row, "\n", &rest); line; line = strtok_r(NULL, "\n", &rest)) {
        char *path = strstr(line, " /");
        if (!path)
            continue;
        path[1 + strcspn(path + 1, " ")] = '\0';
        const bool is_system = strncmp(path, " /proc", 6) == 0 || strncmp(path, " /sys", 5) == 0 ||
                               strncmp(path, " /dev", 5) == 0 || strcmp(path, " /") == 0;
        if (!is_system && search_path(search, path + 1, 0))
            return true;
    }
    return false;
}

void tc_discovered_guess_keys(struct tc_discovered_cluster *cluster)
{
    struct search search = {.cluster = cluster};
    const struct tc_discovered_replica *first = cluster->replicas;
    char *row = cluster->remote_count == 0 ? malloc(ROW_SIZE) : NULL;
    for (size_t id = 0; row && id < cluster->replica_count; id++)
        find_name(&search, id, row);
    cluster->has_guessed_keys =
        row &&
        (search_named(&search, TC_PROCESS_ARGUMENTS, row) || search_named(&search, TC_PROCESS_ENVIRONMENT, row) ||
         (tc_inspected_text(&first->inspected, TC_PROCESS_DIRECTORY, row, TC_PATH_MAX) && strcmp(row, "/") != 0 &&
          search_path(&search, row, 0)) ||
         (tc_way_has_engine(tc_location_way(first->program.at)) && search_mounts(&search, row)));
    free(row);
}
