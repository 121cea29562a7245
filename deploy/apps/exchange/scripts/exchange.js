// author: The Weir project
// version: 1.0
// description: Members of an internet exchange, the traffic between them, and policy violations
//
// Definitions count frames where they come in. With a topology (/topology/json) only ports to members count, so that a
// frame which crosses several switches counts once.

include(scriptdir() + '/inc/trend.js');
include(scriptdir() + '/inc/members.js');
include(scriptdir() + '/inc/bogons.js');

/** Where the member export is read from, and how often. Without an address it is sent to members/json. */
const source = getSystemProperty('exchange.members');
/** The URL without credentials, which may also be in its query. */
const shownSource = source && source.replace(/\/\/[^/]*@/, '//').replace(/\?.*/, '');
const sourceSeconds = Math.max(60, Number(getSystemProperty('exchange.members.seconds')) || 3600);
/** The most pairs of members that are asked for. */
const pairsMax = 20000;
/** Who has talked BGP to whom is told for so long. Unit: milliseconds. */
const sessionLifetime = 24 * 3600 * 1000;
const pairsLifetime = 2000;

const from = 'map:macsource:exchange_members', to = 'map:macdestination:exchange_members';
/** Frames by size, as switches count them (RFC 2819). Unit: bytes. */
const sizes = [[0, 127], [128, 255], [256, 511], [512, 1023], [1024, 1518], [1519]];
const sizeNames = ['up to 127', '128 to 255', '256 to 511', '512 to 1023', '1024 to 1518', 'larger'];
const kinds = { 2048: 'IPv4', 34525: 'IPv6', 2054: 'ARP' };
const owner =
  'or:[group:ipsource:exchange_addresses]:[group:ip6source:exchange_addresses]:[group:arpipsender:exchange_addresses]';
const bogon = 'or:[group:ipsource:exchange_bogons]:[group:ip6source:exchange_bogons]';

const flows = {
  kinds: {
    keys: ['null:ethernetprotocol:0', ...sizes.map((range) => `range:bytes:${range.join(':')}`)],
    value: 'bytes',
    values: 'frames',
    n: 100,
  },
  pairs: { keys: [from, to], value: 'bytes', n: 1000, t: 10 },
  strangers: {
    keys: ['macsource', 'null:[oui:macsource:name]:unknown'],
    value: 'frames',
    filter: `${from}=null`,
    n: 20,
    t: 30,
  },
  lost: {
    keys: ['macdestination', `null:[${from}]:none`],
    value: 'frames',
    filter: `isunicast=true&${to}=null`,
    n: 20,
    t: 30,
  },
  impostors: { keys: [from, owner], value: 'frames', filter: `eq:[${from}]:[${owner}]=false`, n: 100, t: 30 },
  flood: {
    keys: [`null:[${from}]:none`, 'null:ethernetprotocol:0'],
    value: 'frames',
    filter: 'isunicast=false',
    n: 20,
    t: 30,
  },
  bogons: { keys: [from, bogon, 'or:ipsource:ip6source'], value: 'bytes', filter: `${owner}=null`, n: 20, t: 30 },
  sessions: {
    keys: [from, to],
    value: 'frames',
    filter: 'tcpsourceport=179|tcpdestinationport=179',
    n: 1000,
    log: true,
    flowStart: true,
  },
};

/** These find the MAC addresses that the export lacks, and are defined only while there are any. */
const learning = {
  sources: {
    keys: ['macsource', owner.replace(/exchange_addresses/g, 'exchange_unlisted'), 'ethernetprotocol'],
    filter: 'direction=ingress',
  },
  destinations: {
    keys: ['macdestination', 'or:[group:ipdestination:exchange_unlisted]:[group:ip6destination:exchange_unlisted]'],
    filter: 'direction=ingress&isunicast=true',
  },
};

let exchange = readMembers(normalize({ member_list: [] }));
/** The MAC address of each IP address in `exchange.unlisted`. */
const learned = storeGet('learned') || {};
let readTime = null, readError = null;
/** When a pair of members, the smaller AS number first, last talked BGP. */
const sessions = storeGet('sessions') || {};
const trend = makeTrend(300);

// --- Members ---------------------------------------------------------------------------------------------------------

/** `{label: [keys]}` from `{key: label}`. */
function grouped(labels) {
  const groups = {};
  for (const [key, label] of Object.entries(labels)) (groups[label] = groups[label] || []).push(key);
  return groups;
}

/** The member of each MAC address, from the export or else learned. */
function allMACs({ macs, unlisted }) {
  const known = Object.entries(learned).filter(([address]) => unlisted[address]);
  return { ...Object.fromEntries(known.map(([address, mac]) => [mac, unlisted[address]])), ...macs };
}

/** Returns whether the server accepted the members. An address of several members has the label `AS+AS`. */
function define(candidate) {
  const users = Object.entries(candidate.addresses).map(([address, members]) => [address, members.join('+')]);
  return setGroups('exchange_addresses', grouped(Object.fromEntries(users))) &&
    setGroups(
      'exchange_unlisted',
      Object.fromEntries(Object.keys(candidate.unlisted).map((address) => [address, [address]])),
    ) &&
    setMap('exchange_members', grouped(allMACs(candidate)));
}

/** Replaces the members, or throws and leaves them unchanged. Returns the normalized export. */
function take(document) {
  const normalized = normalize(document), candidate = readMembers(normalized);
  if (!define(candidate)) {
    define(exchange);
    throw 'the server rejected the addresses of the members; see its log';
  }
  exchange = candidate;
  for (const address of Object.keys(learned)) if (!exchange.unlisted[address]) delete learned[address];
  for (const [name, flow] of Object.entries(learning)) {
    if (Object.keys(exchange.unlisted).length) {
      setFlow(`exchange_${name}`, { ...flow, value: 'frames', n: 100, t: 600 });
    } else if (getFlow(`exchange_${name}`)) clearFlow(`exchange_${name}`);
  }
  readTime = Date.now();
  readError = null;
  warnings().slice(0, 20).forEach((warning) => logWarning(`member export: ${warning}`));
  return normalized;
}

/** Persists a value for the next start. Stores of clusters have little room. */
function persist(name, value) {
  try {
    storeSet(name, value);
  } catch (error) {
    logWarning(`failed to persist ${name}: ${error}`);
  }
}

function learn() {
  if (!Object.keys(exchange.unlisted).length) return;
  const before = JSON.stringify(learned);
  learnMACs(
    exchange,
    learned,
    Object.keys(learning).flatMap((name) =>
      active(name, pairsMax).map(({ key, value }) => {
        const [mac, address, protocol] = key.split(',');
        return { mac, address, isARP: kinds[protocol] === 'ARP', isSource: name === 'sources', rate: value };
      })
    ),
  );
  if (JSON.stringify(learned) === before) return;
  setMap('exchange_members', grouped(allMACs(exchange)));
  persist('learned', learned);
}

function warnings() {
  const identified = new Set(Object.values(allMACs(exchange)).map(String));
  const unknown = Object.keys(exchange.members).filter((as) => !identified.has(as));
  if (!unknown.length) return exchange.warnings;
  const names = unknown.slice(0, 5).map((as) => `AS${as}`).join(', ') +
    (unknown.length > 5 ? ` and ${unknown.length - 5} more` : '');
  return [
    `no MAC address for ${names}: no traffic is shown for a member until a packet from or to its peering IP address is sampled`,
    ...exchange.warnings,
  ];
}

/** Failing leaves the members as they were: an exchange does not lose them because its portal is down. */
function readSource() {
  const fail = (reason) => {
    readError = `${shownSource}: ${reason}`;
    logWarning(readError);
  };
  httpAsync({
    url: source,
    headers: { Accept: 'application/json' },
    error: (answer) => fail(`status ${answer.status}`),
    success: (answer) => {
      try {
        persist('export', take(JSON.parse(answer.body.replace(/^\uFEFF/, ''))));
      } catch (error) {
        fail(error);
      }
    },
  });
}

// --- Traffic ---------------------------------------------------------------------------------------------------------

/** Every frame once: with a topology where it entered, else wherever it was seen coming in. */
const mode = () => topologyVersion() ? 'edge' : 'sum';
const active = (name, count) => activeFlows('ALL', `exchange_${name}`, count, 0, mode());

function addToTrend(now) {
  const kindRates = {}, sizeRates = {};
  let bits = 0;
  for (const { key, value, values } of active('kinds', 1000)) {
    const [protocol, ...ranges] = key.split(',');
    const kind = kinds[protocol] || 'other', size = sizeNames[ranges.indexOf('true')];
    kindRates[kind] = (kindRates[kind] || 0) + 8 * value;
    sizeRates[size] = (sizeRates[size] || 0) + Number(values[0]);
    bits += 8 * value;
  }
  trend.add(now, { bits, kinds: kindRates, sizes: sizeRates });
}

/**
 * The traffic between members, as `[{from, to, bits}]`, largest first; asked for again after two seconds at the
 * earliest.
 */
let known = { time: 0, pairs: [] };
function pairs() {
  const now = Date.now();
  if (now - known.time > pairsLifetime) {
    known = {
      time: now,
      pairs: active('pairs', pairsMax).map(({ key, value }) => {
        const [from, to] = key.split(',');
        return { from, to, bits: 8 * value };
      }),
    };
  }
  return known.pairs;
}

/** Every member with what it sends and gets, and with how many it exchanges traffic: largest first. */
function ranking() {
  const rows = {};
  for (const as of Object.keys(exchange.members)) {
    const { name, speed, url } = exchange.members[as];
    rows[as] = { as: Number(as), name, url, speed, sent: 0, received: 0, partners: 0 };
  }
  const met = new Set();
  for (const { from, to, bits } of pairs()) {
    if (!rows[from] || !rows[to]) continue;
    rows[from].sent += bits;
    rows[to].received += bits;
    const pair = pairName(from, to);
    if (from === to || met.has(pair)) continue;
    met.add(pair);
    rows[from].partners += 1;
    rows[to].partners += 1;
  }
  return Object.values(rows).sort((a, b) => b.sent + b.received - a.sent - a.received || a.as - b.as);
}

/** The largest members against each other, in bits a second: a row sends, a column receives. */
function matrix(count) {
  const members = ranking().slice(0, count).map(({ as, name }) => ({ as, name }));
  const places = new Map(members.map(({ as }, place) => [String(as), place]));
  const rates = members.map(() => members.map(() => 0));
  for (const { from, to, bits } of pairs()) {
    if (places.has(from) && places.has(to)) rates[places.get(from)][places.get(to)] = bits;
  }
  return { members, rates };
}

const pairName = (a, b) => [Number(a), Number(b)].sort((a, b) => a - b).join('-');

/**
 * With whom a member exchanges traffic, and whether a BGP session between them was seen: else they peer by a route
 * server.
 */
function partners(as) {
  const rows = {},
    row = (other) =>
      rows[other] = rows[other] ||
        {
          as: Number(other),
          name: (exchange.members[other] || {}).name,
          sent: 0,
          received: 0,
          session: sessions[pairName(as, other)] || null,
        };
  for (const { from, to, bits } of pairs()) {
    if (from === as) row(to).sent += bits;
    if (to === as) row(from).received += bits;
  }
  for (const name of Object.keys(sessions)) {
    const ends = name.split('-');
    if (ends.includes(as)) row(ends[0] === as ? ends[1] : ends[0]);
  }
  return Object.values(rows).sort((a, b) => b.sent + b.received - a.sent - a.received);
}

/** What should not be there, each with its rate: frames a second, of bogons bits. */
function problems() {
  const rows = (name, columns, factor = 1) =>
    active(name, 100).map(({ key, value }) => {
      // The last column may contain commas, as names of vendors do.
      const parts = key.split(',');
      parts.push(parts.splice(columns.length - 1).join(','));
      return { ...Object.fromEntries(columns.map((column, index) => [column, parts[index]])), rate: factor * value };
    });
  return {
    strangers: rows('strangers', ['mac', 'vendor']),
    lost: rows('lost', ['mac', 'from']),
    impostors: rows('impostors', ['from', 'owner']).filter(({ from, owner }) => !owner.split('+').includes(from))
      .map((row) => ({ ...row, owner: row.owner.split('+')[0] })),
    flood: rows('flood', ['from', 'protocol']).map((row) => ({
      ...row,
      protocol: kinds[row.protocol] || row.protocol,
    })),
    bogons: rows('bogons', ['from', 'network', 'address'], 8),
  };
}

// --- For others ------------------------------------------------------------------------------------------------------

/** The same for Prometheus, whose format wants the lines of a metric together. */
function metrics() {
  const quoted = (text) => `"${String(text).replace(/[\\"]/g, '\\$&').replace(/\n/g, '\\n')}"`;
  const labelled = (labels) =>
    `{${Object.entries(labels).map(([label, value]) => `${label}=${quoted(value)}`).join(',')}}`;
  const lines = {},
    add = (name, labels, value) => {
      lines[name] = `${lines[name] || `# TYPE exchange_${name} gauge\n`}exchange_${name}${labels} ${value}\n`;
    };
  const members = ranking(), latest = trend.since(Date.now() - 10000).trends;
  const last = (name) => (latest[name] || []).slice(-1)[0] || {};
  add('members', '', members.length);
  for (const [version, rate] of Object.entries(last('kinds'))) add('bits_per_second', labelled({ version }), rate);
  for (const [bytes, rate] of Object.entries(last('sizes'))) add('frames_per_second', labelled({ bytes }), rate);
  for (const { as, name, sent, received, partners } of members) {
    const labels = labelled({ as, name });
    add('member_sent_bits_per_second', labels, sent);
    add('member_received_bits_per_second', labels, received);
    add('member_partners', labels, partners);
  }
  for (const [kind, rows] of Object.entries(problems())) {
    add(
      'problem_rate',
      labelled({ kind }),
      rows.reduce((sum, { rate }) => sum + rate, 0),
    );
  }
  return Object.values(lines).join('');
}

function summary() {
  return {
    name: exchange.name,
    members: Object.keys(exchange.members).length,
    source: shownSource,
    read: readTime,
    error: readError,
    warnings: warnings(),
    doubts: warnings(),
    topology: Boolean(topologyVersion()),
    switches: Object.keys(agents()).length,
  };
}

const answers = {
  summary,
  members: ranking,
  problems,
  matrix: ({ query }) => matrix(Math.min(100, Number(query.n) || 25)),
  trend: ({ query }) => ({ trend: trend.since(Number(query.after) || 0) }),
  partners: ({ path }) => {
    if (!exchange.members[path[1]]) throw 'not_found';
    return partners(path[1]);
  },
};

setHttpHandler((request) => {
  const { method, path, format, body, error } = request;
  if (method === 'PUT' && path[0] === 'members') {
    try {
      if (error) throw error;
      persist('export', take(body));
    } catch (problem) {
      logWarning(`member export rejected: ${problem}`);
      throw `bad_request: ${problem}`;
    }
    return warnings().length ? { warnings: warnings() } : undefined;
  }
  if (format === 'txt' && path[0] === 'metrics') return metrics();
  if (!Object.keys(answers).includes(path[0])) throw 'not_found';
  return answers[path[0]](request);
});

// --- At the start ----------------------------------------------------------------------------------------------------

setGroups('exchange_bogons', bogons);
try {
  take(storeGet('export') || { member_list: [] });
} catch (error) {
  logWarning(`failed to load the stored member export: ${error}`);
}
for (const name of Object.keys(flows)) {
  const { filter } = flows[name];
  setFlow(`exchange_${name}`, {
    ...flows[name],
    filter: filter ? `direction=ingress&(${filter})` : 'direction=ingress',
  });
}
setFlowHandler(({ flowKeys }) => {
  const [from, to] = flowKeys.split(',');
  if (from !== to) sessions[pairName(from, to)] = Date.now();
}, ['exchange_sessions']);

let nextRead = 0, nextLearning = 0, nextStore = 0;
setIntervalHandler((now) => {
  addToTrend(now);
  if (source && now >= nextRead) {
    nextRead = now + 1000 * sourceSeconds;
    readSource();
  }
  if (now >= nextLearning) {
    nextLearning = now + 5000;
    learn();
  }
  if (now >= nextStore) {
    nextStore = now + 60000;
    for (const name of Object.keys(sessions)) if (now - sessions[name] > sessionLifetime) delete sessions[name];
    storeSet('sessions', sessions);
  }
}, 1);
