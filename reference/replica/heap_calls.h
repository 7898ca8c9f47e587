/* Routes the allocations of the replicas' code through heap.h, so that none can be left out of the measurement. Private
 * to the replicas. */
#ifndef TC_REPLICA_HEAP_CALLS_H
#define TC_REPLICA_HEAP_CALLS_H

#include "heap.h"

#include <stdlib.h>

#define malloc(size)         tc_heap_malloc(size)
#define calloc(count, size)  tc_heap_calloc(count, size)
#define realloc(start, size) tc_heap_realloc(start, size)
#define free(start)          tc_heap_free(start)

#endif
