// The Git commit that this program was built from.
#ifndef C_BUILD_COMMIT_H
#define C_BUILD_COMMIT_H

/// The abbreviated commit, or an empty string if the build did not record one.
const char *_Nonnull build_commit(void);

#endif
