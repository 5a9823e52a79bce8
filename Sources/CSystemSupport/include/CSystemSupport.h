// Linux interfaces that need _GNU_SOURCE, which Swift's overlay of the C library does not define.
#ifndef C_SYSTEM_SUPPORT_H
#define C_SYSTEM_SUPPORT_H

/// The value of O_PATH.
int path_only_flag(void);

/// The number of online cores on which this process may run, or -1 with errno.
int affinity_core_count(void);

#endif
