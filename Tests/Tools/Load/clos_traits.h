// More realistic packets for the fabric in clos.c, with the same true total, top talkers and probes.
#include "clos_agents.h"

enum {
    VXLAN_BYTES = 50, // the counters omit them
    VXLAN_PORT = 4789,
    VNI = 5000,
    CONTAINERS_PER_HOST = 16,
    HEADER_BYTES_MAX = 200,
};

static bool hasChurn;
static bool hasContainers;
static bool hasVXLAN;
static bool hasIPv6;

typedef struct {
    int host;
    int flow;
    int size;
    uint32_t noise;
    // Top talkers and probes must be found under the addresses that the truth lists.
    bool keepsAddress;
} Packet;

// Returns false for an unknown name.
static bool enableTrait(const char *name) {
    if (!strcmp(name, "churn")) hasChurn = true;
    else if (!strcmp(name, "pods")) hasContainers = true;
    else if (!strcmp(name, "vxlan")) hasVXLAN = true;
    else if (!strcmp(name, "dual")) hasIPv6 = true;
    else return false;
    return true;
}

static uint32_t tunnelAddress(int leaf) { return 0x0A400001 + leaf; }

// In 100.64.0.0/10.
static uint32_t containerAddress(uint32_t host, uint32_t bits) {
    return 0x64400000 + (host & 0x7FFFFF) * CONTAINERS_PER_HOST + bits % CONTAINERS_PER_HOST;
}

// Writes the headers from the outer IPv4 to the inner Ethernet.
static uint8_t *putTunnel(uint8_t *to, int firstLeaf, int lastLeaf, uint32_t ttl, int size, uint64_t entropy) {
    to = PUT(to, 0x45000000 + size + VXLAN_BYTES - 18, 0x4000, ttl << 24 | IPPROTO_UDP << 16);
    to = PUT(to, tunnelAddress(firstLeaf), tunnelAddress(lastLeaf));
    to = PUT(to, (49152 + entropy % 16384) << 16 | VXLAN_PORT, (size + 12) << 16, 0x08000000, VNI << 8);
    uint8_t *end = putEthernet(to, firstLeaf, lastLeaf);
    to[0] = 6; // a range of MAC addresses that only the tunnel endpoints use
    to[6] = 6;
    return end;
}

static void addSampleWithTraits(Packet packet, const Hop *path, int length, int index) {
    Hop hop = path[index];
    Hop last = path[length - 1];
    uint32_t source = hostAddress(packet.host);
    uint32_t destination = addressAt(last.node, last.out);
    uint32_t ttl = 64 - index;
    uint64_t connection = hasChurn ? hash(packet.noise) : hash(~(packet.host * FLOWS_PER_HOST + packet.flow));
    uint32_t clientPort = 32768 + connection % 28000;
    uint64_t entropy = hash(clientPort + packet.host);
    bool isTunneled = hasVXLAN && index > 0;
    bool isContainer = hasContainers && !packet.keepsAddress && packet.flow % 2;
    bool isIPv6 = hasIPv6 && !packet.keepsAddress && packet.flow / 2 % 2;

    uint8_t header[HEADER_BYTES_MAX] = {0};
    uint32_t sourceMAC = index ? portNumber(peer(hop.node, hop.in)) : source;
    uint8_t *to = putEthernet(header, sourceMAC, portNumber((End){hop.node, hop.in}));
    if (isTunneled) {
        to = putTunnel(to, path[0].node, last.node, 65 - index, packet.size, entropy);
        ttl = 63;
    }
    if (isContainer) {
        source = containerAddress(source, packet.noise);
        destination = containerAddress(destination, packet.noise >> 4);
        ttl--;
    }
    if (isIPv6) {
        to[-2] = 0x86; // the EtherType
        to[-1] = 0xDD;
        to = PUT(to, 0x60000000 | entropy % 0x100000, (packet.size - 58) << 16 | IPPROTO_TCP << 8 | ttl);
        to = PUT(to, 0x20010DB8, path[0].node, 0, source, 0x20010DB8, last.node, 0, destination);
    } else {
        to = PUT(to, 0x45000000 + packet.size - 18, packet.noise << 16 | 0x4000, ttl << 24 | IPPROTO_TCP << 16);
        to = PUT(to, source, destination);
    }
    putTCP(to, clientPort, packet.flow, packet.noise);
    memcpy(addHeaderSample(hop, packet.size + (isTunneled ? VXLAN_BYTES : 0)), header, SAMPLED_BYTES);
}
