#include "reports/result/probe_verdict.h"
