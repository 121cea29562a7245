// Networks from which nothing may come over an exchange (RFC 6890 and the registries of IANA), by what they are.
// Link-local addresses are none here: routers find their neighbours with them.

const bogons = {
  'this network': ['0.0.0.0/8'],
  'private': ['10.0.0.0/8', '172.16.0.0/12', '192.168.0.0/16', 'fc00::/7'],
  'shared by a provider': ['100.64.0.0/10'],
  'loopback': ['127.0.0.0/8', '::1'],
  'documentation': ['192.0.2.0/24', '198.51.100.0/24', '203.0.113.0/24', '2001:db8::/32', '3fff::/20'],
  'benchmarks': ['198.18.0.0/15', '2001:2::/48'],
  'multicast': ['224.0.0.0/4', 'ff00::/8'],
  'reserved': ['240.0.0.0/4'],
};
