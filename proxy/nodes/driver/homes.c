#include "homes.h"

#include "proxy/base/words.h"

#include <stdio.h>
#include <string.h>

/* The innermost mount that holds an absolute path; NULL: none. */
static const struct tc_mount_spec *find_mount(const struct tc_container_spec *container, const char *path)
{
    const struct tc_mount_spec *found = NULL;
    for (uint32_t i = 0; i < container->mount_count; i++) {
        const struct tc_mount_spec *mount = &container->mounts[i];
        const size_t len = strlen(mount->target);
        const bool is_below = strncmp(path, mount->target, len) == 0 && (path[len] == '/' || path[len] == '\0');
        if (is_below && (!found || len > strlen(found->target)))
            found = mount;
    }
    return found;
}

void tc_home_find_file(const struct tc_cluster_spec *spec, uint32_t node, const char *home, const char *file,
                       char path[static TC_HOME_PATH_MAX])
{
    const char *folder = home, *separator = "/";
    if (file[0] == '/') {
        const struct tc_mount_spec *mount = find_mount(&spec->nodes[node].start.container, file);
        if (!mount || !mount->source) {
            (void)snprintf(path, TC_HOME_PATH_MAX, "%s", file);
            return;
        }
        folder = mount->source;
        separator = "";
        file += strlen(mount->target);
    }
    (void)snprintf(path, TC_HOME_PATH_MAX, "%.*s%s%s%s", folder[0] == '/' ? 0 : tc_folder_len(spec->path), spec->path,
                   folder, separator, file);
}
