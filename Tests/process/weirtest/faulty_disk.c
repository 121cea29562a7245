// A preloaded library that makes the files below FAULTY_DIRECTORY fail. The first byte of the file FAULT_FILE selects
// the fault: with 'h' calls block until it changes, and with 'r' writes fail as on a read-only volume.
#define _GNU_SOURCE
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

static const volatile char *fault = "-";
static const char *directory;

__attribute__((constructor)) static void start(void) {
    directory = getenv("FAULTY_DIRECTORY");
    int file = open(getenv("FAULT_FILE"), O_RDONLY);
    fault = mmap(NULL, 1, PROT_READ, MAP_SHARED, file, 0);
    close(file);
}

static bool is_on_disk(int file) {
    char link[32], path[PATH_MAX] = {0};
    snprintf(link, sizeof link, "/proc/self/fd/%d", file);
    size_t length = strlen(directory);
    if (readlink(link, path, sizeof path - 1) < 0 || strncmp(path, directory, length) != 0) return false;
    return path[length] == '/' || path[length] == 0;
}

static bool fails(int file, bool is_write) {
    if (*fault == '-' || !is_on_disk(file)) return false;
    while (*fault == 'h') usleep(10000);
    if (*fault != 'r' || !is_write) return false;
    errno = EROFS;
    return true;
}

int openat(int parent, const char *name, int flags, ...) {
    va_list arguments;
    va_start(arguments, flags);
    int mode = flags & O_CREAT ? va_arg(arguments, int) : 0;
    va_end(arguments);
    return fails(parent, (flags & O_ACCMODE) != O_RDONLY) ? -1 : syscall(SYS_openat, parent, name, flags, mode);
}

ssize_t read(int file, void *bytes, size_t count) {
    return fails(file, false) ? -1 : syscall(SYS_read, file, bytes, count);
}

ssize_t pread(int file, void *bytes, size_t count, off_t offset) {
    return fails(file, false) ? -1 : syscall(SYS_pread64, file, bytes, count, offset);
}

ssize_t write(int file, const void *bytes, size_t count) {
    return fails(file, true) ? -1 : syscall(SYS_write, file, bytes, count);
}

int fsync(int file) { return fails(file, true) ? -1 : syscall(SYS_fsync, file); }

int unlinkat(int parent, const char *name, int flags) {
    return fails(parent, true) ? -1 : syscall(SYS_unlinkat, parent, name, flags);
}
