// A preloaded library that occupies every thread of Swift's cooperative pool while the FIFO named by BLOCK_POOL has a
// writer. On Linux, that pool is libdispatch's global queue.
#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <link.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

// libdispatch replaces threads that sleep, up to 255.
enum { job_count = 1000 };

static int fifo;
static _Atomic int is_blocking;

// With FAST_WATCHDOG, the watchdog's seconds pass a hundred times faster once the pool is blocked.
unsigned sleep(unsigned seconds) {
    usleep(seconds * (is_blocking && getenv("FAST_WATCHDOG") ? 10000 : 1000000));
    return 0;
}

static void wait_for_close(void *unused) {
    char byte;
    while (read(fifo, &byte, 1) != 0) {}
}

// A release build contains libdispatch and does not export it, so the test passes offsets from its symbol table.
static void *find(const char *name, size_t offset) {
    return offset ? (char *)_r_debug.r_map->l_addr + offset : dlsym(RTLD_DEFAULT, name);
}

static void *block(void *path) {
    fifo = open(path, O_RDONLY);
    void *(*global_queue)(long, unsigned long) = find("dispatch_get_global_queue", DISPATCH_GET_GLOBAL_QUEUE);
    void (*enqueue)(void *, void *, void (*)(void *)) = find("dispatch_async_f", DISPATCH_ASYNC_F);
    for (int job = 0; job < job_count; job++) enqueue(global_queue(0, 0), NULL, wait_for_close);
    is_blocking = 1;
    return NULL;
}

__attribute__((constructor)) static void start(void) {
    // Signals are for the program's own threads.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_t thread;
    pthread_create(&thread, NULL, block, getenv("BLOCK_POOL"));
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}
