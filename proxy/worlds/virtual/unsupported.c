/* processor.h for machines without virtual time. */
#include "processor.h"

#if !defined __x86_64__ && !defined __AARCH64EL__

#include <stdlib.h>

const struct tc_warp_processor tc_warp_processor = {0};

/* clang-format off */
bool tc_warp_divert_function(const struct tc_warp_thread *t, enum tc_warp_entry entry, const void *function,
                             uint64_t target) { abort(); }
long tc_warp_rewind_call(struct tc_warp_thread *t) { abort(); }
long tc_warp_read_registers(struct tc_warp_thread *t) { abort(); }
uint64_t tc_warp_stack(const struct tc_warp_thread *t) { abort(); }
void tc_warp_set_stack(struct tc_warp_thread *t, uint64_t address) { abort(); }
uint64_t tc_warp_place(const struct tc_warp_thread *t) { abort(); }
bool tc_warp_set_breakpoint(const struct tc_warp_thread *t, uint64_t place, long code) { abort(); }
bool tc_warp_clear_breakpoint(struct tc_warp_thread *t, uint64_t place, long code, bool has_trapped) { abort(); }
bool tc_warp_is_native(const struct tc_warp_thread *t) { abort(); }
long tc_warp_get_result(const struct tc_warp_thread *t) { abort(); }
void tc_warp_set_result(struct tc_warp_thread *t, long result, bool skips) { abort(); }
long tc_warp_inject(struct tc_warp_thread *t, long number, const uint64_t args[static 4]) { abort(); }
uint64_t tc_warp_hash_state(const struct tc_warp_thread *t, bool deeply) { abort(); }
void tc_warp_trap_instructions(bool is_scheduler) { abort(); }
void tc_warp_hide_features(struct tc_warp_thread *t) { abort(); }
uint64_t tc_warp_hash_processor(void) { abort(); }
bool tc_warp_emulate_instruction(struct tc_warp_thread *t) { abort(); }
/* clang-format on */

#endif
