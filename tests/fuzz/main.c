/* `fuzz_replay NAME FILE…` passes each file to the fuzz target of the file NAME.c, without libFuzzer.
 * tests/CMakeLists.txt writes fuzz_replay.def. */
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#define TC_PART(name) int tc_##name(const uint8_t *data, size_t size);
#include <fuzz_replay.def>
#undef TC_PART

static const struct target {
    const char *name;
    int (*run)(const uint8_t *data, size_t size);
} targets[] = {
#define TC_PART(name) {#name, tc_##name},
#include <fuzz_replay.def>
#undef TC_PART
};

/* The buffer has the size of the file, so that AddressSanitizer sees a read past its end. False: it cannot be read. */
static bool replay(const struct target *target, const char *path)
{
    struct stat status;
    FILE *file = fopen(path, "rb");
    if (!file)
        return false;
    uint8_t *data = fstat(fileno(file), &status) == 0 ? malloc((size_t)status.st_size) : NULL;
    const bool is_read = data && fread(data, 1, (size_t)status.st_size, file) == (size_t)status.st_size;
    fclose(file);
    if (is_read)
        target->run(data, (size_t)status.st_size);
    free(data);
    return is_read;
}

int main(int argc, char **argv)
{
    for (size_t i = 0; argc > 2 && i < sizeof targets / sizeof *targets; i++) {
        if (strcmp(targets[i].name, argv[1]) != 0)
            continue;
        for (int k = 2; k < argc; k++) {
            fprintf(stderr, "%s\n", argv[k]); /* the last name is that of the input that failed */
            if (!replay(&targets[i], argv[k])) {
                perror(argv[k]);
                return 1;
            }
        }
        return 0;
    }
    fprintf(stderr, "usage: fuzz_replay NAME FILE…, for a file NAME.c of tests/fuzz\n");
    return 64;
}
