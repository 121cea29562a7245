// @ts-check
// The names of IP protocols and of well-known ports.

/** @type {Record<string, string>} */
export const protocols = {
  1: 'icmp',
  2: 'igmp',
  6: 'tcp',
  17: 'udp',
  47: 'gre',
  50: 'esp',
  58: 'icmpv6',
  89: 'ospf',
  112: 'vrrp',
  132: 'sctp',
};
/** @type {Record<string, string>} */
export const services = {
  22: 'ssh',
  25: 'smtp',
  53: 'dns',
  80: 'http',
  123: 'ntp',
  161: 'snmp',
  179: 'bgp',
  389: 'ldap',
  443: 'https',
  445: 'smb',
  514: 'syslog',
  2049: 'nfs',
  2379: 'etcd',
  3260: 'iscsi',
  3306: 'mysql',
  4420: 'nvme',
  4789: 'vxlan',
  4791: 'roce',
  4793: 'uet',
  5201: 'iperf',
  5432: 'postgres',
  6081: 'geneve',
  6343: 'sflow',
  6379: 'redis',
  6443: 'kubernetes',
  9092: 'kafka',
  11211: 'memcached',
};

/** The number of a port that is given by number or by name. @param {string} text */
export const portNumber = (text) =>
  /^\d{1,5}$/.test(text) ? text : Object.keys(services).find((port) => services[port] === text.toLowerCase());
