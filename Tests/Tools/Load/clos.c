// A routed three-tier Clos fabric of any size that sends sFlow. Counters are the sums of the flows, and each hop
// samples independently on ingress. The true rates are printed as a line of JSON at the start and after each command.
#include <err.h>
#include <poll.h>
#include <stdlib.h>
#include <time.h>

#include "clos_traits.h"

static const char USAGE[] =
    "usage:\n"
    "  clos PODS SAMPLING_RATE PORT                            send to loopback until standard input ends\n"
    "  clos PODS SAMPLING_RATE FILE SECONDS [TIME:COMMAND...]  write a capture\n"
    "PODS is a multiple of 4, with 68 switches each. Commands, which are lines of standard input when sending:\n"
    "  cut LEAF    cut the leaf's first uplink; -1 repairs it\n"
    "  loss LEAF   silently lose half of the packets on that uplink; -1 repairs it\n"
    "  power N     switch off the last N pods\n"
    "  flood 1     start an NTP flood; 0 ends it\n"
    "The variable TRAITS selects more realistic packets, but no flood. It is a list such as churn,pods:\n"
    "  churn       every connection is short, and frame sizes vary\n"
    "  pods        half of each host's packets come from 16 containers that it routes\n"
    "  vxlan       leaves route into a tunnel\n"
    "  dual        half of the flows use IPv6";

enum {
    PODS_MAX = 2044, // the hosts must fit into 10.128.0.0/9
    POLLING_SECONDS = 20,
    POLLS_PER_SWITCH = PORTS / PORTS_PER_POLL,
    POLL_STRIDE = 7919, // a prime, so that neighbors are polled at different times
    BOOT_SECONDS = 45,
    FLUSH_CHECKS_PER_SECOND = 4,
    HEAVY_HOSTS = 10,
    PROBE_HOSTS = 4,
    ORDINARY_HOSTS = 8,
    MEAN_PACKET_RATE = 6250, // 50 Mbit/s
    ORDINARY_DEVIATION_MAX = 600,
    PROBE_PACKET_RATE = 100000,
    GIGABIT_PACKET_RATE = 125000,
    FLOOD_PACKET_RATE = 2000000,
};
// With the interval between checks, no sample is delayed by more than the second that sFlow allows.
static const double FLUSH_SECONDS = 0.75;

static int switches;
static int hosts;
static double *packetRates;
static double *cumulativeRates;
static uint64_t draws;
static bool usesTraits;

static double uniform(void) { return ((hash(++draws << 24) >> 11) + 0.5) / 0x1p53; }
static int heavyHost(int number) { return 101 + number * (hosts / HEAVY_HOSTS); }
static int probeHost(int number) { return 205 + number * (hosts / 2 / PROBE_HOSTS); }

static void printAddress(const char *prefix, uint32_t address) {
    printf("%s\"%s\"", prefix, inet_ntoa((struct in_addr){htonl(address)}));
}

// In bytes/s: `total` counts each packet once, and `atPorts` at each hop. `probes` are flows that cross the core.
static void printTruth(double total, double atPorts) {
    printf("{\"total\":%.0f,\"atPorts\":%.0f,\"heavy\":{", total * FRAME_BYTES, atPorts * FRAME_BYTES);
    for (int number = 0; number < HEAVY_HOSTS; number++) {
        printAddress(number ? "," : "", hostAddress(heavyHost(number)));
        printf(":%.0f", packetRates[heavyHost(number)] * FRAME_BYTES);
    }
    printf("},\"probes\":[");
    for (int number = 0; number < PROBE_HOSTS; number++) {
        Hop path[HOPS_MAX];
        route(probeHost(number), LAST_FLOW, path);
        printAddress(number ? ",[" : "[", hostAddress(probeHost(number)));
        printAddress(",", addressAt(path[HOPS_MAX - 1].node, path[HOPS_MAX - 1].out));
        printf("]");
    }
    printf("],\"ordinary\":[");
    for (int number = 0; number < ORDINARY_HOSTS; number++) {
        int host = 7 + number * (hosts / ORDINARY_HOSTS);
        while (fabs(packetRates[host] - MEAN_PACKET_RATE) > ORDINARY_DEVIATION_MAX) host++;
        printAddress(number ? "," : "", hostAddress(host));
    }
    printf("]}\n");
    fflush(stdout);
}

static void updateRates(void) {
    for (int node = 0; node < switches; node++) {
        for (Port *port = agents[node].ports; port < agents[node].ports + PORTS; port++) {
            port->in = (Counter){.packets = packetsNow(port->in)};
            port->out = (Counter){.packets = packetsNow(port->out)};
        }
    }
    lastChange = now;
    packetRates[FLOODING_HOST] = hasFlood ? FLOOD_PACKET_RATE : MEAN_PACKET_RATE;
    double offered = 0;
    double total = 0;
    double atPorts = 0;
    for (int host = 0; host < hosts; host++) {
        offered += packetRates[host];
        cumulativeRates[host] = offered;
        for (int flow = 0; flow < FLOWS_PER_HOST; flow++) {
            Hop path[HOPS_MAX];
            int length = route(host, flow, path);
            for (int hop = 0; hop < length; hop++) {
                double rate = packetRates[host] / FLOWS_PER_HOST * deliveredShare(path, hop);
                Port *ports = agents[path[hop].node].ports;
                ports[path[hop].in].in.rate += rate;
                ports[path[hop].out].out.rate += rate;
                atPorts += rate;
                if (hop == 0) total += rate;
            }
        }
    }
    printTruth(total, atPorts);
}

static void setPodsOff(int count) {
    int affected = count > podsOff ? count : podsOff;
    for (int node = (pods - affected) * SWITCHES_PER_POD; node < pods * SWITCHES_PER_POD; node++) {
        agents[node] = (Agent){.bootTime = now - BOOT_SECONDS};
    }
    podsOff = count;
}

static void execute(const char *command) {
    char verb[8];
    int value;
    if (sscanf(command, "%7s %d", verb, &value) != 2) errx(2, "invalid command: %s", command);
    bool isLeafOrNone = value == NONE || isLeaf(value);
    bool isPodCount = value >= 0 && value <= pods;
    if (!strcmp(verb, "cut") && isLeafOrNone) cutLeaf = value;
    else if (!strcmp(verb, "loss") && isLeafOrNone) lossyLeaf = value;
    else if (!strcmp(verb, "power") && isPodCount) setPodsOff(value);
    else if (!strcmp(verb, "flood") && !usesTraits) hasFlood = value;
    else errx(2, "invalid command: %s", command);
    updateRates();
}

// In proportion to its packet rate.
static int randomHost(void) {
    double point = uniform() * cumulativeRates[hosts - 1];
    int low = 0;
    int high = hosts - 1;
    while (low < high) {
        int middle = (low + high) / 2;
        if (cumulativeRates[middle] < point) low = middle + 1;
        else high = middle;
    }
    return low;
}

// The mean is FRAME_BYTES, as in the counters.
static int randomFrameSize(void) {
    if (!hasChurn) return FRAME_BYTES;
    return uniform() < 0.6 ? 1500 : 150 + uniform() * 201;
}

static Packet randomPacket(int host, int flow) {
    // The published figures were measured with a sequence that omits this number.
    draws++;
    Packet packet = {.host = host, .flow = flow, .noise = hash(draws)};
    packet.size = randomFrameSize();
    packet.keepsAddress = packetRates[host] >= PROBE_PACKET_RATE;
    return packet;
}

// Draws as if every path had the most hops, and discards the hops that the packet does not reach.
static void samplePacket(void) {
    int host = randomHost();
    int choice = uniform() * (FLOWS_PER_HOST * HOPS_MAX);
    int flow = choice / HOPS_MAX;
    int hop = choice % HOPS_MAX;
    Hop path[HOPS_MAX];
    int length = route(host, flow, path);
    if (hop >= length || uniform() > deliveredShare(path, hop)) return;
    if (usesTraits) addSampleWithTraits(randomPacket(host, flow), path, length, hop);
    else addFlowSample(host, flow, path, length, hop, hash(draws));
}

static void exportUntilNow(void) {
    static double nextSample;
    static long polls;
    static long flushChecks;
    while (nextSample < now) {
        samplePacket();
        nextSample += samplingRate / (HOPS_MAX * cumulativeRates[hosts - 1]);
    }
    for (; polls < now / POLLING_SECONDS * switches * POLLS_PER_SWITCH; polls++) {
        int node = polls % switches * POLL_STRIDE % switches;
        int group = (polls / switches + hash(node)) % POLLS_PER_SWITCH;
        pollPorts(node, group * PORTS_PER_POLL);
    }
    for (; flushChecks < now * FLUSH_CHECKS_PER_SECOND * switches; flushChecks++) {
        int node = flushChecks % switches;
        if (now - agents[node].pendingSince > FLUSH_SECONDS) flush(node);
    }
}

static void buildFabric(void) {
    switches = pods * (SWITCHES_PER_POD + CORES_PER_POD);
    hosts = pods * HOSTS_PER_POD;
    agents = calloc(switches, sizeof *agents);
    packetRates = calloc(hosts, sizeof *packetRates);
    cumulativeRates = calloc(hosts, sizeof *cumulativeRates);
    if (!agents || !packetRates || !cumulativeRates) err(1, "calloc");
    for (int node = 0; node < switches; node++) agents[node].bootTime = -86400.001;
    for (int host = 0; host < hosts; host++) {
        // Log-normal by the Box-Muller transform, limited to three standard deviations.
        double radius = sqrt(-2 * log(uniform()));
        double normal = radius * cos(2 * M_PI * uniform());
        packetRates[host] = MEAN_PACKET_RATE * exp(fmin(3, normal) - 0.5);
    }
    for (int number = 0; number < HEAVY_HOSTS; number++) {
        packetRates[heavyHost(number)] = GIGABIT_PACKET_RATE * (6 + number);
    }
    for (int number = 0; number < PROBE_HOSTS; number++) packetRates[probeHost(number)] = PROBE_PACKET_RATE;
    updateRates();
}

static void writeCapture(const char *path, double seconds, char **commands) {
    capture = fopen(path, "wb");
    if (!capture) err(1, "%s", path);
    uint32_t header[] = {0xA1B2C3D4, 0x40002, 0, 0, 65535, 1};
    fwrite(header, sizeof header, 1, capture);
    while (now < seconds) {
        now += 0.01;
        if (*commands && atof(*commands) <= now) {
            const char *colon = strchr(*commands, ':');
            if (!colon) errx(2, "expected TIME:COMMAND, found %s", *commands);
            execute(colon + 1);
            commands++;
        }
        exportUntilNow();
    }
    if (ferror(capture) || fclose(capture)) err(1, "%s", path);
}

static double monotonicSeconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec + time.tv_nsec / 1e9;
}

static void sendLive(int port) {
    if (port < 1 || port > 65535) errx(2, "the port must be from 1 to 65535");
    struct sockaddr_in target = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
    sender = socket(AF_INET, SOCK_DGRAM, 0);
    if (connect(sender, (struct sockaddr *)&target, sizeof target)) err(1, "connect");
    // A buffer would hide further commands from poll.
    setbuf(stdin, NULL);
    struct pollfd input = {.fd = fileno(stdin), .events = POLLIN};
    double start = monotonicSeconds();
    while (true) {
        char line[80];
        bool hasInput = poll(&input, 1, 20) > 0;
        if (hasInput && !fgets(line, sizeof line, stdin)) return;
        now = monotonicSeconds() - start;
        if (hasInput) execute(line);
        exportUntilNow();
    }
}

static void readTraits(void) {
    const char *list = getenv("TRAITS");
    if (!list) return;
    usesTraits = true;
    for (char *name = strtok(strdup(list), ","); name; name = strtok(NULL, ",")) {
        if (!enableTrait(name)) errx(2, "unknown trait: %s", name);
    }
}

int main(int argc, char **argv) {
    if (argc < 4) errx(2, "%s", USAGE);
    pods = atoi(argv[1]);
    samplingRate = atoi(argv[2]);
    if (pods < 4 || pods > PODS_MAX || pods % 4) errx(2, "PODS must be a multiple of 4 up to %d", PODS_MAX);
    if (samplingRate < 1) errx(2, "SAMPLING_RATE must be positive");
    readTraits();
    buildFabric();
    if (argc == 4) sendLive(atoi(argv[3]));
    else writeCapture(argv[3], atof(argv[4]), argv + 5);
}
