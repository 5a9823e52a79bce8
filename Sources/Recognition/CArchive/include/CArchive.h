// The members of a ZIP, tar or gzip file in memory, by libarchive. Nothing here opens a file or starts a program.
#ifndef C_ARCHIVE_H
#define C_ARCHIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/// An opened archive; its bytes belong to the caller and must outlive it.
typedef struct archive book_archive;

/// BOOK_ZIP_MEMBER begins at the header of one member, and needs no directory.
typedef enum book_format { BOOK_ZIP, BOOK_ZIP_MEMBER, BOOK_TAR, BOOK_GZIP, BOOK_XZ } book_format;

typedef struct book_member {
    /// Valid until the next member; empty where the archive has none.
    const char *name;
    /// As the archive declares it; -1 where it does not.
    int64_t byte_count;
    bool is_folder;
    /// A symbolic or hard link, or a device: it has no bytes of its own.
    bool is_link;
    bool is_encrypted;
} book_member;

/// Loads the locale in which names are read. Call it before a sandbox closes.
void book_archive_prepare(void);

/// Null only if out of memory: damage shows at the first member.
book_archive *book_archive_open(book_format format, const void *bytes, size_t byte_count);
/// Gives the next bytes of an archive, which stay until it is called again: their number, 0 at the end, or -1 at damage.
typedef ptrdiff_t (*book_source)(void *context, const void **bytes);
/// The same for a tar file whose bytes come in pieces.
book_archive *book_archive_open_tar(book_source source, void *context);
void book_archive_close(book_archive *archive);

/// Goes to the next member: 1, or 0 at the end, or -1 at damage.
int book_archive_next(book_archive *archive, book_member *member);

/// Of a tar file: where the header of the current member begins, or at the end what follows the last member.
int64_t book_archive_header_position(book_archive *archive);
/// How many of its bytes have been read.
int64_t book_archive_position(book_archive *archive);

/// Reads on in the current member. Returns the number of bytes, 0 at its end, or -1 at damage.
ptrdiff_t book_archive_read(book_archive *archive, void *buffer, size_t capacity);

/// Why the last call has failed.
const char *book_archive_error(book_archive *archive);

#endif
