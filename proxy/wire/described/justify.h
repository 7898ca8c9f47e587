/* The justifier of a description that has rules. */
#ifndef TC_DESCRIBED_JUSTIFY_H
#define TC_DESCRIBED_JUSTIFY_H

#include "reference/rules/rules.h"

/* env->protocol must be a described protocol with rules. */
extern const struct tc_justifier_ops tc_described_justifier;

#endif
