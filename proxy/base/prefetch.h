/* Between two reads from sockets, the kernel's copies push turncoat's stores out of the processor's nearer caches. A
 * store that knows which memory the next message will need asks for it one message ahead. */
#ifndef TC_PREFETCH_H
#define TC_PREFETCH_H

#include <stddef.h>
#include <stdint.h>

#define TC_CACHE_LINE   64u
#define TC_PREFETCH_MAX 768u /* bytes; the processor fetches the rest of a longer range by itself */

/* Starts to load these bytes into the cache. It reads nothing, so they need not be valid memory. */
static inline __attribute__((always_inline)) void tc_prefetch(const void *bytes, size_t len)
{
    const uintptr_t end = (uintptr_t)bytes + (len < TC_PREFETCH_MAX ? len : TC_PREFETCH_MAX);
    for (uintptr_t at = (uintptr_t)bytes & ~(uintptr_t)(TC_CACHE_LINE - 1); at < end; at += TC_CACHE_LINE)
        __builtin_prefetch((const void *)at); // NOLINT(performance-no-int-to-ptr)
}

#endif
