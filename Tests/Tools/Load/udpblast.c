// Sends the UDP payloads of a capture to a port on loopback at a fixed rate, and repeats them if there are too few.
//
//     udpblast CAPTURE PORT DATAGRAMS_PER_SECOND COUNT
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <err.h>
#include <fcntl.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <time.h>

enum {
    SOCKETS = 16, // several source ports, so that receivers with SO_REUSEPORT share the load
    BATCH_MAX = 32,
    FILE_HEADER = 24,
    RECORD_HEADER = 16,
    ETHERNET_HEADER = 14,
    UDP_HEADER = 8,
    FRAME_MIN = ETHERNET_HEADER + 20 + UDP_HEADER,
};
// Imitates the interrupt coalescing of a network card.
static const double BATCH_SECONDS = 150e-6;

static double monotonicSeconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

// The base is null unless the frame has a complete UDP datagram in IPv4.
static struct iovec udpPayload(uint8_t *frame, size_t size) {
    struct iovec none = {0};
    if (size < FRAME_MIN) return none;
    int isIPv4 = frame[12] == 8 && frame[13] == 0;
    if (!isIPv4 || frame[ETHERNET_HEADER + 9] != IPPROTO_UDP) return none;
    size_t udp = ETHERNET_HEADER + (frame[ETHERNET_HEADER] & 15) * 4;
    if (udp + UDP_HEADER > size) return none;
    size_t length = frame[udp + 4] << 8 | frame[udp + 5];
    if (length < UDP_HEADER || udp + length > size) return none;
    return (struct iovec){frame + udp + UDP_HEADER, length - UDP_HEADER};
}

static struct iovec *readPayloads(const char *path, size_t *count) {
    struct stat status;
    int file = open(path, O_RDONLY);
    if (file < 0 || fstat(file, &status)) err(1, "%s", path);
    size_t size = status.st_size;
    uint8_t *bytes = mmap(NULL, size, PROT_READ, MAP_PRIVATE | MAP_POPULATE, file, 0);
    if (bytes == MAP_FAILED) err(1, "%s", path);
    if (size < FILE_HEADER || *(uint32_t *)bytes != 0xA1B2C3D4) errx(1, "%s: not a little-endian pcap file", path);
    struct iovec *payloads = calloc(size / FRAME_MIN + 1, sizeof *payloads);
    if (!payloads) err(1, "calloc");
    *count = 0;
    for (size_t offset = FILE_HEADER; offset + RECORD_HEADER <= size;) {
        uint32_t length;
        memcpy(&length, bytes + offset + 8, sizeof length);
        offset += RECORD_HEADER;
        if (offset + length > size) break;
        struct iovec payload = udpPayload(bytes + offset, length);
        if (payload.iov_base) payloads[(*count)++] = payload;
        offset += length;
    }
    if (!*count) errx(1, "%s: no UDP datagrams", path);
    return payloads;
}

// A connected socket looks up its route only once, and reports a closed port.
static int connectedSocket(int port) {
    struct sockaddr_in target = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    int sender = socket(AF_INET, SOCK_DGRAM, 0);
    if (sender < 0 || connect(sender, (struct sockaddr *)&target, sizeof target)) err(1, "connect");
    setsockopt(sender, SOL_SOCKET, SO_SNDBUF, &(int){4 << 20}, sizeof(int));
    return sender;
}

int main(int argc, char **argv) {
    if (argc != 5) errx(2, "usage: udpblast CAPTURE PORT DATAGRAMS_PER_SECOND COUNT");
    int port = atoi(argv[2]);
    long rate = atol(argv[3]);
    long total = atol(argv[4]);
    if (port < 1 || port > 65535) errx(2, "the port must be from 1 to 65535");
    if (rate < 1 || total < 1) errx(2, "the rate and the count must be positive");
    size_t count;
    struct iovec *payloads = readPayloads(argv[1], &count);
    int sockets[SOCKETS];
    for (int index = 0; index < SOCKETS; index++) sockets[index] = connectedSocket(port);

    struct mmsghdr messages[BATCH_MAX] = {0};
    double batchMin = fmax(1, fmin(rate * BATCH_SECONDS, BATCH_MAX));
    double start = monotonicSeconds();
    long sent = 0;
    long batches = 0;
    while (sent < total) {
        double due = (monotonicSeconds() - start) * rate - sent;
        if (due < batchMin) {
            double pause = fmin((batchMin - due) / rate, 1e-3);
            nanosleep(&(struct timespec){.tv_nsec = pause * 1e9 + 1000}, NULL);
            continue;
        }
        int batch = fmin(fmin(due, BATCH_MAX), total - sent);
        for (int index = 0; index < batch; index++) {
            messages[index].msg_hdr.msg_iov = &payloads[(sent + index) % count];
            messages[index].msg_hdr.msg_iovlen = 1;
        }
        int accepted = sendmmsg(sockets[batches++ % SOCKETS], messages, batch, 0);
        if (accepted < 0) err(1, "sending to port %d", port);
        sent += accepted;
    }
    printf("sent=%ld seconds=%.3f\n", sent, monotonicSeconds() - start);
}
