#include "reports/result/reactions.h"
