// Reads the member export of an internet exchange: JSON in the IX-F schema (https://github.com/euro-ix/json-schemas),
// versions 0.3 to 1.0. Real exports deviate from it, so a single value is accepted for a list, and lists may be nested.

const listOf = (value) => [value].flat(Infinity).filter(Boolean);

/**
 * The parts of an export that `readMembers` uses, in one form. The result is a valid input again, and small enough to
 * store. Throws a string if the document is not a member export.
 */
function normalize(document) {
  if (!document || !Array.isArray(document.member_list)) throw 'member_list is missing: expected an IX-F member export';
  const exchanges = listOf(document.ixp_list || document.ixp_info);
  const quarantines = exchanges.flatMap(({ ixp_id, vlan }) =>
    listOf(vlan).filter(({ name }) => /quarantine/i.test(name)).map(({ id }) => ({ ixp_id, id }))
  );
  const macsOf = ({ mac_addresses, mac_address }) =>
    listOf([mac_addresses, mac_address]).flatMap((text) => String(text).split(/\s*[,;]\s*/)).filter(Boolean);
  const vlanOf = (vlan, { ixp_id, state }) => {
    // Up to version 0.5 the MAC address belongs to the VLAN, later to the IP address.
    const addresses = (ips) =>
      listOf(ips).map((ip) => ({ address: typeof ip === 'string' ? ip : ip.address, mac_addresses: macsOf(ip) }));
    const isQuarantined = quarantines.some((one) =>
      String(one.id) === String(vlan.vlan_id) && (exchanges.length < 2 || one.ixp_id === ixp_id)
    );
    const inactive = vlan.inactive || isQuarantined || (state && !/^(active|connected|operational)$/i.test(state)) ||
      undefined;
    return {
      inactive,
      mac_addresses: macsOf(vlan).length ? macsOf(vlan) : undefined,
      ipv4: addresses(vlan.ipv4),
      ipv6: addresses(vlan.ipv6),
    };
  };
  return {
    ixp_list: exchanges.slice(0, 1).map(({ shortname, name }) => ({ shortname, name })),
    member_list: listOf(document.member_list).map(({ asnum, name, url, connection_list }) => ({
      asnum,
      name,
      url,
      connection_list: listOf(connection_list).map((connection) => ({
        if_list: listOf(connection.if_list).map(({ if_speed }) => ({ if_speed })),
        vlan_list: listOf(connection.vlan_list).map((vlan) => vlanOf(vlan, connection)),
      })),
    })),
  };
}

/**
 * Reads a normalized export. Returns
 * - `name`, and `members` as `{AS: {name, url, speed}}` with the speed in bit/s. Entries with the same AS number are
 *   one member.
 * - `macs`: the member of each MAC address.
 * - `addresses`: the members that may use each IP address. A quarantine VLAN repeats the addresses of the peering LAN.
 * - `unlisted`: the member of each IP address for which the export has no MAC address.
 * - `warnings`.
 */
function readMembers({ ixp_list: [exchange = {}], member_list }) {
  const members = {}, macs = {}, addresses = {}, unlisted = {}, warnings = new Set(), vlans = [];
  for (const entry of member_list) {
    const as = Number(String(entry.asnum).replace(/^AS/i, ''));
    if (!Number.isInteger(as) || as <= 0) {
      warnings.add(`${entry.name || 'a member'} has no AS number`);
      continue;
    }
    const member = members[as] = members[as] ||
      { name: String(entry.name || `AS${as}`), url: webAddress(entry.url), speed: 0 };
    for (const { if_list, vlan_list } of entry.connection_list) {
      for (const port of if_list) member.speed += 1e6 * (Number(port.if_speed) || 0);
      vlans.push(...vlan_list.map((vlan) => ({ ...vlan, as })));
    }
  }
  if (member_list.length && !Object.keys(members).length) throw 'no entry of member_list has an AS number (asnum)';

  // Where entries conflict, the active one wins.
  for (
    const { as, inactive, mac_addresses = [], ipv4, ipv6 } of [
      ...vlans.filter((vlan) => !vlan.inactive),
      ...vlans.filter((vlan) => vlan.inactive),
    ]
  ) {
    const ips = [...ipv4, ...ipv6], users = new Set([as]);
    let hasMAC = false;
    for (const text of [...mac_addresses, ...ips.flatMap((ip) => ip.mac_addresses)]) {
      const mac = hardwareAddress(text);
      if (!mac) {
        warnings.add(`AS${as}: ${text} is not a valid MAC address`);
        continue;
      }
      hasMAC = true;
      users.add(macs[mac] = macs[mac] || as);
      if (macs[mac] !== as && !inactive) {
        warnings.add(`${mac} belongs to AS${macs[mac]} and AS${as}: its traffic is attributed to the first`);
      }
    }
    for (const { address: text } of ips.filter((ip) => ip.address)) {
      const address = ipAddress(text);
      if (!address) {
        warnings.add(`AS${as}: ${text} is not a valid IP address`);
        continue;
      }
      if (!hasMAC && !addresses[address]) unlisted[address] = as;
      addresses[address] = [...new Set([...addresses[address] || [], ...users])];
    }
  }
  return {
    name: String(exchange.shortname || exchange.name || 'Exchange'),
    members,
    macs,
    addresses,
    unlisted,
    warnings: [...warnings],
  };
}

/** Twelve upper-case digits, as flow keys have them; null for anything else, and for the placeholder of all zeros. */
function hardwareAddress(text) {
  const digits = text.trim().replace(/(^|:)(?=\w(?::|$))/g, (_, colon) => `${colon}0`).replace(/[:.\-\s]/g, '')
    .toUpperCase();
  return /^(?!0+$)[0-9A-F]{12}$/.test(digits) ? digits : null;
}

/** An IP address in one notation, without a prefix length; null if it is invalid. */
function ipAddress(value) {
  const text = String(value).trim().replace(/\/\d+$/, '');
  if (/^\d{1,3}(\.\d{1,3}){3}$/.test(text)) {
    const octets = text.split('.').map(Number);
    return octets.every((octet) => octet < 256) ? octets.join('.') : null;
  }
  const halves = text.split('::').map((half) => half ? half.split(':') : []), count = halves.flat().length;
  if (halves.length > 2 || (halves.length === 2 ? count > 7 : count !== 8)) return null;
  const groups = [...halves[0], ...Array(8 - count).fill('0'), ...halves[1] || []];
  return groups.every((group) => /^[0-9a-f]{1,4}$/i.test(group))
    ? groups.map((group) => parseInt(group, 16).toString(16)).join(':')
    : null;
}

/** Only addresses of the web become links: the export is written by others. */
function webAddress(text) {
  return /^https?:\/\//.test(text) ? String(text) : null;
}

/**
 * Updates `learned`, the MAC address of each IP address in `unlisted`, from observations
 * `{mac, address, isARP, isSource, rate}`. A router also forwards packets with other members' addresses, so ARP
 * outranks IP, sources outrank destinations, and then the higher rate wins.
 */
function learnMACs({ macs, unlisted }, learned, observations) {
  const settled = new Set(),
    memberOf = new Map(Object.entries(learned).map(([address, mac]) => [mac, unlisted[address]]));
  for (
    const { mac, address, isARP } of observations.sort((a, b) =>
      b.isARP - a.isARP || b.isSource - a.isSource || b.rate - a.rate
    )
  ) {
    const as = unlisted[address];
    if (!as || settled.has(address) || (macs[mac] && macs[mac] !== as)) continue;
    if (memberOf.has(mac) && memberOf.get(mac) !== as) {
      if (!isARP || Object.keys(learned).some((other) => learned[other] === mac && settled.has(other))) continue;
      for (const other of Object.keys(learned)) if (learned[other] === mac) delete learned[other];
    }
    learned[address] = mac;
    memberOf.set(mac, as);
    settled.add(address);
  }
}
