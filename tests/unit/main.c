/* `suites NAME` runs the cmocka suite of the file NAME.c. tests/CMakeLists.txt writes suites.def. */
#include "proxy/commands/cli/command.h"

#include <stdio.h>
#include <string.h>

#define TC_PART(name) int tc_##name(void);
#include <suites.def>
#undef TC_PART

static const struct {
    const char *name;
    int (*run)(void);
} suites[] = {
#define TC_PART(name) {#name, tc_##name},
#include <suites.def>
#undef TC_PART
};

/* The program defines this beside its own main. */
const char *tc_command_lua_dir(const struct tc_arguments *arguments)
{
    return TC_SOURCE_LUA_DIR;
}

int main(int argc, char **argv)
{
    for (size_t i = 0; argc == 2 && i < sizeof suites / sizeof *suites; i++)
        if (strcmp(suites[i].name, argv[1]) == 0)
            return suites[i].run() != 0;
    fprintf(stderr, "usage: suites NAME, for a file NAME.c of tests/unit or tests/sim\n");
    return 64;
}
