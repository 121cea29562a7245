#define _GNU_SOURCE
#include "csocket.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/net_tstamp.h>
#include <malloc.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

/* The drop counter, and the three times of SO_TIMESTAMPING, of which the first is the software timestamp. */
enum { control_bytes = CMSG_SPACE(sizeof(uint32_t)) + CMSG_SPACE(3 * sizeof(struct timespec)) };

struct csocket_batch {
    unsigned count;
    uint32_t kernel_drops;
    size_t head_bytes, slot_bytes;
    struct mmsghdr *messages;
    struct iovec (*vectors)[2];
    struct sockaddr_storage *sources;
    uint8_t *control;
};

csocket_batch *csocket_batch_new(size_t head_bytes, size_t slot_bytes, unsigned count) {
    csocket_batch *batch = calloc(1, sizeof *batch);
    if (!batch) return NULL;
    batch->count = count;
    batch->head_bytes = head_bytes;
    batch->slot_bytes = slot_bytes;
    batch->messages = calloc(count, sizeof *batch->messages);
    batch->vectors = calloc(count, sizeof *batch->vectors);
    batch->sources = calloc(count, sizeof *batch->sources);
    batch->control = calloc(count, control_bytes);
    if (!batch->messages || !batch->vectors || !batch->sources || !batch->control) {
        csocket_batch_free(batch);
        return NULL;
    }
    for (unsigned i = 0; i < count; i++) {
        batch->messages[i].msg_hdr.msg_iov = batch->vectors[i];
        batch->messages[i].msg_hdr.msg_iovlen = 2;
        batch->messages[i].msg_hdr.msg_name = &batch->sources[i];
    }
    return batch;
}

void csocket_batch_free(csocket_batch *batch) {
    if (!batch) return;
    free(batch->messages);
    free(batch->vectors);
    free(batch->sources);
    free(batch->control);
    free(batch);
}

size_t csocket_batch_bytes(const csocket_batch *batch) { return batch->count * (batch->head_bytes + batch->slot_bytes); }

/* All heads, then all slots. */
static size_t head_offset(const csocket_batch *batch, unsigned index) { return index * batch->head_bytes; }

static size_t slot_offset(const csocket_batch *batch, unsigned index) {
    return batch->count * batch->head_bytes + index * batch->slot_bytes;
}

static void note_drops(csocket_batch *batch, struct msghdr *header) {
    for (struct cmsghdr *c = CMSG_FIRSTHDR(header); c; c = CMSG_NXTHDR(header, c))
        if (c->cmsg_level == SOL_SOCKET && c->cmsg_type == SO_RXQ_OVFL)
            memcpy(&batch->kernel_drops, CMSG_DATA(c), sizeof batch->kernel_drops);
}

/* A slot has room for the whole datagram, so that what did not fit into the head gets it put in front. */
static void join(const csocket_batch *batch, uint8_t *memory, unsigned index) {
    if (batch->messages[index].msg_len > batch->head_bytes)
        memcpy(memory + slot_offset(batch, index), memory + head_offset(batch, index), batch->head_bytes);
}

int csocket_batch_receive(csocket_batch *batch, uint8_t *memory, int descriptor, int wait) {
    for (unsigned i = 0; i < batch->count; i++) {
        struct msghdr *header = &batch->messages[i].msg_hdr;
        header->msg_namelen = sizeof(struct sockaddr_storage);
        header->msg_control = batch->control + (size_t)i * control_bytes;
        header->msg_controllen = control_bytes;
        batch->vectors[i][0] = (struct iovec){memory + head_offset(batch, i), batch->head_bytes};
        batch->vectors[i][1] =
            (struct iovec){memory + slot_offset(batch, i) + batch->head_bytes, batch->slot_bytes - batch->head_bytes};
    }
    int n = recvmmsg(descriptor, batch->messages, batch->count, wait ? MSG_WAITFORONE : MSG_DONTWAIT, NULL);
    if (n < 0) return -errno;
    if (n > 0) note_drops(batch, &batch->messages[n - 1].msg_hdr);
    for (int i = 0; i < n; i++) join(batch, memory, (unsigned)i);
    return n;
}

size_t csocket_batch_offset(const csocket_batch *batch, unsigned index) {
    return batch->messages[index].msg_len > batch->head_bytes ? slot_offset(batch, index) : head_offset(batch, index);
}

size_t csocket_batch_length(const csocket_batch *batch, unsigned index) {
    size_t length = batch->messages[index].msg_len;
    return length < batch->slot_bytes ? length : batch->slot_bytes;
}

int csocket_batch_is_truncated(const csocket_batch *batch, unsigned index) {
    return (batch->messages[index].msg_hdr.msg_flags & MSG_TRUNC) != 0;
}

size_t csocket_batch_source(const csocket_batch *batch, unsigned index, uint8_t address[16]) {
    const struct sockaddr_storage *source = &batch->sources[index];
    if (source->ss_family == AF_INET) {
        memcpy(address, &((const struct sockaddr_in *)source)->sin_addr, 4);
        return 4;
    }
    if (source->ss_family == AF_INET6) {
        memcpy(address, &((const struct sockaddr_in6 *)source)->sin6_addr, 16);
        return 16;
    }
    return 0;
}

int64_t csocket_batch_timestamp(const csocket_batch *batch, unsigned index) {
    struct msghdr *header = &batch->messages[index].msg_hdr;
    for (struct cmsghdr *c = CMSG_FIRSTHDR(header); c; c = CMSG_NXTHDR(header, c)) {
        if (c->cmsg_level != SOL_SOCKET || c->cmsg_type != SO_TIMESTAMPING) continue;
        struct timespec time;
        memcpy(&time, CMSG_DATA(c), sizeof time);
        return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
    }
    return 0;
}

uint32_t csocket_batch_kernel_drops(const csocket_batch *batch) { return batch->kernel_drops; }

void csocket_name_thread(const char *name) { pthread_setname_np(pthread_self(), name); }

void csocket_trim_memory(void) { malloc_trim(0); }

void csocket_retain_memory(int bytes) {
    mallopt(M_TRIM_THRESHOLD, bytes);
    mallopt(M_MMAP_THRESHOLD, bytes / 8);
}

void csocket_limit_heaps(int count) { mallopt(M_ARENA_MAX, count); }

/* glibc makes a thread's heap of 64 MiB writable page by page, and does not undo that when the heap shrinks. The kernel uses a huge
 * page only where nothing has been touched yet, so this takes one block, which must not get a mapping of its own. */
void csocket_prepare_heap(void) {
    enum { block_bytes = 56 << 20, huge_page_bytes = 2 << 20, default_mappings_max = 65536 };
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
    pthread_mutex_lock(&lock);
    mallopt(M_MMAP_MAX, 0);
    void *block = aligned_alloc(huge_page_bytes, block_bytes);
    mallopt(M_MMAP_MAX, default_mappings_max);
    pthread_mutex_unlock(&lock);
    if (block) (void)madvise(block, block_bytes, MADV_HUGEPAGE);
    free(block);
}

static int64_t clock_ns(clockid_t clock) {
    struct timespec now;
    clock_gettime(clock, &now);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}

int64_t csocket_now_ns(void) { return clock_ns(CLOCK_REALTIME); }

int64_t csocket_monotonic_ns(void) { return clock_ns(CLOCK_MONOTONIC); }

int64_t csocket_boot_ns(void) { return clock_ns(CLOCK_BOOTTIME); }

int csocket_semaphore_wait(sem_t *semaphore, int64_t nanoseconds) {
    int64_t end = csocket_monotonic_ns() + nanoseconds;
    struct timespec deadline = {.tv_sec = end / 1000000000, .tv_nsec = end % 1000000000};
    while (sem_clockwait(semaphore, CLOCK_MONOTONIC, &deadline) != 0) {
        if (errno != EINTR) return -errno;
    }
    return 0;
}

int csocket_count_drops(int descriptor) {
    int on = 1;
    return setsockopt(descriptor, SOL_SOCKET, SO_RXQ_OVFL, &on, sizeof on) < 0 ? -errno : 0;
}

/* The kernel enables timestamps asynchronously. SO_TIMESTAMPNS would report the time of the read for datagrams that arrive
   before then, which cannot be told from a real timestamp. */
int csocket_enable_timestamps(int descriptor) {
    int flags = SOF_TIMESTAMPING_RX_SOFTWARE | SOF_TIMESTAMPING_SOFTWARE;
    return setsockopt(descriptor, SOL_SOCKET, SO_TIMESTAMPING, &flags, sizeof flags) < 0 ? -errno : 0;
}

int csocket_set_receive_buffer(int descriptor, int bytes) {
    if (setsockopt(descriptor, SOL_SOCKET, SO_RCVBUFFORCE, &bytes, sizeof bytes) < 0 &&
        setsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &bytes, sizeof bytes) < 0)
        return -errno;
    int granted = 0;
    socklen_t size = sizeof granted;
    if (getsockopt(descriptor, SOL_SOCKET, SO_RCVBUF, &granted, &size) < 0) return -errno;
    return granted / 2; /* the kernel doubles the value for its own bookkeeping */
}

_Static_assert(sizeof(csocket_tcp_signature) == sizeof(struct tcp_md5sig), "the header mirrors it");

const int csocket_tcp_signature_option = TCP_MD5SIG;

csocket_tcp_signature csocket_tcp_signature_make(
    uint64_t high, uint64_t low, int is_ipv6, int is_ipv6_socket, const uint8_t *key, size_t key_bytes) {
    struct tcp_md5sig signature = {0};
    if (is_ipv6_socket) {
        struct sockaddr_in6 *address = (struct sockaddr_in6 *)&signature.tcpm_addr;
        address->sin6_family = AF_INET6;
        const uint64_t halves[2] = {htobe64(high), htobe64(is_ipv6 ? low : 0xFFFF00000000 | low)};
        memcpy(&address->sin6_addr, halves, sizeof halves);
    } else {
        struct sockaddr_in *address = (struct sockaddr_in *)&signature.tcpm_addr;
        address->sin_family = AF_INET;
        address->sin_addr.s_addr = htobe32((uint32_t)low);
    }
    signature.tcpm_keylen = key_bytes < sizeof signature.tcpm_key ? key_bytes : sizeof signature.tcpm_key;
    memcpy(signature.tcpm_key, key, signature.tcpm_keylen);
    csocket_tcp_signature result;
    memcpy(&result, &signature, sizeof result);
    return result;
}

int64_t csocket_resident_bytes(void) {
    // Stays open: it is needed most when nothing else can be opened.
    static int statm = -1;
    if (statm < 0) statm = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    char text[128];
    ssize_t count = statm < 0 ? -1 : pread(statm, text, sizeof text - 1, 0);
    if (count <= 0) return -1;
    text[count] = 0;
    // Total size and resident size, in pages.
    char *end;
    strtoll(text, &end, 10);
    return strtoll(end, NULL, 10) * sysconf(_SC_PAGESIZE);
}

int64_t csocket_allocated_bytes(void) {
    struct mallinfo2 info = mallinfo2();
    return (int64_t)(info.uordblks + info.hblkhd);
}
