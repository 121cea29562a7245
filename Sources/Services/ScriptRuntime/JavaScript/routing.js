// What scripts tell routers over BGP, by the requests that the page on BGP lists for them.
((weir) => {
  'use strict';
  const { functions, call, read, change, given, path, query, parse, number, named, isAbsent, isArray } = weir;

  /** The limit for all routes of scripts: `DefinitionLimits.scriptRoutes`. */
  const routesMax = 50000;

  /** Whether a request was carried out: applications ask again later if not. */
  const isDone = (method, target, body) => {
    const answer = call(method, target, body);
    if (answer.status >= 300 && answer.status !== 404) weir.warnOnce(weir.reason(answer));
    return answer.status < 300;
  };

  /** A path to a prefix; without a length it is one address. */
  const pathOf = (router, prefix) => {
    const [address, bits = address.includes(':') ? 128 : 32] = String(prefix).split('/');
    return path('bgp', 'routepusher', named(router), named(address), bits, 'json');
  };
  const countOf = (target) => read(`${target}?count=true`, () => 0);

  /** Calls `open` and `close` as sessions with a router begin and end. */
  const watch = (router, open, close) => {
    let known = 0;
    const poll = () =>
      weir.send('GET', path('bgp', 'neighbor', router, 'json'), '', (answer) => {
        const state = answer.status === 200 && parse(answer.text).state || {};
        const session = state.session === 'established' ? state.sessions || 1 : 0;
        if (session !== known) {
          if (known && close) weir.guarded('bgp', close, router);
          if (session && open) weir.guarded('bgp', open, router);
          known = session;
        }
        weir.later(1, poll);
      });
    poll();
  };

  const topPrefixes = (kind) => (router, maxPrefixes, minValue, direction, includeCovered, minPrefix, pruneCovered) =>
    read(
      path('bgp', kind, named(router), 'json') + query({
        maxPrefixes: number(maxPrefixes),
        minValue: number(minValue),
        direction: isAbsent(direction) ? undefined : direction,
        includeCovered,
        minPrefix: number(minPrefix),
        pruneCovered,
      }),
      () => null,
    );

  /** JSON omits a condition that is `undefined`, which would widen the rule. As `null` it is refused. */
  const withAllConditions = (rule) => {
    if (!rule || !rule.match || typeof rule.match !== 'object') return rule;
    const match = { ...rule.match };
    for (const name of Object.keys(match)) if (match[name] === undefined) match[name] = null;
    return { ...rule, match };
  };

  Object.assign(functions, {
    bgpAddNeighbor: (router, as, id, options, open, close) => {
      const wanted = options || {},
        families = ['ipv4', ...['ipv6', 'flowspec', 'flowspec6'].filter((family) => wanted[family])];
      change(
        'PUT',
        path('bgp', 'neighbor', router, 'json') + '?keep=true',
        given({
          address: String(router),
          localAs: number(as),
          id: isAbsent(id) ? undefined : String(id),
          families,
          multipath: wanted.multipath,
          maxRoutes: routesMax,
        }),
      );
      if (open || close) watch(String(router), open, close);
    },
    bgpAddSource: (agent, router, seconds, value) => {
      const { router: neighbor, router6: neighbor6 } = typeof router === 'object' && router && !isArray(router)
        ? router
        : { router };
      change(
        'PUT',
        path('bgp', 'source', agent, 'json'),
        given({
          agents: [String(agent)],
          neighbor: String(neighbor),
          neighbor6,
          t: number(seconds),
          value: isAbsent(value) ? undefined : value,
        }),
      );
    },
    bgpRemoveSource: (agent) => change('DELETE', path('bgp', 'source', named(agent), 'json')),
    bgpSetNextHops: (addresses) => change('PUT', '/bgp/nexthops/json', addresses),
    // Of an element of `topPrefixes` only what belongs to the route.
    bgpAddRoute: (router, { prefix, nexthop, nexthoplinklocal, aspath, origin, localpref, med, communities }) => {
      const route = given({
        nexthop,
        nexthoplinklocal,
        aspath,
        origin,
        localpref: number(localpref),
        med: number(med),
        communities,
      });
      return weir.addRoute(named(router), String(prefix), route, () => isDone('PUT', pathOf(router, prefix), route));
    },
    bgpRemoveRoute: (router, prefix) => isDone('DELETE', pathOf(router, prefix)),
    bgpRouteCount: (router) => countOf(path('bgp', 'routepusher', named(router), 'json')),
    bgpAddFlow: (router, rule) =>
      isDone('PUT', path('bgp', 'flowspec', named(router), 'json'), withAllConditions(rule)),
    bgpRemoveFlow: (router, rule) => isDone('DELETE', path('bgp', 'flowspec', named(router), 'json'), rule),
    bgpFlowCount: (router) => countOf(path('bgp', 'flowspec', named(router), 'json')),
    bgpTopPrefixes: topPrefixes('topprefixes'),
    bgpTopPrefixes6: topPrefixes('topprefixes6'),
  });
})(weir);
