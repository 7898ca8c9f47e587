/* Connections between processes of this machine, led to turncoat's ports: by a table of nft (nftables) that the kernel
 * removes when the program nft ends, and nft ends with turncoat, however that ends. */
#ifndef TC_REDIRECT_H
#define TC_REDIRECT_H

#include "proxy/base/net/listen.h"

struct tc_redirect_rule {
    struct tc_endpoint dialled;
    uint16_t port; /* turncoat's, on the loopback */
};

struct tc_redirect;

/* Connections that exist already stay as they are. TC_EUNREACHABLE: nft is not installed; TC_EPERMISSION: it needs
 * root; TC_EIO with nft's own words; TC_EMEMORY. */
int tc_redirect_open(const struct tc_redirect_rule *rules, size_t count, struct tc_redirect **out,
                     struct tc_error *err);
/* New connections go their own way from now on; those that exist last as long as the table. Only system calls. */
void tc_redirect_release(struct tc_redirect *redirect);
void tc_redirect_close(struct tc_redirect *redirect); /* safe on NULL */

/* A non-blocking TCP socket whose connection is not redirected. TC_EPERMISSION: it needs CAP_NET_ADMIN; TC_EIO. */
int tc_redirect_socket(int family, struct tc_error *err);
/* As tc_connect_start, but not redirected. TC_EPERMISSION: it needs CAP_NET_ADMIN. */
int tc_redirect_connect(const struct tc_endpoint *endpoint, struct tc_error *err);

#endif
