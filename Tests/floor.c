// A lower bound for the live rows of benchmark.py: the least that a collector with Weir's flow tables has to do.
//
//     floor PORT DEFINITIONS HISTORY_MEGABYTES
//
// It receives datagrams with their arrival times, counts the first DEFINITIONS of the benchmark's ten in a table of 16 flows per port,
// and copies the datagrams into a ring. The definitions are compiled in, and a hash stands for each key. It has no counters, sequence
// checks, decay, thresholds, compaction, DDoS detection or fabric health, and it trusts its input, so it listens only on loopback.
// Two seconds after the last datagram it prints how full the tables are, and exits.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>

enum { MESSAGES = 128, MESSAGE_BYTES = 1600, AGENTS = 4096, PORTS = 64, DEFINITIONS = 10, FLOWS = 16, AHEAD = 16 };

struct table {
    uint32_t tags[FLOWS];
    float totals[FLOWS];
    struct flow { uint64_t key[2], arrival; double total; } flows[FLOWS];
};

static struct update { struct table **table; struct flow *flow; uint64_t key; float value; } updates[MESSAGES * 32 * DEFINITIONS];
static struct table *tables, **directory;
static int definition_count, update_count, table_count;

static void *reserve(size_t bytes) {
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) perror("mmap"), exit(1);
    madvise(memory, bytes, MADV_HUGEPAGE);
    return memory;
}

static inline uint32_t word(const uint8_t *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }

static inline uint64_t digest(const uint8_t *at, int words, uint64_t hash) {
    for (int i = 0; i < words; i++) hash = (hash ^ hash >> 29) * 0x2545F4914F6CDD1D + word(at + 4 * i);
    return hash;
}

static int agent_number(uint32_t address) {
    static struct { uint32_t address; int number; } known[AGENTS];
    static int count;
    unsigned slot = address * 2654435761u >> 20;
    while (known[slot].number && known[slot].address != address) slot = (slot + 1) % AGENTS;
    if (!known[slot].number) known[slot].address = address, known[slot].number = ++count;
    return known[slot].number;
}

static void evaluate(const uint8_t *sample, int agent) {
    const uint8_t *record = sample + 32;
    while (word(record) != 1) record += 8 + word(record + 4);
    const uint8_t *ethernet = record + 24;
    int is_tagged = ethernet[12] == 0x81;
    const uint8_t *ip = ethernet + 14 + 4 * is_tagged;
    int is_v4 = ip[0] >> 4 == 4, protocol = ip[is_v4 ? 9 : 6];
    const uint8_t *transport = ip + (is_v4 ? 20 : 40);
    uint32_t port = word(sample + 4), length = word(record + 12), ports = word(transport);
    float frames = word(sample + 8), bytes = frames * length;
    struct { int matches; uint64_t key; float value; } results[DEFINITIONS] = {
        {is_v4, digest(ip + 12, 2, 0), bytes},
        {is_v4, digest(ip + 12, 3, protocol), bytes},
        {1, 4 * protocol + 2 * is_v4 + is_tagged, frames},
        {port == word(sample + 20), digest(ethernet, 3, 0), bytes},
        {is_v4 && protocol == 17 && ip[16] == 10, digest(ip + 16, 1, ports >> 16), frames},
        {is_v4 && protocol == 6 && (transport[13] & 0x12) == 2, digest(ip + 16, 1, ports & 0xFFFF), frames},
        {is_tagged, word(ethernet + 14), bytes},
        {1, (length >= 128) + (length >= 1024), frames},
        {1, digest(sample + 20, 2, 0), bytes},
        {!is_v4, is_v4 ? 0 : digest(ip + 8, 8, 0), bytes},
    };
    struct table **first = directory + (agent * PORTS + port % PORTS) * definition_count;
    for (int i = 0; i < definition_count; i++) {
        updates[update_count] = (struct update){first + i, NULL, results[i].key, results[i].value};
        update_count += results[i].matches;
    }
}

static void find_table(struct update *update) {
    if (!*update->table) *update->table = tables + table_count++;
    __builtin_prefetch((*update->table)->tags);
    __builtin_prefetch((*update->table)->totals);
}

// A new flow replaces the smallest one.
static void find_flow(struct update *update) {
    struct table *table = *update->table;
    uint32_t tag = update->key * 0x2545F4914F6CDD1D >> 32 | 1;
    int found = 0, slot = 0;
    for (int i = 0; i < FLOWS; i++) found += table->tags[i] == tag ? i + 1 : 0;
    if (found) {
        slot = found - 1;
    } else {
        float least = table->totals[0];
        for (int i = 1; i < FLOWS; i++) slot = table->totals[i] < least ? i : slot, least = table->totals[i] < least ? table->totals[i] : least;
    }
    table->tags[slot] = tag;
    table->totals[slot] += update->value;
    __builtin_prefetch(update->flow = table->flows + slot);
}

// Each step prefetches what the next one reads.
static void apply(uint64_t arrival) {
    for (int i = -3 * AHEAD; i < update_count; i++) {
        if (i + 3 * AHEAD < update_count) __builtin_prefetch(updates[i + 3 * AHEAD].table);
        if (i + 2 * AHEAD >= 0 && i + 2 * AHEAD < update_count) find_table(&updates[i + 2 * AHEAD]);
        if (i + AHEAD >= 0 && i + AHEAD < update_count) find_flow(&updates[i + AHEAD]);
        if (i < 0) continue;
        struct flow *flow = updates[i].flow;
        *flow = (struct flow){{updates[i].key}, arrival, flow->total * (flow->key[0] == updates[i].key) + updates[i].value};
    }
    update_count = 0;
}

int main(int count, char **arguments) {
    if (count != 4 || (definition_count = atoi(arguments[2])) < 1 || definition_count > DEFINITIONS)
        return fputs("usage: floor PORT DEFINITIONS HISTORY_MEGABYTES\n", stderr), 2;
    size_t ring_bytes = (size_t)atoi(arguments[3]) << 20, ring_end = 0;
    uint8_t *ring = reserve(ring_bytes + MESSAGE_BYTES), *received = reserve(MESSAGES * MESSAGE_BYTES);
    tables = reserve(sizeof *tables * AGENTS * PORTS * DEFINITIONS);
    directory = reserve(sizeof *directory * AGENTS * PORTS * DEFINITIONS);

    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(arguments[1])), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    setsockopt(udp, SOL_SOCKET, SO_RCVBUFFORCE, &(int){64 << 20}, sizeof(int));
    setsockopt(udp, SOL_SOCKET, SO_TIMESTAMPNS, &(int){1}, sizeof(int));
    setsockopt(udp, SOL_SOCKET, SO_RCVTIMEO, &(struct timeval){.tv_sec = 2}, sizeof(struct timeval));
    if (bind(udp, (struct sockaddr *)&address, sizeof address)) return perror("bind"), 1;

    struct mmsghdr messages[MESSAGES];
    struct iovec vectors[MESSAGES];
    struct { struct cmsghdr header; uint64_t seconds, nanoseconds; } times[MESSAGES] = {0};
    for (int i = 0; i < MESSAGES; i++) {
        vectors[i] = (struct iovec){received + i * MESSAGE_BYTES, MESSAGE_BYTES};
        messages[i].msg_hdr = (struct msghdr){&address, sizeof address, vectors + i, 1, times + i, sizeof *times, 0};
    }
    while ((count = recvmmsg(udp, messages, MESSAGES, MSG_WAITFORONE, NULL)) > 0 || table_count == 0) {
        for (int i = 0; i < count; i++) {
            const uint8_t *datagram = vectors[i].iov_base;
            int agent = agent_number(word(datagram + 8));
            for (const uint8_t *sample = datagram + 28; sample < datagram + messages[i].msg_len; sample += 8 + word(sample + 4))
                if (word(sample) == 1) evaluate(sample + 8, agent);
            if (ring_bytes == 0) continue;
            memcpy(ring + ring_end, datagram, messages[i].msg_len);
            ring_end = (ring_end + messages[i].msg_len) % ring_bytes;
        }
        apply(times[0].seconds);
        if (count < MESSAGES) usleep(4000);
    }

    long used = 0;
    for (int i = 0; i < table_count * FLOWS; i++) used += tables[i / FLOWS].flows[i % FLOWS].total > 0;
    fprintf(stderr, "C floor: %d tables, %.0f %% of their slots have a flow\n", table_count, 100.0 * used / table_count / FLOWS);
}
