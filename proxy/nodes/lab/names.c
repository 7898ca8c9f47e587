#include "names.h"

#include "proxy/base/files/files.h"
#include "proxy/base/words.h"

#include <assert.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#define MACHINE_HOSTS "/etc/hosts"

static const char *skip_scheme(const char *text)
{
    const char *end = strstr(text, "://");
    return end ? end + 3 : text;
}

/* The number of a name; names->count if it is new. */
static size_t look_up_host(const struct tc_lab_names *names, const char *host, size_t len)
{
    size_t i = 0;
    while (i < names->count && (strncmp(names->hosts[i], host, len) != 0 || names->hosts[i][len] != '\0'))
        i++;
    return i;
}

/* The number of a name, added if it is new; TC_LAB_NAMES_MAX if there is no room. */
static size_t find_host(struct tc_lab_names *names, const char *host, size_t len)
{
    const size_t i = look_up_host(names, host, len);
    if (i == names->count && i < TC_LAB_NAMES_MAX)
        snprintf(names->hosts[names->count++], TC_LAB_HOST_MAX, "%.*s", (int)len, host);
    return i;
}

static void format_address(const struct tc_lab_names *names, size_t number, char text[static 32])
{
    snprintf(text, 32, "10.77.%zu.%zu", (number + 1) / 256 + (size_t)2 * names->moves[number], (number + 1) % 256);
}

int tc_lab_names_find(struct tc_lab_names *names, const char *text, struct tc_endpoint *out, struct tc_error *err)
{
    char address[32], numeric[TC_ENDPOINT_TEXT_MAX];
    const char *host = skip_scheme(text);
    char plain[TC_LAB_HOST_MAX + 8];
    snprintf(plain, sizeof plain, "%.*s", (int)strcspn(host, "/"), host);
    if (tc_endpoint_parse(plain, out, NULL) == 0)
        return strncmp(plain, "0.0.0.0:", 8) == 0 || strncmp(plain, "[::]:", 5) == 0
                   ? tc_error_set(err, TC_EUSAGE, "'%s': expected the address that its peers dial", text)
                   : 0;
    const char *colon = strrchr(plain, ':');
    const size_t len = colon ? (size_t)(colon - plain) : 0;
    if (len == 0 || len >= TC_LAB_HOST_MAX || strpbrk(plain, " \t[]"))
        return tc_error_set(err, TC_EUSAGE, "'%s': expected host:port, as in \"10.0.0.1:7000\" or \"validator-1:7000\"",
                            text);
    const size_t number = find_host(names, plain, len);
    if (number == TC_LAB_NAMES_MAX)
        return tc_error_set(err, TC_ELIMIT, "'%s': expected at most %d host names", text, TC_LAB_NAMES_MAX);
    format_address(names, number, address);
    snprintf(numeric, sizeof numeric, "%s%s", address, colon);
    return tc_endpoint_parse(numeric, out, err);
}

static size_t look_up_text(const struct tc_lab_names *names, const char *text)
{
    const char *host = skip_scheme(text);
    return look_up_host(names, host, strcspn(host, ":"));
}

bool tc_lab_names_is_given(const struct tc_lab_names *names, const char *text)
{
    return look_up_text(names, text) < names->count;
}

int tc_lab_names_move(struct tc_lab_names *names, const char *text, struct tc_endpoint *out, struct tc_error *err)
{
    const size_t number = look_up_text(names, text);
    assert(number < names->count);
    if (names->moves[number] == TC_LAB_MOVES_MAX)
        return tc_error_set(err, TC_ELIMIT, "expected at most %d moves of one replica", TC_LAB_MOVES_MAX);
    names->moves[number]++;
    return tc_lab_names_find(names, text, out, err);
}

int tc_lab_names_alias(struct tc_lab_names *names, const char *name, const struct tc_endpoint *address,
                       struct tc_error *err)
{
    if (TC_FIND_WORD(names->hosts, names->count, name) >= 0)
        return 0;
    if (names->alias_count == TC_LAB_ALIASES_MAX)
        return tc_error_set(err, TC_ELIMIT, "names: expected at most %d in a cluster", TC_LAB_ALIASES_MAX);
    names->aliases[names->alias_count++] = (struct tc_lab_alias){name, address};
    return 0;
}

bool tc_lab_names_has(const struct tc_lab_names *names, const char *name)
{
    for (size_t i = 0; i < names->count + names->alias_count; i++)
        if (strcasecmp(i < names->count ? names->hosts[i] : names->aliases[i - names->count].name, name) == 0)
            return true;
    return false;
}

static void write_alias(FILE *file, const struct tc_lab_alias *alias)
{
    char text[TC_ENDPOINT_TEXT_MAX];
    tc_endpoint_text(alias->address, text);
    const char *host = text + (text[0] == '[');
    fprintf(file, "%.*s %s\n", (int)strcspn(host, host == text ? ":" : "]"), host, alias->name);
}

/* Programs look up the machine's own name, too. */
static void copy_machine_hosts(FILE *file)
{
    char buffer[4096];
    TC_AUTO_FILE own = fopen(MACHINE_HOSTS, "re");
    for (size_t got; own && (got = fread(buffer, 1, sizeof buffer, own)) > 0;)
        fwrite(buffer, 1, got, file);
}

static int close_file(FILE *file, const char *path, struct tc_error *err)
{
    return fclose(file) == 0 ? 0 : tc_error_set(err, TC_EIO, "%s: cannot write: %s", path, strerror(errno));
}

static FILE *create_file(const char *directory, const char *name, char path[static 1024], struct tc_error *err)
{
    snprintf(path, 1024, "%s/%s", directory, name);
    /* Nodes may be reading it, so it is overwritten and never empty. It does not get shorter. */
    const int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    FILE *file = fd < 0 ? NULL : fdopen(fd, "w");
    if (!file)
        tc_error_set(err, TC_EIO, "%s: cannot write: %s", path, strerror(errno));
    if (!file && fd >= 0)
        close(fd);
    return file;
}

int tc_lab_names_write(const struct tc_lab_names *names, const char *directory, struct tc_error *err)
{
    char path[1024];
    FILE *hosts = create_file(directory, "hosts", path, err);
    if (!hosts)
        return TC_EIO;
    fputs("127.0.0.1 localhost\n::1 localhost\n", hosts);
    for (size_t i = 0; i < names->count; i++) {
        char address[32];
        format_address(names, i, address);
        fprintf(hosts, "%s %s\n", address, names->hosts[i]);
    }
    for (size_t i = 0; i < names->alias_count; i++)
        write_alias(hosts, &names->aliases[i]);
    copy_machine_hosts(hosts);
    const int status = close_file(hosts, path, err);
    FILE *resolver = status == 0 ? create_file(directory, "resolv.conf", path, err) : NULL;
    if (!resolver)
        return TC_EIO;
    fputs("nameserver 127.0.0.1\noptions timeout:1 attempts:1\n", resolver); /* refuses: nothing listens there */
    return close_file(resolver, path, err);
}
