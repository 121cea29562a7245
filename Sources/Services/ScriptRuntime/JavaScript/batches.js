// Sends the routes of a script in batches when it adds many in a row, since a request for each would take most of the
// time. `bgpAddRoute` must still say whether a route is accepted, so only routes that the server has no reason to
// refuse wait for a batch: well-formed ones, with a next hop that it has just accepted, far from the limits, and for a
// prefix that no other definition can have.
((weir) => {
  'use strict';
  const { call, path, parse, stringify } = weir;

  /** Routes that are added one by one before batching begins; routes per batch; room that is left for other clients. */
  const burstMin = 32, batchMax = 1000, reserve = 500;

  const octet = '(?:25[0-5]|2[0-4]\\d|1\\d\\d|[1-9]?\\d)', hextets = '[0-9a-f]{1,4}(?::[0-9a-f]{1,4})*';
  const ipv4 = new RegExp(`^(${octet})(?:\\.${octet}){3}(?:/([89]|[12]\\d|3[0-2]))?$`);
  const ipv6 = new RegExp(
    `^(?=([23][0-9a-f]{3}):)(${hextets})(::(?:${hextets})?)?(?:/(1[6-9]|[2-9]\\d|1[01]\\d|12[0-8]))?$`,
    'i',
  );

  /** Whether the bits beyond the length are 0, for an address in fields of this width. */
  const isNetwork = (fields, width, length) =>
    fields.every((field, index) => field % 2 ** Math.min(width, Math.max(0, (index + 1) * width - length)) === 0);

  /**
   * The region of a prefix in the form of `reserved` in the server's response; undefined unless it is certainly valid.
   */
  const regionOf = (prefix) => {
    const [, first, length = 32] = ipv4.exec(prefix) || [];
    if (first) {
      return isNetwork(prefix.split('/')[0].split('.').map(Number), 8, length) ? `4 ${first} ${length}` : undefined;
    }
    const [, hextet, head, tail, length6 = 128] = ipv6.exec(prefix) || [];
    if (!hextet) return undefined;
    const [before, after] = [head, tail || ''].map((text) =>
      text.split(':').filter(Boolean).map((field) => parseInt(field, 16))
    );
    const omitted = 8 - before.length - after.length;
    const isValid = (tail ? omitted > 0 : omitted === 0) &&
      isNetwork([...before, ...Array(omitted).fill(0), ...after], 16, length6);
    return isValid ? `6 ${before[0]} ${length6}` : undefined;
  };

  const isNumber = (value) => value === undefined || Number.isInteger(value) && value >= 0 && value < 2 ** 32;
  const isText = (value, pattern) => value === undefined || typeof value === 'string' && pattern.test(value);
  const isWellFormed = ({ aspath, communities, localpref, med }) =>
    isNumber(localpref) && isNumber(med) && isText(aspath, /^(?:[1-9]\d{0,8}(?:-[1-9]\d{0,8}){0,31})?$/) &&
    isText(communities, /^\d{1,5}:\d{1,5}(?:-\d{1,5}:\d{1,5}){0,31}$/) &&
    (communities === undefined || communities.split(/[-:]/).every((part) => part < 65536));
  /** The members that only the server can check. */
  const nextHopOf = (prefix, { nexthop, nexthoplinklocal, origin }) =>
    stringify([prefix.includes(':'), nexthop, nexthoplinklocal, origin]);

  /** By router. A burst ends with the handler, and with any other request. */
  let bursts = new Map();

  /** Runs a request that belongs to the bursts. */
  const inBursts = (request) => {
    const current = bursts;
    bursts = new Map();
    try {
      return request();
    } finally {
      bursts = current;
    }
  };

  const send = (router, burst) => {
    const routes = burst.queue.splice(0),
      answer = inBursts(() => call('PUT', path('bgp', 'routepusher', router, 'json'), routes));
    const { room, reserved } = answer.status === 200 ? parse(answer.text) : { room: 0, reserved: [] };
    Object.assign(burst, { room: room - reserve, reserved: new Set(reserved) });
    if (answer.status !== 200 && routes.length) {
      weir.log('warning', `${routes.length} routes were lost: ${weir.reason(answer)}`);
    }
  };

  weir.flush = () => {
    if (!bursts.size) return;
    for (const [router, burst] of bursts) if (burst.queue.length) send(router, burst);
    bursts.clear();
  };

  /** Queues a route, or else adds it with `addNow`. Returns whether it is accepted. */
  weir.addRoute = (router, prefix, route, addNow) => {
    if (!bursts.has(router)) {
      bursts.set(router, { count: 0, nextHops: new Set(), room: 0, reserved: new Set(), queue: [] });
    }
    const burst = bursts.get(router), nextHop = nextHopOf(prefix, route), region = burst.room > 0 && regionOf(prefix);
    if (region && !burst.reserved.has(region) && burst.nextHops.has(nextHop) && isWellFormed(route)) {
      burst.room -= 1;
      if (burst.queue.push({ ...route, prefix }) === batchMax || !burst.room) send(router, burst);
      return true;
    }
    // The later of two routes for a prefix must win.
    if (burst.queue.length) send(router, burst);
    if (!inBursts(addNow)) return false;
    burst.room -= 1;
    burst.nextHops.add(nextHop);
    if (++burst.count === burstMin) send(router, burst);
    return true;
  };
})(weir);
