#include "programs.h"

#include <string.h>

/* proxy/relay/programs.cmake builds the programs. The last byte is no part of a program. */
static const uint8_t for_x86_64[] = {
#ifdef TC_RELAY_x86_64
#embed TC_RELAY_x86_64 suffix(, )
#endif
    0};

static const uint8_t for_aarch64[] = {
#ifdef TC_RELAY_aarch64
#embed TC_RELAY_aarch64 suffix(, )
#endif
    0};

#ifdef __aarch64__
#define OWN_PROCESSOR "aarch64"
#else
#define OWN_PROCESSOR "x86_64"
#endif

int tc_relay_program(const char *processor, struct tc_slice *program, struct tc_error *err)
{
    static const struct {
        const char *name, *debian_name;
        struct tc_slice bytes;
    } programs[] = {{"x86_64", "amd64", {for_x86_64, sizeof for_x86_64 - 1}},
                    {"aarch64", "arm64", {for_aarch64, sizeof for_aarch64 - 1}}};
    processor = processor ? processor : OWN_PROCESSOR;
    for (size_t i = 0; i < sizeof programs / sizeof *programs; i++) {
        if (strcmp(processor, programs[i].name) != 0 && strcmp(processor, programs[i].debian_name) != 0)
            continue;
        *program = programs[i].bytes;
        if (program->len > 0)
            return 0;
        return tc_error_set(err, TC_EUNSUPPORTED,
                            "this build of turncoat has no relay for %s: use turncoat's container image, or build "
                            "turncoat again with %s-linux-musl-gcc installed",
                            processor, programs[i].name);
    }
    return tc_error_set(err, TC_EUNSUPPORTED, "expected Linux on x86-64 or arm64, found the processor '%.40s'",
                        processor);
}
