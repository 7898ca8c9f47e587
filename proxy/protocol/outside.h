/* What a protocol is given from outside the core: its files, a program of the user's, the replicas' certificates. */
#ifndef TC_PROTOCOL_OUTSIDE_H
#define TC_PROTOCOL_OUTSIDE_H

#include "proxy/base/arena.h"
#include "proxy/base/error.h"

struct tc_schema_file {
    const char *name; /* as the protocol file or an import names it */
    struct tc_slice text;
};

/* The files that another process needs to have the same protocol. They live as long as it does. Zeroed: none. */
struct tc_protocol_files {
    const char *path;          /* of the protocol file, from the root */
    const char *schema_folder; /* "": the schemas are beside that file */
    const struct tc_schema_file *schemas;
    uint32_t schema_count;
};

/* A program that decodes, encodes, signs or verifies for the protocol (reference/manual/adapters.md). */
struct tc_adapter {
    void *self;
    /* Sends `request` and copies the answer into the arena, both without their newline. `is_pure`: an earlier answer
     * to the same request will do. Any thread may call it. TC_EIO with the reason: the program has ended or missed its
     * deadline, and is not asked again; TC_ELIMIT. */
    int (*ask)(void *self, struct tc_slice request, bool is_pure, struct tc_arena *arena, struct tc_slice *answer,
               struct tc_error *err);
    bool has_handshakes; /* its first answer has asked for `open`; see proxy/wire/described/adapter_link.c */
    /* Of tc_adapter_transport: it has reset a connection between replicas, or of a client. */
    bool has_lost_replica, has_lost_client;
    bool has_begun_handshake, has_finished_handshake; /* on any connection between replicas */
};

/* What the cluster file says of a replica, for requests that are made in its name. Borrowed; empty: not given. */
struct tc_credentials {
    struct tc_slice organisation;
    struct tc_slice public_key, certificate; /* the contents of the files */
};

#endif
