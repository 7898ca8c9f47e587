/* Voting powers that turncoat gives to the replicas: `powers` as a text, in a cluster file or by --set. */
#ifndef TC_CLUSTER_POWERS_H
#define TC_CLUSTER_POWERS_H

#include "commands.h"

/* 0 if such powers would reach the replicas: they are turncoat's own, their driver can write their genesis file, or the
 * cluster file passes on its parameter "powers". Otherwise TC_EUSAGE with the reason. */
int tc_cluster_check_powers(const struct tc_cluster_spec *spec, struct tc_error *err);

/* Writes the genesis file with which the replicas start, if they need one for such powers. Errors of
 * tc_homes_class.write_powers. */
int tc_commands_write_powers(struct tc_commands *commands, struct tc_error *err);

#endif
