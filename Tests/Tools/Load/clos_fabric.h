// The cabling, routes and faults of the fabric in clos.c.
//
// A pod has 48 leaves (48 hosts, 16 uplinks) and then 16 spines (48 downlinks, 16 uplinks). The core switches, four per
// pod, are numbered after all pods. A plane consists of one spine of each pod and their core switches.
#include <stdbool.h>
#include <stdint.h>

enum {
    DOWNLINKS = 48,
    UPLINKS = 16,
    PORTS = DOWNLINKS + UPLINKS,
    FIRST_UPLINK = DOWNLINKS,
    LEAVES_PER_POD = DOWNLINKS,
    SWITCHES_PER_POD = LEAVES_PER_POD + UPLINKS,
    CORES_PER_POD = 4,
    HOSTS_PER_POD = LEAVES_PER_POD * DOWNLINKS,
    FLOWS_PER_HOST = 8,
    LAST_FLOW = FLOWS_PER_HOST - 1,
    HOPS_MAX = 5,
    FLOODING_HOST = 1,
    NONE = -1,
};

typedef struct {
    int node;
    int port;
} End;

typedef struct {
    int node;
    int in;
    int out;
} Hop;

// One flow of each host stays in its rack, three stay in its pod, and four cross the core.
static const int HOPS[FLOWS_PER_HOST] = {1, 3, 3, 3, 5, 5, 5, 5};

static int pods;
static int cutLeaf = NONE;
static int lossyLeaf = NONE;
static int podsOff;
static bool hasFlood;

static uint64_t hash(uint64_t value) {
    for (int round = 0; round < 3; round++) {
        value = (value + 0x632BE59BD9B4E019) * 0xD6E8FEB86659FD93;
        value ^= value >> 32;
    }
    return value;
}

static int podOf(int node) { return node / SWITCHES_PER_POD; }
static bool isCore(int node) { return podOf(node) >= pods; }
static bool isLeaf(int node) { return node >= 0 && !isCore(node) && node % SWITCHES_PER_POD < LEAVES_PER_POD; }
static bool isOff(int node) { return !isCore(node) && podOf(node) >= pods - podsOff; }
static bool isCut(End end) { return end.node == cutLeaf && end.port == FIRST_UPLINK; }
static bool isFlooding(int host) { return hasFlood && host == FLOODING_HOST; }
static int leafOf(int host) { return host / HOSTS_PER_POD * SWITCHES_PER_POD + host / DOWNLINKS % LEAVES_PER_POD; }
static uint32_t portNumber(End end) { return end.node * PORTS + end.port + 1; }
static uint32_t agentAddress(int node) { return 0x0A000001 + node; }
static uint32_t addressAt(int leaf, int port) { return 0x0A800000 + portNumber((End){leaf, port}); }
static uint32_t hostAddress(int host) { return addressAt(leafOf(host), host % DOWNLINKS); }

// The other end of a cable. Its node is NONE for a host.
static End peer(int node, int port) {
    int coresPerPlane = pods * CORES_PER_POD / UPLINKS;
    int firstCore = pods * SWITCHES_PER_POD;
    if (isCore(node)) {
        int plane = (node - firstCore) / coresPerPlane;
        int uplink = port * coresPerPlane + (node - firstCore) % coresPerPlane;
        return (End){uplink / UPLINKS * SWITCHES_PER_POD + LEAVES_PER_POD + plane, FIRST_UPLINK + uplink % UPLINKS};
    }
    int position = node % SWITCHES_PER_POD;
    bool isDownlink = port < DOWNLINKS;
    if (isLeaf(node) && isDownlink) return (End){NONE, NONE};
    // Within a pod, a port's number is the position of the switch to which it leads.
    if (isLeaf(node) || isDownlink) return (End){podOf(node) * SWITCHES_PER_POD + port, position};
    int plane = position - LEAVES_PER_POD;
    int uplink = podOf(node) * UPLINKS + port - FIRST_UPLINK;
    return (End){firstCore + plane * coresPerPlane + uplink % coresPerPlane, uplink / coresPerPlane};
}

static bool isDown(int node, int port) {
    End other = peer(node, port);
    if (other.node == NONE) return false;
    return isOff(other.node) || isCut(other) || isCut((End){node, port});
}

static int otherDownlink(int excluded, uint64_t bits) {
    return (excluded + 1 + (bits & 0xFFF) % (DOWNLINKS - 1)) % DOWNLINKS;
}

static int portToOtherPod(int core, int excludedPod, uint64_t bits) {
    while (podOf(peer(core, bits % PORTS).node) == excludedPod) bits = hash(bits);
    return bits % PORTS;
}

// Each choice uses other bits of the flow's hash.
static void routeThrough(int plane, int host, uint64_t bits, int length, Hop *path) {
    int leaf = leafOf(host);
    End end = {leaf, host % DOWNLINKS};
    for (int hop = 0; hop < length; hop++) {
        int out;
        if (hop == length - 1) out = otherDownlink(host % DOWNLINKS, bits >> 8);
        else if (hop == 0) out = FIRST_UPLINK + plane;
        else if (hop == length - 2) out = otherDownlink(leaf % SWITCHES_PER_POD, bits >> 20);
        else if (hop == 1) out = FIRST_UPLINK + (bits >> 4) % UPLINKS;
        else out = portToOtherPod(end.node, podOf(leaf), bits >> 32);
        path[hop] = (Hop){end.node, end.port, out};
        end = peer(end.node, out);
    }
}

// Fills the path and returns its length, or 0 if either host is off.
static int route(int host, int flow, Hop *path) {
    // A flood has a single target.
    if (isFlooding(host)) flow = LAST_FLOW;
    uint64_t bits = hash(host * FLOWS_PER_HOST + flow);
    int length = HOPS[flow];
    int plane = bits % UPLINKS;
    routeThrough(plane, host, bits, length, path);
    int first = path[0].node;
    int last = path[length - 1].node;
    if (isOff(first) || isOff(last)) return 0;
    bool crossesCut = plane == 0 && (first == cutLeaf || last == cutLeaf);
    if (crossesCut) routeThrough(1 + (bits >> 50) % (UPLINKS - 1), host, bits, length, path);
    return length;
}

// The share of a flow's packets that reaches a hop.
static double deliveredShare(const Hop *path, int hop) {
    bool crossesLoss = path[0].node == lossyLeaf && path[0].out == FIRST_UPLINK;
    return hop > 0 && crossesLoss ? 0.5 : 1;
}
