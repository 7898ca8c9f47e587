/* Models: replicas and clients that are written in Lua, behind the interface of reference/replica/replica.h.
 *
 * describe.lua makes a protocol file of a model's table, with the envelope of proxy/protocol/wire.proto around
 * messages in protobuf. Each node runs the model's file anew, in a sandbox of its own; node.lua calls its handlers. */
#ifndef TC_MODEL_H
#define TC_MODEL_H

#include "lua/host/sandbox/sandbox.h"
#include "proxy/protocol/registry/registry.h"

/* Where nodes get their sandboxes, which have the functions of protocol files. */
struct tc_model_boxes {
    void *self;
    struct tc_sandbox *(*open)(void *self, struct tc_error *err); /* NULL: the reason is in err */
    void (*close)(struct tc_sandbox *box);
};

struct tc_model;

/* Turns the table on top of the sandbox, which its file declared as a model, into that of a protocol file. The sandbox,
 * with its source and library, is borrowed for the model's life. TC_EUSAGE: file, line and mistake; TC_ELIMIT,
 * TC_EMEMORY. */
int tc_model_open(struct tc_sandbox *box, const struct tc_model_boxes *boxes, struct tc_model **out,
                  struct tc_error *err);

/* Safe on NULL. Its nodes must have been destroyed. */
void tc_model_free(struct tc_model *model);

/* The model's row of the registry, without protocol and driver. Nodes are created by one thread, and need the protocol
 * in their environment. A step of a node fails with TC_ESCRIPT if a handler fails or exceeds its bounds. */
struct tc_registry_row tc_model_row(struct tc_model *model);

#endif
