/* For a world that passes observations to its sink later than the step that made them. */
#ifndef TC_ENGINE_RETAIN_H
#define TC_ENGINE_RETAIN_H

#include "engine.h"

/* Lets the observations and decoded messages that are valid now stay valid through one more step. That does not hold
 * for their frames, unless these lie in the bytes of events that the caller keeps. False: the engine cannot retain
 * them, for example because they take too much memory. */
bool tc_engine_retain(struct tc_engine *e);

#endif
