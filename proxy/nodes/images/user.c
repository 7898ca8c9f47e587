/* The user of an image: https://github.com/opencontainers/image-spec/blob/main/config.md */
#include "internal.h"

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* A stream over *text, which the caller frees after closing it. NULL: the file cannot be read. */
static FILE *open_table(const char *root, const char *path, char **text)
{
    size_t len = 0;
    const int fd = open(root ? root : "/", O_PATH | O_CLOEXEC);
    *text = NULL;
    if (fd < 0)
        return NULL;
    *text = tc_image_read(fd, path, &len, NULL);
    close(fd);
    return *text ? fmemopen(*text, len, "r") : NULL;
}

/* "root" is known without an entry. */
static bool read_number(const char *text, uint32_t *number)
{
    const unsigned long long value = strtoull(text, NULL, 10);
    *number = (uint32_t)value;
    return strcmp(text, "root") == 0 || (!text[strspn(text, "0123456789")] && value < UINT32_MAX);
}

/* Replaces a number in `user` by its name. */
static bool find_account(const char *root, char user[static TC_PATH_MAX], struct tc_process_identity *identity,
                         char home[static TC_PATH_MAX])
{
    char *text;
    const bool is_number = read_number(user, &identity->user);
    FILE *table = open_table(root, "/etc/passwd", &text);
    const struct passwd *row = table ? fgetpwent(table) : NULL;
    while (row && (is_number ? row->pw_uid != identity->user : strcmp(row->pw_name, user) != 0))
        row = fgetpwent(table);
    snprintf(home, TC_PATH_MAX, "%s", row && row->pw_dir ? row->pw_dir : "/");
    if (row) {
        identity->user = row->pw_uid;
        identity->group = row->pw_gid;
        snprintf(user, TC_PATH_MAX, "%s", row->pw_name);
    }
    if (table)
        (void)fclose(table);
    free(text);
    return row || is_number;
}

/* Without a `group` (""), the user gets those that list it. */
static bool find_groups(const char *root, const char *user, const char *group, struct tc_process_identity *identity)
{
    char *text;
    bool is_found = !*group || read_number(group, &identity->group);
    FILE *table = open_table(root, "/etc/group", &text);
    for (const struct group *row; table && (row = fgetgrent(table));) {
        if (!is_found && strcmp(row->gr_name, group) == 0) {
            identity->group = row->gr_gid;
            is_found = true;
        }
        for (char **member = row->gr_mem; !*group && member && *member; member++)
            if (strcmp(*member, user) == 0 && identity->group_count < TC_PROCESS_GROUPS_MAX)
                identity->groups[identity->group_count++] = row->gr_gid;
    }
    if (table)
        (void)fclose(table);
    free(text);
    return is_found;
}

int tc_images_find_user(const char *root, const char *name, struct tc_process_identity *identity,
                        char home[static TC_PATH_MAX], struct tc_error *err)
{
    char user[TC_PATH_MAX];
    const size_t len = strcspn(name, ":");
    const char *group = name[len] ? name + len + 1 : "", *whose = root ? "the image's" : "this machine's";
    snprintf(user, sizeof user, "%.*s", (int)len, name);
    identity->has_user = true;
    identity->group = identity->group_count = 0;
    if (!find_account(root, user, identity, home))
        return tc_error_set(err, TC_EUSAGE, "user: expected a number or a name of %s /etc/passwd, found \"%s\"", whose,
                            user);
    if (!find_groups(root, user, group, identity))
        return tc_error_set(err, TC_EUSAGE, "user: expected a number or a name of %s /etc/group, found \"%s\"", whose,
                            group);
    return 0;
}
