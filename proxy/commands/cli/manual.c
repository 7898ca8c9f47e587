#include "manual.h"

#include "command.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *tc_manual_folder(void)
{
    static const char *const places[] = {"../manual", "../reference/manual"};
    static struct tc_arguments none;
    static char found[PATH_MAX];
    for (size_t i = 0; i < sizeof places / sizeof *places; i++) {
        char page[PATH_MAX];
        snprintf(page, sizeof page, "%s/%s/README.md", tc_command_lua_dir(&none), places[i]);
        char *slash = realpath(page, found) ? strrchr(found, '/') : NULL;
        if (slash) {
            slash[1] = '\0';
            return found;
        }
    }
    return "";
}
