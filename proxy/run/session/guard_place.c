/* Names the functions and lines of a stack. */
#include "guard.h"

#include "oracles/facts/text.h"
#include "proxy/base/random.h"

#include <link.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#define FRAMES_READ  12
#define FRAMES_SHOWN 3
#define KEPT_MAX     16
#define PLACE_BYTES  400
#define REPLICA_CODE "reference/"

struct program {
    uintptr_t base, end;
};

/* The first object is the program. */
static int read_program(struct dl_phdr_info *info, size_t size, void *self)
{
    struct program *program = self;
    program->base = program->end = info->dlpi_addr;
    for (size_t i = 0; i < info->dlpi_phnum; i++)
        if (info->dlpi_phdr[i].p_type == PT_LOAD && (info->dlpi_phdr[i].p_flags & PF_X))
            program->end = info->dlpi_addr + info->dlpi_phdr[i].p_vaddr + info->dlpi_phdr[i].p_memsz;
    return 1;
}

/* Writes the addresses that lie in the program, as they are in its file, each after a space. */
static void write_addresses(void *const *frames, size_t count, struct tc_text *t)
{
    struct program program = {0};
    dl_iterate_phdr(read_program, &program);
    for (size_t i = 0; i < count && i < FRAMES_READ; i++)
        if ((uintptr_t)frames[i] >= program.base && (uintptr_t)frames[i] < program.end)
            tc_text_add(t, " 0x%zx", (size_t)((uintptr_t)frames[i] - program.base));
}

/* Writes the first frames that are in a replica's code. */
static void write_lines(const char *addresses, struct tc_text *t)
{
    char command[400], function[256], line[1024];
    snprintf(command, sizeof command, "addr2line -f -i -e /proc/%d/exe%s 2>/dev/null", (int)getpid(), addresses);
    FILE *lines = popen(command, "re"); // NOLINT(cert-env33-c): the command has only numbers in it
    for (int shown = 0; lines && fgets(function, sizeof function, lines) && fgets(line, sizeof line, lines);) {
        const char *file = strstr(line, REPLICA_CODE);
        if (!file || shown++ >= FRAMES_SHOWN)
            continue;
        tc_text_add(t, "%s%.*s (%.*s)", t->len > 0 ? ", called from " : "", (int)strcspn(function, "\n"), function,
                    (int)strcspn(file, " \n"), file);
    }
    if (lines)
        pclose(lines);
}

const char *tc_session_describe_stack(void *const *frames, size_t count)
{
    static struct {
        uint64_t key;
        char place[PLACE_BYTES];
    } kept[KEPT_MAX];
    static size_t kept_count;
    char addresses[FRAMES_READ * 20];
    struct tc_text t = tc_text_begin(addresses, sizeof addresses);
    write_addresses(frames, count, &t);
    if (t.len == 0)
        return "";
    const uint64_t key = tc_random_mix_text(1, addresses);
    for (size_t i = 0; i < kept_count && i < KEPT_MAX; i++)
        if (kept[i].key == key)
            return kept[i].place;
    const size_t at = kept_count++ % KEPT_MAX;
    kept[at].key = key;
    t = tc_text_begin(kept[at].place, sizeof kept[at].place);
    write_lines(addresses, &t);
    if (t.len == 0)
        tc_text_add(&t, "the code at these addresses of turncoat:%s", addresses);
    return kept[at].place;
}
