// Functions on the topology. Applications ask them for every flow and every second, so answers are kept for a second.
((weir) => {
  'use strict';
  const { functions, read, readCached, isAccepted, path, query, list, number, isAbsent, named } = weir;
  const { keys } = Object;

  /** A topology without nodes and links counts as none. */
  const topology = () => {
    const known = readCached('/topology/json', () => null);
    return known && (keys(known.links || {}).length || keys(known.nodes || {}).length) ? known : null;
  };
  const member = (object, name) => object && Object.prototype.hasOwnProperty.call(object, name) ? object[name] : null;
  const nodes = () => readCached('/topology/nodes/json', () => ({}));
  const links = () => readCached('/topology/links/json', () => ({}));

  /** Ports by agent and ifIndex, looked up once for each answer. */
  let ports = { of: null, byPlace: new Map() };
  const port = (agent, dataSource) => {
    const all = readCached('/topology/ports/ALL/json', () => []);
    if (ports.of !== all) {
      ports = { of: all, byPlace: new Map(all.map((port) => [`${port.agent} ${port.ifindex}`, port])) };
    }
    return ports.byPlace.get(`${agent} ${dataSource}`) || null;
  };

  /** Lists of links, the shortest first; null when a node is not there. */
  const paths = (from, to, maxPaths, maxLength) =>
    read(
      path('topology', 'paths', named(from), named(to), 'json') +
        query({ maxPaths: number(maxPaths), maxLength: number(maxLength) }),
      () => null,
    );

  const located = (address) =>
    isAbsent(address) ? [] : read('/topology/locate/json' + query({ address: String(address) }), () => []);

  Object.assign(functions, {
    setTopology: (value) => isAccepted('PUT', '/topology/json', value),
    // A copy of its own: applications change what they get.
    getTopology: () => read('/topology/json', () => null),
    topologyVersion: () => {
      const known = topology();
      return known ? known.version : null;
    },
    topologyNodeNames: () => keys(nodes()),
    topologyLinkNames: () => keys((topology() || {}).links || {}),
    topologyNode: (name) => member((topology() || {}).nodes, name),
    topologyLink: (name) => {
      const link = member((topology() || {}).links, name);
      return link && Object.assign({}, link);
    },
    topologyNodeLinks: (name) => {
      const node = member(nodes(), name);
      return node ? node.links.slice() : null;
    },
    topologyAgentForNode: (name) => {
      const node = member(nodes(), name);
      return node && node.agent || null;
    },
    topologyNodesForAgent: (agent, dataSource) => {
      if (!isAbsent(dataSource)) {
        const found = port(agent, dataSource);
        return found ? [found.node] : [];
      }
      const all = nodes();
      return keys(all).filter((name) => all[name].agent === String(agent));
    },
    topologyInterfaceToPort: (agent, dataSource) => {
      const found = port(agent, dataSource);
      return found && { node: found.node, port: found.port };
    },
    topologyInterfaceToLink: (agent, dataSource) => {
      const found = port(agent, dataSource);
      return found && found.link
        ? {
          linkname: found.link,
          localnode: found.node,
          localport: found.port,
          remotenode: found.remotenode,
          remoteport: found.remoteport,
        }
        : null;
    },
    topologyLinkToInterfaces: (name) => {
      const link = member(links(), name);
      if (!link) return null;
      return [1, 2].filter((end) => link[`agent${end}`]).map((end) => ({
        agent: link[`agent${end}`],
        ifindex: link[`ifindex${end}`],
      }));
    },
    topologyLinkMetric: (link, names, node) =>
      read(path('topology', 'link', named(link), list(names), 'json') + query({ node }), () => null),
    topologyDiameter: () => readCached('/topology/diameter/json', () => 0),
    topologyShortestPath: (from, to) => (paths(from, to) || [])[0] || null,
    topologyShortestPaths: (from, to, count, length) => paths(from, to, count, length),
    topologyMinimumSpanningTree: () => read('/topology/tree/json', () => []),
    topologyLocateHostMac: located,
    topologyLocateHostIP: located,
    topologyLocateHostIP6: located,
    topologyLocatedHostMacs: (agent, ifindex) => {
      const hosts = read(
        path('topology', 'hosts', isAbsent(agent) ? 'ALL' : agent, 'json') + query({ ifindex, maxHosts: 1000000 }),
        () => [],
      );
      return [...new Set(hosts.map((host) => host.mac))];
    },
  });
})(weir);
