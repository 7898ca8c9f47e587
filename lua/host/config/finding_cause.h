/* Translates the causes that earlier versions wrote into the files of known findings. */
#ifndef TC_FINDING_CAUSE_H
#define TC_FINDING_CAUSE_H

#include "finding_file.h"

/* Replaces file->cause if the same bug has another identity in this version. file->protocol must be set. */
void tc_finding_cause_migrate(struct tc_finding_file *file);

#endif
