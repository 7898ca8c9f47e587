/* Which number each replica has. A known program says it. Of others, an argument, a variable or the name of the
 * location often counts through the replicas, as in "server.py 1" to "server.py 4". Without that, the addresses decide.
 */
#include "internal.h"
#include "proxy/base/nodeset.h"

#include <stdlib.h>
#include <string.h>

#define DIGITS   "0123456789"
#define ROW_SIZE 16384

/* Texts with a NUL each. */
struct row {
    size_t len;
    char bytes[ROW_SIZE];
};

/* The text that stands where `text` does in `first`: a variable by its name, and else by its position. "": none. */
static const char *find_text(const struct row *row, const struct row *first, const char *text)
{
    const size_t name_len = text[0] != '-' && strchr(text, '=') ? strcspn(text, "=") + 1 : 0;
    const char *same = first->bytes;
    for (const char *at = row->bytes; at < row->bytes + row->len; at += strlen(at) + 1) {
        if (name_len ? strncmp(at, text, name_len) == 0 : same == text)
            return at;
        same += same < text ? strlen(same) + 1 : 0;
    }
    return "";
}

/* True if the replicas' texts differ only in the number at `digits`, and these numbers follow each other. */
static bool count_through(struct tc_discovered_cluster *cluster, const struct row *rows, const char *text,
                          const char *digits)
{
    long long numbers[TC_REPLICAS_MAX], least = 0;
    struct tc_nodeset taken = {0};
    const size_t before = (size_t)(digits - text);
    for (size_t i = 0; i < cluster->replica_count; i++) {
        const char *other = find_text(&rows[i], rows, text);
        const size_t len = strncmp(other, text, before) == 0 ? strspn(other + before, DIGITS) : 0;
        if (len == 0 || strcmp(other + before + len, digits + strspn(digits, DIGITS)) != 0)
            return false;
        numbers[i] = strtoll(other + before, NULL, 10);
        least = i == 0 || numbers[i] < least ? numbers[i] : least;
    }
    for (size_t i = 0; i < cluster->replica_count; i++)
        if (numbers[i] - least < (long long)cluster->replica_count)
            tc_nodeset_add(&taken, (uint32_t)(numbers[i] - least));
    if (tc_nodeset_count(&taken) != cluster->replica_count)
        return false;
    for (size_t i = 0; i < cluster->replica_count; i++)
        cluster->replicas[i].program.number = (int32_t)(numbers[i] - least);
    return true;
}

static bool search_rows(struct tc_discovered_cluster *cluster, const struct row *rows)
{
    for (const char *text = rows->bytes; text < rows->bytes + rows->len; text += strlen(text) + 1)
        for (const char *at = strpbrk(text, DIGITS); at; at = strpbrk(at + strspn(at, DIGITS), DIGITS))
            if (count_through(cluster, rows, text, at))
                return true;
    return false;
}

static bool search_fact(struct tc_discovered_cluster *cluster, enum tc_process_fact fact, struct row *rows)
{
    for (size_t i = 0; i < cluster->replica_count; i++)
        rows[i].len = tc_inspected_text(&cluster->replicas[i].inspected, fact, rows[i].bytes, ROW_SIZE);
    return search_rows(cluster, rows);
}

static bool search_locations(struct tc_discovered_cluster *cluster, struct row *rows)
{
    for (size_t i = 0; i < cluster->replica_count; i++) {
        rows[i].len = strlen(cluster->replicas[i].program.at) + 1;
        memcpy(rows[i].bytes, cluster->replicas[i].program.at, rows[i].len);
    }
    return search_rows(cluster, rows);
}

static void guess_numbers(struct tc_discovered_cluster *cluster)
{
    struct row *rows = calloc(cluster->replica_count, sizeof *rows);
    if (rows && !search_fact(cluster, TC_PROCESS_ARGUMENTS, rows) && !search_locations(cluster, rows))
        (void)search_fact(cluster, TC_PROCESS_ENVIRONMENT, rows);
    free(rows);
}

static int compare_addresses(const void *a, const void *b)
{
    const struct tc_discovered_replica *one = a, *other = b;
    const int order = tc_socket_end_compare(&one->process.address, &other->process.address);
    return order ? order : one->node - other->node;
}

static int compare_numbers(const void *a, const void *b)
{
    const struct tc_discovered_replica *one = a, *other = b;
    return one->program.number - other->program.number;
}

/* Replicas whose own number is not known get the free ones, in the order of their addresses. */
void tc_discovered_number(struct tc_discovered_cluster *cluster)
{
    struct tc_nodeset taken = {0};
    int32_t next = 0;
    qsort(cluster->replicas, cluster->replica_count, sizeof *cluster->replicas, compare_addresses);
    if (cluster->replicas[0].program.number < 0 && cluster->remote_count == 0)
        guess_numbers(cluster);
    cluster->numbered = true;
    for (size_t i = 0; i < cluster->replica_count; i++) {
        int32_t *number = &cluster->replicas[i].program.number;
        if (*number < 0 || *number >= (int32_t)cluster->replica_count || tc_nodeset_has(&taken, (uint32_t)*number))
            *number = -1;
        else
            tc_nodeset_add(&taken, (uint32_t)*number);
        cluster->numbered &= *number >= 0;
    }
    for (size_t i = 0; i < cluster->replica_count; i++) {
        while (tc_nodeset_has(&taken, (uint32_t)next))
            next++;
        if (cluster->replicas[i].program.number < 0)
            cluster->replicas[i].program.number = next++;
    }
    qsort(cluster->replicas, cluster->replica_count, sizeof *cluster->replicas, compare_numbers);
}
