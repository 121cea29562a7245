// A lower bound for the live rows of benchmark.py: the least that a collector with Weir's results has to do.
//
//     floor PORT DEFINITIONS HISTORY_MEGABYTES
//
// It receives datagrams with their arrival times, checks sequence numbers, computes the rates of counters, and counts the first
// DEFINITIONS of the benchmark's ten in a table of 16 decaying flows per port. With a history it also retains the datagrams, compresses
// their samples, and counts a part of them by destination and agent, as DDoS detection does.
//
// It has one thread and no queue. The definitions are compiled in, and each has the smallest entry that holds its key. It has no queries,
// expiry, events, pins or fabric health, and its compact form lacks times, TCP flags and port counters. Weights overflow after two minutes.
// It trusts its input, so it listens only on loopback. Two seconds after the last datagram it prints how full the tables are, and exits.
#define _GNU_SOURCE
#include <arpa/inet.h>
#include <math.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <unistd.h>
#include <zstd.h>

#include "../../Sources/Support/CPrefetch/include/lanes.h"

enum { MESSAGES = 128, MESSAGE_BYTES = 1600, SAMPLES = MESSAGES * 32, AGENTS = 4096, PORTS = 64, AHEAD = 16, UPDATES = 256 };
enum { DEFINITIONS = 10, FLOWS = 16, KEY_WORDS = 4, COUNTERS = 35 };

struct table {
    uint64_t newest;
    int top;
    float top_weight;
    _Alignas(32) uint16_t tags[FLOWS];
    float estimates[FLOWS];
    uint64_t flows[];
};

struct flow { double weight; uint64_t arrival, key[]; };

struct counters { uint64_t arrival; uint32_t last[COUNTERS]; double rates[COUNTERS]; };

struct __attribute__((aligned(64))) port {
    uint32_t sequences[2], lost;
    struct counters *counters;
    struct table *tables[DEFINITIONS];
};

static const int key_words[DEFINITIONS] = {1, 2, 1, 2, 1, 1, 1, 1, 1, 4};

static struct agent { uint32_t address, sequence, lost; struct port *ports; } agents[AGENTS];
static struct sample { const uint8_t *bytes; struct port *port; uint64_t arrival; double growth; int agent; } samples[SAMPLES];
static struct update {
    struct table *table;
    struct flow *flow;
    uint64_t key[KEY_WORDS], arrival;
    double weight;
    uint16_t tag, words, slot;
} updates[UPDATES + DEFINITIONS];
static int definition_count, update_count, table_count;
static long flow_count;

static void *reserve(size_t bytes) {
    void *memory = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    if (memory == MAP_FAILED) perror("mmap"), exit(1);
    madvise(memory, bytes, MADV_HUGEPAGE);
    return memory;
}

// Zeroed, and never freed.
static void *allocate(size_t bytes) {
    static uint8_t *next;
    if (!next) next = reserve((size_t)4 << 30);
    bytes = (bytes + 63) & -64;
    return (next += bytes) - bytes;
}

static inline uint32_t word(const uint8_t *at) { return (uint32_t)at[0] << 24 | at[1] << 16 | at[2] << 8 | at[3]; }

static inline uint64_t raw(const uint8_t *at) {
    uint64_t value;
    return memcpy(&value, at, 8), value;
}

static inline uint32_t hash(const uint64_t *words, int count) {
    uint64_t sum = 0;
    for (int i = 0; i < count; i++) sum = (sum ^ sum >> 29 ^ words[i]) * 0x2545F4914F6CDD1D;
    return (sum ^ sum >> 32) * 0x2545F4914F6CDD1D >> 32;
}

// MARK: History

// A frame has about as many samples as one of Weir's.
enum { FRAME_ROWS = 1 << 16, HEADER_WORDS = 8, SLOTS = 4 * FRAME_ROWS, SERIES = 1 << 16, DETECTION_ONE_IN = 32 };

// The fields that most samples of a header share are stored as the XOR with those of its previous sample.
struct predicted { uint32_t length, vlan; };
static struct row { uint32_t header, agent, rate, input, output; struct predicted predicted; } rows[FRAME_ROWS];
static struct header { uint64_t words[HEADER_WORDS]; struct predicted last; } headers[FRAME_ROWS], waiting[FRAME_ROWS / 16];
static uint32_t slots[SLOTS], waiting_slots[FRAME_ROWS / 16];
static int row_count, header_count, waiting_count;
static uint8_t *originals, *compact;
static size_t history_bytes, originals_end, compact_end;
// Not static, or the compiler would remove the counting.
struct series { uint64_t key; float packets[16], bytes[16]; } series[SERIES];

static void compress(const void *table, int count, size_t stride, size_t width) {
    static uint8_t columns[sizeof(struct header)][FRAME_ROWS + 64];
    static ZSTD_CCtx *context;
    if (!context) {
        context = ZSTD_createCCtx();
        ZSTD_CCtx_setParameter(context, ZSTD_c_compressionLevel, 1);
        ZSTD_CCtx_setParameter(context, ZSTD_c_minMatch, 7);
        ZSTD_CCtx_setParameter(context, ZSTD_c_hashLog, 8);
    }
    for (int first = 0; first < count; first += 256)
        for (size_t column = 0; column < width; column++)
            for (int row = first, end = first + 256 < count ? first + 256 : count; row < end; row++)
                columns[column][row] = ((const uint8_t *)table)[row * stride + column];
    for (size_t column = 0; column < width; column++)
        compact_end += ZSTD_compress2(context, compact + compact_end % (history_bytes / 4), 2 * FRAME_ROWS, columns[column], count);
}

static void record(const struct sample *sample, const uint8_t *ethernet, const uint8_t *ip, const uint8_t *transport,
                   struct predicted own) {
    struct header *header = &waiting[waiting_count];
    *header = (struct header){.last = own};
    uint8_t *stable = (uint8_t *)header->words, *stable_ip = stable + (ip - ethernet);
    // Without lengths, checksums and sequence numbers.
    memcpy(stable, ethernet, transport + 4 - ethernet);
    if (ip[0] >> 4 == 4) memset(stable_ip + 2, 0, 4), memset(stable_ip + 10, 0, 2);
    else memset(stable_ip + 4, 0, 2);
    __builtin_prefetch(&slots[waiting_slots[waiting_count] = hash(header->words, HEADER_WORDS) % SLOTS]);
    const uint8_t *body = sample->bytes + 8;
    rows[row_count + waiting_count++] = (struct row){0, sample->agent, word(body + 8), word(body + 20), word(body + 24), own};

    if (waiting_count % DETECTION_ONE_IN) return;
    uint64_t key = (uint64_t)sample->agent << 32 | word(transport - 4);
    struct series *one = &series[hash(&key, 1) % SERIES];
    if (one->key != key) *one = (struct series){.key = key};
    one->packets[sample->arrival >> 30 & 15] += word(body + 8), one->bytes[sample->arrival >> 30 & 15] += own.length;
}

static void number_headers(void) {
    for (int i = 0; i < waiting_count; i++) {
        if (i + AHEAD < waiting_count) {
            const struct header *likely = headers + slots[waiting_slots[i + AHEAD]];
            __builtin_prefetch((const char *)likely - sizeof *likely), __builtin_prefetch((const char *)likely - 1);
        }
        uint32_t slot = waiting_slots[i];
        while (slots[slot] && memcmp(headers[slots[slot] - 1].words, waiting[i].words, sizeof waiting->words)) slot = (slot + 1) % SLOTS;
        struct row *row = &rows[row_count++];
        if ((row->header = slots[slot])) {
            struct predicted *last = &headers[slots[slot] - 1].last;
            row->predicted.length ^= last->length, row->predicted.vlan ^= last->vlan;
            *last = waiting[i].last;
        } else {
            headers[header_count] = waiting[i];
            slots[slot] = ++header_count;
        }
    }
    waiting_count = 0;
    if (row_count + SAMPLES <= FRAME_ROWS) return;
    compress(rows, row_count, sizeof *rows, sizeof *rows);
    compress(headers, header_count, sizeof *headers, sizeof headers->words);
    row_count = header_count = 0;
    memset(slots, 0, sizeof slots);
}

// MARK: Flows and counters

static void evaluate(const struct sample *sample) {
    const uint8_t *body = sample->bytes + 8, *header = body + 32;
    while (word(header) != 1) header += 8 + word(header + 4);
    const uint8_t *ethernet = header + 24, *next = header + 8 + word(header + 4);
    int is_tagged = ethernet[12] == 0x81, has_switch_record = word(body + 28) > 1;
    const uint8_t *ip = ethernet + 14 + 4 * is_tagged;
    int is_v4 = ip[0] >> 4 == 4, protocol = ip[is_v4 ? 9 : 6];
    const uint8_t *transport = ip + (is_v4 ? 20 : 40);
    uint64_t length = word(header + 12), ports = word(transport), destination = word(ip + 16);
    double frames = word(body + 8) * sample->growth, bytes = frames * length;
    const struct { int matches; double weight; uint64_t key[KEY_WORDS]; } results[DEFINITIONS] = {
        {is_v4, bytes, {raw(ip + 12)}},
        {is_v4, bytes, {raw(ip + 12), ports << 8 | protocol}},
        {1, frames, {4 * protocol + 2 * is_v4 + is_tagged}},
        {word(body + 4) == word(body + 20), bytes, {raw(ethernet), word(ethernet + 8)}},
        {is_v4 && protocol == 17 && ip[16] == 10, frames, {destination << 16 | ports >> 16}},
        {is_v4 && protocol == 6 && (transport[13] & 0x12) == 2, frames, {destination << 16 | (ports & 0xFFFF)}},
        {is_tagged, bytes, {word(ethernet + 14)}},
        {1, frames, {(length >= 128) + (length >= 1024)}},
        {1, bytes, {raw(body + 20)}},
        {!is_v4, bytes, {raw(ip + 8), raw(ip + 16), raw(ip + 24), raw(ip + 32)}},
    };
#pragma GCC unroll 10
    for (int i = 0; i < DEFINITIONS; i++) {
        if (i == definition_count) break;
        struct update *update = &updates[update_count];
        struct table **table = &sample->port->tables[i];
        if (!*table && results[i].matches)
            *table = allocate(sizeof **table + FLOWS * (sizeof(struct flow) + 8 * key_words[i])), table_count++;
        update->table = *table, update->arrival = sample->arrival;
        update->weight = results[i].weight, update->words = key_words[i], update->tag = hash(results[i].key, key_words[i]) | 1;
        memcpy(update->key, results[i].key, 8 * key_words[i]);
        update_count += results[i].matches;
    }
    if (history_bytes) record(sample, ethernet, ip, transport, (struct predicted){length, has_switch_record ? word(next + 8) : 0});
}

// Each word of a record stands for a metric.
static void update_counters(const struct sample *sample) {
    if (!sample->port->counters) sample->port->counters = allocate(sizeof(struct counters));
    struct counters *counters = sample->port->counters;
    double per_second = 1e9 / (sample->arrival - counters->arrival);
    const uint8_t *next = sample->bytes + 20;
    for (int left = word(next - 4), index = 0; left > 0; left--, next += 8 + word(next + 4))
        for (uint32_t offset = 0; offset < word(next + 4) && index < COUNTERS; offset += 4, index++) {
            uint32_t value = word(next + 8 + offset);
            counters->rates[index] = (value - counters->last[index]) * per_second;
            counters->last[index] = value;
        }
    counters->arrival = sample->arrival;
}

// A new flow replaces the smallest one, and inherits its estimate. So does a flow whose tag is equal by chance.
static void find_flow(struct update *update) {
    struct table *table = update->table;
    uint32_t least = lanes_equal_f32(table->estimates, lanes_least_f32(table->estimates));
    int slot = update->slot = __builtin_ctz(lanes_equal_u16(table->tags, update->tag) | least << FLOWS) % FLOWS;
    flow_count += table->tags[slot] == 0;
    table->tags[slot] = update->tag;
    table->estimates[slot] += update->weight;
    update->flow = (struct flow *)(table->flows + slot * (2 + update->words));
    __builtin_prefetch(update->flow), __builtin_prefetch(update->flow->key + update->words - 1);
}

static void add(const struct update *update) {
    struct table *table = update->table;
    struct flow *flow = update->flow;
    uint64_t difference = 0;
    for (int i = 0; i < update->words; i++) difference |= flow->key[i] ^ update->key[i], flow->key[i] = update->key[i];
    float weight = flow->weight = flow->weight * (difference == 0) + update->weight;
    flow->arrival = table->newest = update->arrival;
    table->top = weight > table->top_weight ? update->slot : table->top;
    table->top_weight = weight > table->top_weight ? weight : table->top_weight;
}

// Each step prefetches what the next one reads. A prefetch that misses the TLB stalls the processor, but adjacent ones wait together.
static void apply(void) {
    for (int i = 0; i < update_count; i++) __builtin_prefetch(updates[i].table->tags);
    for (int i = -2 * AHEAD; i < update_count; i++) {
        if (i + 2 * AHEAD < update_count) __builtin_prefetch(updates[i + 2 * AHEAD].table->estimates);
        if (i + AHEAD >= 0 && i + AHEAD < update_count) find_flow(&updates[i + AHEAD]);
        if (i >= 0) add(&updates[i]);
    }
    update_count = 0;
}

static void process(int count) {
    for (int i = 0; i < count; i++) __builtin_prefetch(samples[i].port), __builtin_prefetch(samples[i].port->tables + definition_count - 1);
    for (int i = 0; i < count; i++)
        if (word(samples[i].bytes) == 2 && samples[i].port->counters)
            for (size_t line = 0; line < sizeof(struct counters); line += 64) __builtin_prefetch((char *)samples[i].port->counters + line);
    for (int i = 0; i < count; i++) {
        if (update_count >= UPDATES) apply();
        struct port *port = samples[i].port;
        int is_counter = word(samples[i].bytes) == 2;
        port->lost += word(samples[i].bytes + 8) - port->sequences[is_counter] - 1;
        port->sequences[is_counter] = word(samples[i].bytes + 8);
        if (is_counter) update_counters(&samples[i]);
        else evaluate(&samples[i]);
    }
    apply();
    number_headers();
}

// MARK: Receiving

// Appends to `samples`, and returns their new number.
static int read_datagram(const uint8_t *datagram, size_t length, uint64_t arrival, int count) {
    static uint64_t landmark;
    if (!landmark) landmark = arrival;
    unsigned slot = word(datagram + 8) * 2654435761u >> 20;
    while (agents[slot].ports && agents[slot].address != word(datagram + 8)) slot = (slot + 1) % AGENTS;
    struct agent *agent = &agents[slot];
    if (!agent->ports) agent->address = word(datagram + 8), agent->ports = allocate(PORTS * sizeof(struct port));
    agent->lost += word(datagram + 16) - agent->sequence - 1;
    agent->sequence = word(datagram + 16);
    double growth = exp((int64_t)(arrival - landmark) / 2e9);
    for (const uint8_t *sample = datagram + 28; sample < datagram + length; sample += 8 + word(sample + 4))
        samples[count++] = (struct sample){sample, agent->ports + word(sample + 12) % PORTS, arrival, growth, slot};
    if (!history_bytes) return count;
    memcpy(originals + originals_end, datagram, length);
    // The originals have the part of the budget that neither compact samples nor working memory need.
    originals_end = (originals_end + length) % (history_bytes / 4 * 3 - history_bytes / 16);
    return count;
}

int main(int count, char **arguments) {
    if (count != 4 || (definition_count = atoi(arguments[2])) < 1 || definition_count > DEFINITIONS)
        return fputs("usage: floor PORT DEFINITIONS HISTORY_MEGABYTES\n", stderr), 2;
    history_bytes = (size_t)atoi(arguments[3]) << 20;
    originals = reserve(history_bytes + MESSAGE_BYTES), compact = reserve(history_bytes + 2 * FRAME_ROWS);
    uint8_t *received = reserve(MESSAGES * MESSAGE_BYTES);

    int udp = socket(AF_INET, SOCK_DGRAM, 0);
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_port = htons(atoi(arguments[1])), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    setsockopt(udp, SOL_SOCKET, SO_RCVBUFFORCE, &(int){128 << 20}, sizeof(int));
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
        int sample_count = 0;
        for (int i = 0; i < count; i++) {
            uint64_t arrival = times[i].seconds * 1000000000 + times[i].nanoseconds;
            sample_count = read_datagram(vectors[i].iov_base, messages[i].msg_len, arrival, sample_count);
        }
        process(sample_count);
        if (count < MESSAGES) usleep(4000);
    }

    fprintf(stderr, "C floor: %d tables, %.0f %% of their slots have a flow\n", table_count, 100.0 * flow_count / table_count / FLOWS);
}
