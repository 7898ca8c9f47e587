#include "proxy/commands/gate/probe_verdict.h"
