/* Writes a node's config.toml with state sync switched on. The file is edited by lines, as operators' scripts do. */
#include "homes.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#define LINE_HEAD_MAX 64 /* bytes of a line in which its key or section is sought */

static bool is_replaced(const char *key)
{
    static const char *const keys[] = {"enable", "rpc_servers", "trust_height", "trust_hash", "discovery_time"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (strcasecmp(key, keys[i]) == 0)
            return true;
    return false;
}

/* A node demands two servers, which may be the same. Five seconds are its shortest search for snapshots. */
static void write_section(FILE *file, const struct tc_trust *trust)
{
    fprintf(file, "\n[statesync]\nenable = true\nrpc_servers = \"%s,%s\"\ntrust_height = %" PRIu64 "\ntrust_hash = \"",
            trust->server, trust->server, trust->sequence);
    for (size_t i = 0; i < sizeof trust->value.bytes; i++)
        fprintf(file, "%02X", trust->value.bytes[i]);
    fputs("\"\ndiscovery_time = \"5s\"\n", file);
}

static void write_edited(FILE *file, struct tc_slice text, const struct tc_trust *trust)
{
    bool is_inside = false, has_section = false;
    for (size_t at = 0, len; at < text.len; at += len) {
        const char *line = (const char *)text.data + at, *end = memchr(line, '\n', text.len - at);
        char head[LINE_HEAD_MAX] = "", name[LINE_HEAD_MAX] = "";
        len = end ? (size_t)(end - line) + 1 : text.len - at;
        memcpy(head, line, len < sizeof head ? len : sizeof head - 1);
        const bool is_heading = sscanf(head, " [ %63[^] \t]", name) == 1;
        if (is_heading)
            is_inside = strcasecmp(name, "statesync") == 0;
        has_section |= is_inside;
        if (is_inside && is_heading)
            write_section(file, trust);
        else if (!is_inside || sscanf(head, " %63[^= \t]", name) != 1 || !is_replaced(name))
            fwrite(line, 1, len, file);
    }
    if (!has_section)
        write_section(file, trust);
}

static int write_file(const char *path, struct tc_slice text, const struct tc_trust *trust, struct tc_error *err)
{
    FILE *file = fopen(path, "we");
    if (!file)
        return tc_error_set(err, TC_EIO, "%s: %s", path, strerror(errno));
    if (trust)
        write_edited(file, text, trust);
    else
        fwrite(text.data, 1, text.len, file);
    const bool has_failed = ferror(file);
    return fclose(file) || has_failed ? tc_error_set(err, TC_EIO, "%s: %s", path, strerror(errno)) : 0;
}

int tc_cometbft_write_settings(const struct tc_cluster_spec *spec, uint32_t node, const struct tc_trust *trust,
                               const char *path, struct tc_error *err)
{
    struct tc_home home = {0};
    int status = tc_home_open(spec, node, &home, err);
    if (status == 0)
        status = write_file(path, home.config, trust, err);
    tc_home_close(&home);
    return status;
}
