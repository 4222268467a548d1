/* file.h: blocking operations on whole files and directories. The master's crash-safe storage is in its
 * journal, not here. */
#ifndef ASSAY_FILE_H
#define ASSAY_FILE_H

#include <dirent.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "base/error.h"

/* Appends the whole file to `content`. Returns ERR_BAD_INPUT for a regular file of more than 2 GiB, and for a
 * pipe or device that yields more than 256 MiB. */
int file_read(const char *path, struct bytes *content, struct error *error);

/* Works like file_read(), but returns ERR_BAD_INPUT, without blocking, for anything but a regular file of at
 * most `max_size` bytes. Use it for a path that the user did not choose. */
int file_read_regular(const char *path, size_t max_size, struct bytes *content, struct error *error);

/* Replaces the file atomically: writes a temporary file, syncs it, renames it, and syncs the directory. */
int file_replace(const char *path, const void *data, size_t size, struct error *error);

/* Works like mkdir -p with mode 0755. A new directory is durable only after directory_sync() of its
 * parent. */
int directory_make(const char *path, struct error *error);
/* Works like directory_make(). If the current user owns the directory, also removes all group and other
 * permissions from it. */
int directory_make_private(const char *path, struct error *error);

/* Makes the entries of a directory durable. POSIX does not guarantee that they survive a crash before this
 * call. */
int directory_sync(const char *path, struct error *error);

/* Makes a directory created by directory_make() durable by syncing its ancestors. Stops at the first ancestor
 * that is on another file system or is not writable. */
int directory_sync_name(const char *path, struct error *error);

/* Works like rm -r. A missing path is not an error. Does not follow symbolic links. */
int directory_remove(const char *path, struct error *error);
/* Removes the contents of a directory, but not the directory itself. */
int directory_clear(const char *path, struct error *error);

/* Works like opendir() for a path relative to the directory descriptor `parent`. */
DIR *directory_open_at(int parent, const char *path);

/* Returns the next name other than "." and "..". Returns NULL at the end, or if `*status` is not 0. A read
 * error sets `*status` to ERR_IO, so that it cannot pass for the end. `path` is for the message. */
const char *directory_next(DIR *directory, const char *path, int *status, struct error *error);

/* Returns the next entry whose name is a positive number, as in /proc, or 0 at the end. */
unsigned long directory_next_number(DIR *directory);

bool file_exists(const char *path);
bool file_is_directory(const char *path); /* Follows symbolic links. */

/* Writes a setting to a file of the kernel, with one write(2). Returns 0, or -1 with errno set. */
int file_write_setting(const char *path, const char *text);

/* Creates or truncates a file for writing. Returns a descriptor, or -1 with errno set. "-" and "/dev/stdout"
 * duplicate standard output, because reopening it would truncate a file that the shell opened for
 * appending. */
int file_create(const char *path);

/* Creates a new file for writing. Whatever had the name is unlinked first, so the data never goes through a
 * link or into a FIFO. Returns a descriptor, or -1 with errno. */
int file_create_new(const char *path, unsigned mode);

/* Writes all the data, with a single write(2) unless the write is short. Returns 0, or -1 with errno set. */
int file_write_all(int fd, const void *data, size_t size);

/* Redirects standard output and standard error to /dev/null if they accept nothing for half a second. Call it
 * after a stop signal, so that a stalled reader cannot block the shutdown. It is async-signal-safe. */
void file_drop_stalled_output(void);

/* Returns true if both paths exist and refer to the same file. */
bool file_is_same(const char *path, const char *other);

/* Joins two paths with a slash. The caller frees the result. */
char *path_join(const char *first, const char *second);

/* Returns a copy of the path, prefixed with the working directory if it is relative. The caller frees the
 * result. */
char *path_absolute(const char *path);

/* Returns the directory of the running executable without a trailing slash, or NULL if it is unknown. The
 * caller frees the result. The value is cached: a program that enters new namespaces must call this once
 * beforehand. */
char *program_directory(void);

#endif
