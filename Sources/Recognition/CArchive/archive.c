#define _GNU_SOURCE
#include "CArchive.h"

#include <archive.h>
#include <archive_entry.h>
#include <locale.h>
#include <pthread.h>
#include <stdlib.h>

// In the C locale libarchive drops every name that is not ASCII.
static locale_t unicode;

static void load_locale(void) { unicode = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0); }

void book_archive_prepare(void) {
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    pthread_once(&once, load_locale);
}

static struct archive *reader_of(book_format format) {
    book_archive_prepare();
    struct archive *archive = archive_read_new();
    if (archive == NULL) return NULL;
    switch (format) {
    // Only the central directory tells whether a ZIP file is whole, and lets members be skipped.
    case BOOK_ZIP: archive_read_support_format_zip_seekable(archive); break;
    case BOOK_ZIP_MEMBER: archive_read_support_format_zip_streamable(archive); break;
    case BOOK_TAR: archive_read_support_format_tar(archive); break;
    case BOOK_GZIP:
        archive_read_support_filter_gzip(archive);
        archive_read_support_format_raw(archive);
        break;
    case BOOK_XZ:
        archive_read_support_filter_xz(archive);
        archive_read_support_format_raw(archive);
        break;
    }
    // Archives that were joined with cat have members behind the first end mark.
    if (format == BOOK_TAR) archive_read_set_options(archive, "tar:read_concatenated_archives");
    return archive;
}

book_archive *book_archive_open(book_format format, const void *bytes, size_t byte_count) {
    struct archive *archive = reader_of(format);
    if (archive != NULL) (void)archive_read_open_memory(archive, bytes, byte_count);
    return archive;
}

struct pieces {
    book_source source;
    void *context;
};

static la_ssize_t next_piece(struct archive *archive, void *pieces, const void **bytes) {
    const struct pieces *own = pieces;
    const ptrdiff_t count = own->source(own->context, bytes);
    if (count < 0) archive_set_error(archive, -1, "its compressed data cannot be unpacked");
    return count;
}

static int close_pieces(struct archive *archive, void *pieces) {
    (void)archive;
    free(pieces);
    return ARCHIVE_OK;
}

book_archive *book_archive_open_tar(book_source source, void *context) {
    struct pieces *pieces = malloc(sizeof *pieces);
    struct archive *archive = pieces != NULL ? reader_of(BOOK_TAR) : NULL;
    if (archive == NULL) {
        free(pieces);
        return NULL;
    }
    *pieces = (struct pieces){source, context};
    (void)archive_read_open(archive, pieces, NULL, next_piece, close_pieces);
    return archive;
}

int64_t book_archive_header_position(book_archive *archive) { return archive_read_header_position(archive); }

int64_t book_archive_position(book_archive *archive) { return archive_filter_bytes(archive, 0); }

void book_archive_close(book_archive *archive) { archive_read_free(archive); }

int book_archive_next(book_archive *archive, book_member *member) {
    // An archive that could not be opened has its error, which a further call would replace.
    if (archive_file_count(archive) == 0 && archive_errno(archive) != 0) return -1;
    struct archive_entry *entry = NULL;
    const locale_t usual = uselocale(unicode);
    const int status = archive_read_next_header(archive, &entry);
    const bool is_member = status == ARCHIVE_OK || status == ARCHIVE_WARN;
    const char *name = is_member ? archive_entry_pathname(entry) : NULL;
    uselocale(usual);
    if (!is_member) return status == ARCHIVE_EOF ? 0 : -1;
    *member = (book_member){
        .name = name != NULL ? name : "",
        .byte_count = archive_entry_size_is_set(entry) ? archive_entry_size(entry) : -1,
        .is_folder = archive_entry_filetype(entry) == AE_IFDIR,
        .is_link = archive_entry_filetype(entry) != AE_IFREG || archive_entry_hardlink(entry) != NULL,
        .is_encrypted = archive_entry_is_data_encrypted(entry) != 0,
    };
    return 1;
}

ptrdiff_t book_archive_read(book_archive *archive, void *buffer, size_t capacity) {
    const la_ssize_t count = archive_read_data(archive, buffer, capacity);
    return count < 0 ? -1 : count;
}

const char *book_archive_error(book_archive *archive) {
    const char *text = archive_error_string(archive);
    return text != NULL ? text : "the archive is damaged";
}
