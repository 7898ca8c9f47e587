/* Addresses for the host names in a laboratory, where no resolver answers: each name of the cluster file gets an
 * address of its own and a line in a hosts file. */
#ifndef TC_LAB_NAMES_H
#define TC_LAB_NAMES_H

#include "proxy/base/net/listen.h"

#define TC_LAB_NAMES_MAX   256
#define TC_LAB_ALIASES_MAX 1024
#define TC_LAB_HOST_MAX    128
#define TC_LAB_MOVES_MAX   100

struct tc_lab_names {
    char hosts[TC_LAB_NAMES_MAX][TC_LAB_HOST_MAX]; /* the i-th has the address 10.77.0.0 + i + 1, */
    uint8_t moves[TC_LAB_NAMES_MAX];               /* plus 512 for each move */
    size_t count;
    struct tc_lab_alias {
        const char *name;
        const struct tc_endpoint *address;
    } aliases[TC_LAB_ALIASES_MAX];
    size_t alias_count;
};

/* Finds the endpoint of "host:port", also "tcp://host:port" and "http://host:port". Numeric addresses and localhost
 * stay what they are. TC_EUSAGE with the expected format; TC_ELIMIT: too many names. */
int tc_lab_names_find(struct tc_lab_names *names, const char *text, struct tc_endpoint *out, struct tc_error *err);

/* True if tc_lab_names_find has given the host of this text an address. */
bool tc_lab_names_is_given(const struct tc_lab_names *names, const char *text);

/* As tc_lab_names_find for such a text, whose host gets an address that no name has had. TC_ELIMIT: it has moved
 * TC_LAB_MOVES_MAX times. */
int tc_lab_names_move(struct tc_lab_names *names, const char *text, struct tc_endpoint *out, struct tc_error *err);

/* Adds a further name for the host of `address`, unless tc_lab_names_find has given that name an address. Both are
 * borrowed. TC_ELIMIT: too many. */
int tc_lab_names_alias(struct tc_lab_names *names, const char *name, const struct tc_endpoint *address,
                       struct tc_error *err);

/* True if one of the two functions above has added the name, in any case of letters. */
bool tc_lab_names_has(const struct tc_lab_names *names, const char *name);

/* Writes the files "hosts", with the names and what this machine's has, and "resolv.conf" into a directory: no resolver
 * is asked for other names, so that programs learn at once that there are none. TC_EIO. */
int tc_lab_names_write(const struct tc_lab_names *names, const char *directory, struct tc_error *err);

#endif
