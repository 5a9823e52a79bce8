// Calls of glibc and Linux that Swift cannot make itself.

#pragma once

#include <stdint.h>

// The Git commit that this program was built from.

/// The abbreviated commit, or an empty string if the build did not record one.
const char *build_commit(void);

// What Linux knows of files and folders beyond what Swift's overlay of the C library has.

/// The inode of the folder at a path, and when it was made (nanoseconds since 1970; 0 where the file system does not
/// say). Returns 0, or -1 with errno.
int folder_identity(const char *path, uint64_t *number, int64_t *made_nanoseconds);

/// Mode (type and permissions), owner and group of what is at a path; of a symbolic link itself unless links are followed. Returns
/// 0, or -1 with errno.
int file_status(const char *path, int follows_links, uint32_t *mode, uint32_t *owner, uint32_t *group);

/// The number that `file_set_mark` has attached to an open file; 0 if it has none.
uint64_t file_mark(int descriptor);

/// Attaches a number to an open file, if its file system has extended attributes.
void file_set_mark(int descriptor, uint64_t mark);

/// Whether an open file or folder is on a file system that other machines write to: 1, or 0.
int is_on_network(int descriptor);

/// Whether some process has the file of a descriptor (opened for reading) open for writing: 1 yes, 0 no, -1 not known.
int has_writer(int descriptor);

// syncfs, which glibc shows only to those that ask for GNU's functions.

// Makes durable what was written to the file system of an open file or folder. Returns 0, or -1 and sets errno.
int folder_sync(int descriptor);

// How the C library's heap behaves; Swift's overlay has no malloc.h.

/// Keeps all memory of the process in one heap. Before threads are made: those that there are keep theirs.
void use_one_heap(void);

/// Returns the free pages of all heaps to the kernel. Other threads cannot allocate meanwhile.
void trim_heap(void);

// System calls on files in memory, and of space on disk, that Swift's Glibc module does not have.

/// A new file in memory, open for reading and writing, closed on exec. -1 and errno when there is none to be had.
int memory_file_create(const char *name);

/// Makes the bytes and the size of a file in memory unchangeable, for every descriptor of it. 0, or -1 and errno.
int memory_file_seal(int descriptor);

/// Takes the space that the first `byte_count` bytes of a file need on its disk. 0, or -1 and errno.
int disk_space_take(int descriptor, int64_t byte_count);

// Linux interfaces that need _GNU_SOURCE, which Swift's overlay of the C library does not define.

/// The value of O_PATH.
int path_only_flag(void);

/// The number of online cores on which this process may run, or -1 with errno.
int affinity_core_count(void);

/// Names the calling thread for debuggers and `top`; the kernel keeps 15 bytes.
void name_this_thread(const char *name);

// Child processes.

/// Starts a program with default signals and no descriptors but its standard streams. Input is /dev/null,
/// and so is a stream given as -1. Returns 0 or an error number.
int spawn_child(
    int *pid, const char *path, char *const *arguments, char *const *environment, int output, int errors, _Bool is_detached);

/// A pipe whose ends are closed on exec. Returns 0, or -1 with errno.
int private_pipe(int *ends);

/// Blocks until a child has ended, and leaves its status to be collected.
void await_child(int pid);
