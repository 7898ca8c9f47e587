/* The counter register of arm64, which shows real time without a system call. */
#ifndef TC_WARP_AARCH64_COUNTER_H
#define TC_WARP_AARCH64_COUNTER_H

#include "processor.h"

/* The instructions that read the counter's frequency and its value. The bits MRS_TARGET name the register to fill. */
#define MRS_TARGET   0x1fU
#define MRS_CNTFRQ   0xd53be000U
#define MRS_CNTVCT   0xd53be040U
#define MRS_CNTVCTSS 0xd53be0c0U

bool tc_warp_is_counter_read(uint32_t code);

/* Whether the code of this ELF file reads the counter, other than in the delay loop of Go's spin locks. True also if
 * the file cannot be examined. The descriptor is borrowed. */
bool tc_warp_may_read_counter(int fd);

/* Call it after an exec, if the kernel cannot trap the counter. For a node it counts an event, since any library might
 * read the counter. If the program's own code does, the run is also not faithful. */
void tc_warp_count_real_counter(const struct tc_warp_thread *t);

#endif
