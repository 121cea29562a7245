// The sFlow agents of the fabric in clos.c: they encode samples, and send or write datagrams.
#include <arpa/inet.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "clos_fabric.h"

enum {
    FRAME_BYTES = 1000,
    SAMPLED_BYTES = 128,
    DATAGRAM_BYTES_MAX = 1400,
    DATAGRAM_HEADER = 28,
    PORTS_PER_POLL = 8,
    CAPTURE_START = 1700000000,
    SFLOW_PORT = 6343,
    NTP_PORT = 123,
    FLOW_SAMPLE = 1,
    COUNTER_SAMPLE = 2,
    HEADER_RECORD = 1,
    INTERFACE_RECORD = 1,
    NAME_RECORD = 1005,
    HOST_RECORD = 2000,
};

typedef struct {
    double packets; // until lastChange
    double rate;
} Counter;

typedef struct {
    Counter in;
    Counter out;
    uint32_t samples;
    uint32_t polls;
} Port;

typedef struct {
    uint8_t datagram[DATAGRAM_BYTES_MAX];
    int pendingBytes;
    int pendingSamples;
    double pendingSince;
    uint32_t sequence;
    double bootTime;
    Port ports[PORTS];
} Agent;

static Agent *agents;
static int samplingRate;
static double now;
static double lastChange;
// Datagrams go to the capture if there is one, and otherwise to the socket.
static FILE *capture;
static int sender;

static double packetsNow(Counter counter) { return counter.packets + counter.rate * (now - lastChange); }
static int padded(int size) { return (size + 3) & ~3; }

static uint8_t *putWords(uint8_t *to, const uint32_t *words, int count) {
    for (int index = 0; index < count; index++) memcpy(to + 4 * index, &(uint32_t){htonl(words[index])}, 4);
    return to + 4 * count;
}
// Writes 32-bit words in network byte order, and returns their end. WIDE makes two of a 64-bit value.
#define PUT(to, ...) putWords(to, (uint32_t[]){__VA_ARGS__}, sizeof((uint32_t[]){__VA_ARGS__}) / 4)
#define WIDE(value) (uint64_t)(value) >> 32, (uint32_t)(uint64_t)(value)

static uint8_t *putString(uint8_t *to, const char *text, int size) {
    to = PUT(to, size);
    memcpy(to, text, size);
    return to + padded(size);
}

static void writeFrame(int node, uint32_t size) {
    const uint32_t collector = 0xC0000201;
    uint8_t headers[42] = {[12] = 8};
    uint8_t *udp = PUT(headers + 14, 0x45000000 + size + 28, 0, 0x40110000, agentAddress(node), collector);
    PUT(udp, SFLOW_PORT << 16 | SFLOW_PORT, (size + 8) << 16);
    uint32_t record[] = {CAPTURE_START + (int)now, fmod(now, 1) * 1e6, size + sizeof headers, size + sizeof headers};
    fwrite(record, sizeof record, 1, capture);
    fwrite(headers, sizeof headers, 1, capture);
    fwrite(agents[node].datagram, size, 1, capture);
}

static void flush(int node) {
    Agent *agent = &agents[node];
    if (!agent->pendingSamples) return;
    uint32_t size = DATAGRAM_HEADER + agent->pendingBytes;
    uint32_t uptime = (now - agent->bootTime) * 1000;
    agent->sequence++;
    PUT(agent->datagram, 5, 1, agentAddress(node), 0, agent->sequence, uptime, agent->pendingSamples);
    agent->pendingBytes = 0;
    agent->pendingSamples = 0;
    if (capture) writeFrame(node, size);
    else send(sender, agent->datagram, size, 0);
}

// Returns the sample's body, filled with zeros.
static uint8_t *addSample(int node, int tag, int size) {
    Agent *agent = &agents[node];
    if (DATAGRAM_HEADER + agent->pendingBytes + 8 + size > DATAGRAM_BYTES_MAX) flush(node);
    if (!agent->pendingSamples) agent->pendingSince = now;
    uint8_t *body = PUT(agent->datagram + DATAGRAM_HEADER + agent->pendingBytes, tag, size);
    agent->pendingSamples++;
    agent->pendingBytes += 8 + size;
    return memset(body, 0, size);
}

static uint8_t *putEthernet(uint8_t *to, uint32_t source, uint32_t destination) {
    to[0] = 2; // locally administered
    PUT(to + 2, destination);
    to[6] = 2;
    PUT(to + 8, source);
    to[12] = 8; // IPv4
    return to + 14;
}

static void putTCP(uint8_t *to, uint32_t clientPort, int flow, uint32_t noise) {
    static const int services[] = {443, 443, 5432, 9092};
    PUT(to, clientPort << 16 | services[flow % 4], noise, ~noise, 0x50182000);
}

// Returns the room for the sampled header.
static uint8_t *addHeaderSample(Hop hop, int frameBytes) {
    uint32_t sequence = ++agents[hop.node].ports[hop.in].samples;
    uint8_t *to = addSample(hop.node, FLOW_SAMPLE, 56 + SAMPLED_BYTES);
    to = PUT(to, sequence, hop.in + 1, samplingRate, sequence * samplingRate, 0, hop.in + 1, hop.out + 1, 1);
    return PUT(to, HEADER_RECORD, 16 + SAMPLED_BYTES, 1, frameBytes, 4, SAMPLED_BYTES);
}

static void addFlowSample(int host, int flow, const Hop *path, int length, int index, uint32_t noise) {
    Hop hop = path[index];
    uint8_t *to = addHeaderSample(hop, FRAME_BYTES);
    uint32_t sourceMAC = index ? portNumber(peer(hop.node, hop.in)) : hostAddress(host);
    uint32_t destination = addressAt(path[length - 1].node, path[length - 1].out);
    uint32_t ttl = 64 - index;
    to = putEthernet(to, sourceMAC, portNumber((End){hop.node, hop.in}));
    to = PUT(to, 0x45000000 + FRAME_BYTES - 18, noise << 16 | 0x4000);
    if (isFlooding(host)) {
        uint32_t reflector = 0xC6120000 + noise % 5000; // in 198.18.0.0/15
        to = PUT(to, ttl << 24 | IPPROTO_UDP << 16, reflector, destination);
        PUT(to, NTP_PORT << 16 | 40000, (FRAME_BYTES - 38) << 16);
    } else {
        uint32_t clientPort = 32768 + hash(~(host * FLOWS_PER_HOST + flow)) % 28000;
        to = PUT(to, ttl << 24 | IPPROTO_TCP << 16, hostAddress(host), destination);
        putTCP(to, clientPort, flow, noise);
    }
}

static void addPortCounters(int node, int index) {
    Port *port = &agents[node].ports[index];
    char name[32];
    int size = sprintf(name, "swp%d", index + 1);
    uint64_t speed = peer(node, index).node == NONE ? 25e9 : 100e9;
    uint32_t status = isDown(node, index) ? 1 : 3;
    uint64_t received = packetsNow(port->in);
    uint64_t sent = packetsNow(port->out);
    port->polls++;
    uint8_t *to = addSample(node, COUNTER_SAMPLE, 120 + padded(size));
    to = PUT(to, port->polls, index + 1, 2);
    to = PUT(to, INTERFACE_RECORD, 88, index + 1, 6, WIDE(speed), 1, status);
    to = PUT(to, WIDE(received * FRAME_BYTES), received, 0, 0, 0, 0, 0);
    to = PUT(to, WIDE(sent * FRAME_BYTES), sent, 0, 0, 0, 0, 0);
    to = PUT(to, NAME_RECORD, 4 + padded(size));
    putString(to, name, size);
}

static const char *role(int node) {
    if (isCore(node)) return "core";
    return isLeaf(node) ? "leaf" : "spine";
}

static void addHostName(int node) {
    char name[32];
    int size = sprintf(name, "%s%d", role(node), node);
    uint8_t *to = addSample(node, COUNTER_SAMPLE, 52 + padded(size));
    to = PUT(to, agents[node].ports[0].polls, 2 << 24 | 1, 1);
    to = PUT(to, HOST_RECORD, 32 + padded(size));
    to = putString(to, name, size);
    to = PUT(to, 0, 0, 0, node + 1); // UUID
    PUT(to, 3, 2, 0);                // x86-64, Linux, no release
}

static void pollPorts(int node, int first) {
    if (isOff(node)) return;
    for (int port = first; port < first + PORTS_PER_POLL; port++) addPortCounters(node, port);
    if (first == 0) addHostName(node);
    flush(node);
}
