// recvmmsg, its control messages, and other calls that Swift's Glibc module does not offer, because they need _GNU_SOURCE or
// are macros with parameters.
#ifndef CSOCKET_H
#define CSOCKET_H

#include <semaphore.h>
#include <stddef.h>
#include <stdint.h>

/// The structures with which one call receives many datagrams, and the properties of each.
typedef struct csocket_batch csocket_batch;

/// Creates a batch for `count` datagrams of at most `slot_bytes`. Datagrams of at most `head_bytes`, which is less, are stored
/// `head_bytes` apart; each larger one has `slot_bytes` in a separate area. Returns NULL without memory.
csocket_batch *csocket_batch_new(size_t head_bytes, size_t slot_bytes, unsigned count);
void csocket_batch_free(csocket_batch *batch);

/// Size of the memory for a receive. Unit: bytes.
size_t csocket_batch_bytes(const csocket_batch *batch);

/// Receives the datagrams that have arrived into `memory`, up to `count`. If `wait` is set, it waits for the first one until
/// the socket's receive timeout. Returns the number of datagrams, or -errno.
int csocket_batch_receive(csocket_batch *batch, uint8_t *memory, int descriptor, int wait);

/// Properties of datagram `index` of the last receive: its offset in the memory, its length, whether it was longer than
/// `slot_bytes`, and its source. `address` receives 4 or 16 bytes; the result is their number, or 0 for an unknown family.
size_t csocket_batch_offset(const csocket_batch *batch, unsigned index);
size_t csocket_batch_length(const csocket_batch *batch, unsigned index);
int csocket_batch_is_truncated(const csocket_batch *batch, unsigned index);
size_t csocket_batch_source(const csocket_batch *batch, unsigned index, uint8_t address[16]);

/// When the kernel received datagram `index` of the last receive, by the wall clock; 0 if unknown. Unit: nanoseconds since the
/// Unix epoch.
int64_t csocket_batch_timestamp(const csocket_batch *batch, unsigned index);

/// Number of datagrams that the kernel has dropped at this socket, as reported with the last receive (SO_RXQ_OVFL); wraps at
/// 2^32.
uint32_t csocket_batch_kernel_drops(const csocket_batch *batch);

/// Names the calling thread for debuggers and `top`; at most 15 bytes.
void csocket_name_thread(const char *name);

/// Time since the Unix epoch. Unit: nanoseconds.
int64_t csocket_now_ns(void);

/// Time of a monotonic clock, which is never set. Unit: nanoseconds.
int64_t csocket_monotonic_ns(void);

/// Time since the machine has started, which nobody can set. Goes on while the machine is suspended. Unit: nanoseconds.
int64_t csocket_boot_ns(void);

/// Waits for the semaphore for at most this long by the monotonic clock (sem_clockwait). Returns 0 or -errno.
int csocket_semaphore_wait(sem_t *semaphore, int64_t nanoseconds);

/// Returns freed memory of the allocator to the system (malloc_trim).
void csocket_trim_memory(void);

/// Limits the number of the allocator's arenas (mallopt).
void csocket_limit_heaps(int count);

/// Makes the allocator retain this much freed memory, and serve blocks of up to an eighth of it from there (mallopt).
void csocket_retain_memory(int bytes);

/// Lets the calling thread's heap grow without system calls, and in huge pages. Takes address space, not memory.
void csocket_prepare_heap(void);

/// Makes the kernel report its drops (SO_RXQ_OVFL). Returns 0 or -errno.
int csocket_count_drops(int descriptor);

/// Makes the kernel report when it received each datagram (SO_TIMESTAMPING). Returns 0 or -errno.
int csocket_enable_timestamps(int descriptor);

/// Sets the size of the receive buffer, above the system's limit if the process has the permission (SO_RCVBUFFORCE). Returns
/// the size granted, without the kernel's doubling, or -errno. Unit: bytes.
int csocket_set_receive_buffer(int descriptor, int bytes);

/// What the option TCP_MD5SIG takes: the key of segments from and to an address (RFC 2385).
typedef struct {
    uint8_t bytes[216];
} csocket_tcp_signature;

extern const int csocket_tcp_signature_option;

/// `high` and `low` are the halves of an IPv6 address; an IPv4 address is all of `low`. At a socket for both families it is mapped.
/// A key of 0 bytes takes away what is there; at most 80 count.
csocket_tcp_signature csocket_tcp_signature_make(
    uint64_t high, uint64_t low, int is_ipv6, int is_ipv6_socket, const uint8_t *key, size_t key_bytes);

/// Resident memory of this process, or -1 if the system does not tell. Not for several threads at once. Unit: bytes.
int64_t csocket_resident_bytes(void);

/// Memory that the C library has allocated and not freed. Unit: bytes.
int64_t csocket_allocated_bytes(void);

#endif
