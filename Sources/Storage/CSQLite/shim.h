// The system's SQLite.

#include <sqlite3.h>

// Stops SQLite from counting its memory. Swift cannot call a variadic function.
static inline int ocr_sqlite_disable_memory_statistics(void) { return sqlite3_config(SQLITE_CONFIG_MEMSTATUS, 0); }
