// The functions that scripts find in their global scope. Most are a route of the REST API: its answer is theirs. They
// take what applications pass: numbers as texts, one value as a list, lists as texts with commas.
((weir) => {
  'use strict';
  const { call, path, query, parse, isArray, reason, native } = weir;
  const { keys, values, entries } = Object;

  // MARK: Arguments

  const isAbsent = (value) => value === undefined || value === null || value === '';
  /** A name in a path, which cannot be empty: nothing is called `-`. */
  const named = (value) => isAbsent(value) || String(value) === '' ? '-' : String(value);
  const number = (value) => {
    const result = isAbsent(value) ? NaN : Number(value);
    return Number.isFinite(result) ? result : undefined;
  };
  const list = (value) => isAbsent(value) ? [] : isArray(value) ? value.map(String) : String(value).split(',');

  // MARK: Questions

  /** The answer to a question. What does not exist, or is not understood, has the value that `otherwise` makes. */
  const read = (target, otherwise) => {
    const answer = call('GET', target);
    if (answer.status === 200) return parse(answer.text);
    if (answer.status !== 404 && answer.status !== 400) throw new Error(reason(answer));
    if (answer.status === 400) weir.warnOnce(reason(answer));
    return otherwise();
  };
  const nothing = () => null, none = () => [];

  /** Answers that are asked for many times a second and change seldom. */
  const cache = new Map();
  const readCached = (target, otherwise) => {
    const known = cache.get(target), now = weir.now();
    if (known && now >= known.time && now - known.time < 1000) return known.value;
    const value = read(target, otherwise);
    cache.set(target, { time: now, value });
    return value;
  };

  /** Changes something; throws why it is not possible. */
  const change = (method, target, body) => {
    cache.clear();
    const answer = call(method, target, body);
    if (answer.status >= 300) throw new Error(reason(answer));
  };
  const isAccepted = (method, target, body) => {
    cache.clear();
    const answer = call(method, target, body);
    if (answer.status < 300) return true;
    weir.log('warning', reason(answer));
    return false;
  };

  /** An object without the members that are not set: the API takes no null. */
  const given = (object) => {
    const result = {};
    for (const [name, value] of entries(object || {})) if (value !== undefined && value !== null) result[name] = value;
    return result;
  };

  // MARK: Thresholds that were triggered before the script started

  /** Thresholds whose state this script knows; `ALL` is no threshold's name. */
  const replayed = new Set(), ALL = '*';

  /** An event for a triggered state whose own event is no longer in the log. */
  const eventFor = ({ thresholdID, agent, dataSource, metric, flowKey }, eventID) => {
    const threshold = (read(path('threshold', thresholdID, 'json'), nothing) || {}).value;
    const event = { eventID, timestamp: weir.now(), thresholdID, metric, threshold, agent, dataSource };
    if (flowKey !== undefined) {
      return { ...event, value: functions.flowValue(agent, `${dataSource}.${metric}`, flowKey), flowKey };
    }
    const [{ metricValue = 0, topKeys: [top] = [] }] = functions.metric(agent, `${dataSource}.${metric}`);
    return { ...event, value: metricValue, ...top && { flowKey: top.key } };
  };

  /**
   * A triggered threshold generates no further event, so a script that restarts during an attack would never learn of
   * it. Its handler gets the event of each triggered state once, unless that is newer than `lastID` and arrives anyway.
   */
  const replayTriggered = (handler, names, lastID) => {
    const wanted = (names === undefined || names === null ? [ALL] : [].concat(names).map(String)).filter((name) =>
      !replayed.has(name)
    );
    if (!weir.hasHandler('events', handler) || replayed.has(ALL) || !wanted.length) return;
    const answers = ['/triggered/ALL/json', '/events/json?maxEvents=10000'].map((target) => call('GET', target));
    if (answers.some((answer) => answer.status !== 200)) {
      weir.later(1, () => replayTriggered(handler, names, lastID));
      return;
    }
    const [triggered, events] = answers.map((answer) => parse(answer.text));
    const keyOf = (one, flowKey) => JSON.stringify([one.thresholdID, one.agent, one.dataSource, flowKey]);
    const newest = new Map();
    for (const event of events.reverse()) {
      newest.set(keyOf(event, undefined), event).set(keyOf(event, event.flowKey), event);
    }
    const states = triggered.filter(({ thresholdID }) =>
      !replayed.has(thresholdID) && (wanted.includes(ALL) || wanted.includes(thresholdID))
    );
    for (const name of wanted) replayed.add(name);
    for (const state of states) {
      const event = newest.get(keyOf(state, state.flowKey));
      if (event && event.eventID > lastID) continue;
      weir.guarded('events', () => handler(event || eventFor(state, lastID)));
      native('count', 'events', '1', '0');
    }
  };

  const functions = {
    // MARK: The server

    version: () => call('GET', '/version').text.trim(),
    analyzer: () => read('/analyzer/json', nothing),
    getSystemProperty: (name) => {
      const answer = call('GET', path('property', name));
      return answer.status === 200 ? answer.text : null;
    },
    getSystemPropertyNames: () => read('/property', none),

    // MARK: Metrics

    agents: (addresses) =>
      read('/agents/json' + query({ agent: addresses === undefined ? [] : list(addresses) }), () => ({})),
    metrics: (agent) =>
      isAbsent(agent) ? read('/metrics/json', () => ({})) : read(path('metric', agent, 'json'), () => ({})),
    metric: (agents, names, filter) => {
      const wanted = list(names);
      if (!wanted.length) return [];
      const unknown = () => wanted.map((metricName) => ({ metricName }));
      return isAbsent(agents)
        ? unknown()
        : read(path('metric', named(agents), wanted, 'json') + query(filter), unknown);
    },
    table: (agents, names, filter) =>
      read(path('table', named(agents), named(list(names)), 'json') + query(filter), none),
    dump: (agents, names, filter) =>
      read(
        path('dump', named(agents), isAbsent(names) ? 'ALL' : isArray(names) ? names.join(';') : names, 'json') +
          query(filter),
        none,
      ),
    datasourceInfo: (agent, dataSource) => read(path('datasource', named(agent), named(dataSource), 'json'), nothing),
    ifName: (agent, dataSource) => {
      const [name] = functions.metric(agent, `${dataSource}.ifname`);
      return name.metricValue === undefined ? null : name.metricValue;
    },

    // MARK: Flows

    flowKeys: () => read('/flowkeys/json', () => ({})),
    setFlow: (name, definition) => change('PUT', path('flow', name, 'json'), given(definition)),
    clearFlow: (name) => change('DELETE', path('flow', named(name), 'json')),
    getFlow: (name) => read(path('flow', named(name), 'json'), nothing),
    getFlows: () => read('/flow/json', () => ({})),
    activeFlows: (agents, name, maxFlows, minValue, aggMode, filter) =>
      read(
        path('activeflows', named(agents), named(name), 'json') + query({
          maxFlows: number(maxFlows),
          minValue: number(minValue),
          aggMode: isAbsent(aggMode) ? undefined : aggMode,
          filter: isAbsent(filter) ? undefined : filter,
        }),
        none,
      ),
    flowValue: (agent, flow, key) =>
      read(path('flowvalue', named(agent), named(flow), 'json') + query({ key: String(key) }), () => 0),
    flowLocations: (agents, name, key) =>
      read(path('flowlocations', named(agents), named(name), 'json') + query({ key: String(key) }), none),
    setFlowHandler: (handler, names) =>
      weir.follow('flows', { path: '/flows/json', id: 'flowID', max: 'maxFlows', named: 'name' }, handler, names),
    clearFlowHandler: () => weir.setHandler('flows'),

    // MARK: Thresholds

    setThreshold: (name, definition) => change('PUT', path('threshold', name, 'json'), given(definition)),
    clearThreshold: (name) => change('DELETE', path('threshold', named(name), 'json')),
    setEventHandler: (handler, names) => {
      const lastID = weir.follow(
        'events',
        { path: '/events/json', id: 'eventID', max: 'maxEvents', named: 'thresholdID' },
        handler,
        names,
      );
      // When the script has loaded, and has set its thresholds.
      if (handler) weir.later(0, () => replayTriggered(handler, names, lastID));
    },
    /**
     * Whether a value is above the threshold, or was within its time-out. `metric` is `dataSource.metric`, as an event
     * has them.
     */
    thresholdTriggered: (name, agent, metric, flowKey) =>
      read(
        path('triggered', named(agent), 'json') + query({ thresholdID: named(name), metric: metric || null, flowKey }),
        none,
      ).length > 0,
    clearEventHandler: () => weir.setHandler('events'),

    // MARK: Turns

    setIntervalHandler: (handler, seconds) => weir.setTimer(handler, seconds),
    clearIntervalHandler: () => weir.setTimer(),
    setHttpHandler: (handler) => weir.setHandler('http', handler),
    clearHttpHandler: () => weir.setHandler('http'),

    // MARK: Groups and maps

    setGroups: (name, groups) => isAccepted('PUT', path('group', name, 'json'), groups),
    getGroups: (name) => read(path('group', named(name), 'json'), nothing),
    setMap: (name, map) => isAccepted('PUT', path('map', name, 'json'), map),
    getMap: (name) => read(path('map', named(name), 'json'), nothing),

    // MARK: Forwarding

    setForward: (name, address, port) => change('PUT', path('forwarding', name, 'json'), given({ address, port })),
    clearForward: (name) => change('DELETE', path('forwarding', named(name), 'json')),

    // MARK: What scripts keep

    storeGet: (key) => {
      const answer = call('GET', path('store', key));
      return answer.status === 200 ? parse(answer.text) : null;
    },
    storeSet: (key, value) =>
      value === undefined || value === null ? functions.storeDelete(key) : change('PUT', path('store', key), value),
    storeDelete: (key) => change('DELETE', path('store', key)),
    storeKeys: () => read('/store', none),
    sharedGet: (key) => {
      const answer = call('GET', path('shared', key));
      return answer.status === 200 ? parse(answer.text) : null;
    },
    sharedSet: (key, value) => change('PUT', path('shared', key), value === undefined ? null : value),

    // MARK: Files and messages

    scriptdir: () => native('folder'),
    include: (file) => weir.run(String(file)),
    logFine: (text) => weir.log('debug', text),
    logInfo: (text) => weir.log('info', text),
    logWarning: (text) => weir.log('warning', text),
    logSevere: (text) => weir.log('error', text),
  };

  Object.assign(weir, { functions, read, readCached, change, isAccepted, given, list, number, named, isAbsent });
})(weir);
