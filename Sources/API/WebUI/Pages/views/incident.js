// @ts-check
// One incident: its cause and symptoms, the affected traffic, and who was notified. Notifications link here.

import { count, dateTime, nothing, scaled } from '../format.js';
import { showCurl } from '../frame.js';
import { segment } from '../server.js';
import { isIP, withAddressText } from '../data/addresses.js';
import { get, unlessMissing } from '../data/api.js';
import { loadAttackLocations } from '../data/attack-locations.js';
import { currentProblems, keyOf } from '../data/fabric.js';
import { explorerState } from '../data/explorer-state.js';
import { allOf } from '../data/flow-language.js';
import { flowsThrough, topFlows } from '../data/flows.js';
import { filterParameters } from '../data/form-text.js';
import { hostText } from '../data/hosts.js';
import { isOfJob, loadServerTime, setBandScope } from '../data/incidents.js';
import { withCurrentSummary } from '../data/ended-faults.js';
import { labelsOf } from '../data/scope.js';
import { around, range } from '../data/time-range.js';
import { incidentURL, isPort, pageURL, parameter } from '../data/urls.js';
import { copyButton } from '../components/clipboard.js';
import { exported, nameColumn, table, timeColumn, viewColumn, wide } from '../components/columns.js';
import { badge, byId, element, figure, link, notice, render, sentence, setTitle } from '../components/elements.js';
import { FlowPanel } from '../components/flow-panel.js';
import { incidentButtons } from '../components/incident-actions.js';
import { incidentState, lengthOf, lengthText, stateBadge } from '../components/incident-table.js';
import { locationLinks, valueText } from '../components/mentions.js';
import { originNote, problemURL, severityBadge } from '../components/problem-parts.js';
import { problemItems } from '../components/problem-table.js';
import { refresh } from '../components/refresh.js';

const symptomsMax = { page: 500, ticket: 20 };

/** @typedef {import('../data/incidents.js').Symptom} Symptom */
/** @typedef {import('../data/flows.js').FlowQuery} FlowQuery */
/** @typedef {{destination: string, status: string, severity?: string, time?: number}} Delivery */
/**
 * @typedef {import('../data/incidents.js').Incident & {notifications?: Delivery[], pending?: string[], labels?:
 *   Record<string, string>, topFlows?: StoredFlow[], traffic?: {agents: string, filter?:
 *   string, lagFilter?: string}, name?: string}} Details
 */

const id = parameter('id'),
  path = `incidents/${segment(id)}/json`,
  keys = ['source', 'destination', 'service'],
  // An attack has so many sources that none of them is among the largest flows.
  attackKeys = ['destination', 'transport', 'sourceport'],
  ticketFlowsMax = 5;
/** These stop the traffic, or its samples. */
const interruptions = ['link_down', 'switch_silent', 'subagent_silent', 'sampling_stopped', 'black_hole'];
/** These start with the poll that first shows them, by which a burst is over. */
const polledKinds = ['errors', 'discards', 'saturation', 'pfc_pause', 'threshold'];
/** The usual polling interval, and the length below which an incident may be such a burst. Unit: milliseconds. */
const pollLength = 30_000, burstLengthMax = 3 * pollLength;
/** @type {Details} */
let incident;
/** The largest affected flows, as text. @type {string[]} */
let affected = [];

/** @typedef {{key: string, bitsPerSecond: number, packetsPerSecond?: number}} StoredFlow */
const roleOf = (/** @type {Symptom} */ symptom) => symptom.secondary ? 'effect' : 'cause';
/** @returns {Delivery[]} */
const deliveries = () => [
  ...incident.notifications ?? [],
  ...(incident.pending ?? []).map((destination) => ({ destination, status: 'not delivered yet' })),
];
/** Flows have a packet rate where they are ranked by it. */
const rateOf = (/** @type {StoredFlow} */ { bitsPerSecond, packetsPerSecond }) =>
  packetsPerSecond === undefined ? scaled(bitsPerSecond, 'bit/s') : scaled(packetsPerSecond, 'pps');
/** They outlive the history. */
const storedFlows = () => (incident.topFlows ?? []).map((flow) => `${flow.key}, ${rateOf(flow)}`);

/** Times are in UTC, because a ticket is read in other time zones. */
function ticketText() {
  const utc = (/** @type {number} */ time) => `${new Date(time).toISOString().slice(0, 19)}Z`;
  /** @param {string} title @param {string[]} lines */
  const list = (title, lines) => lines.length > 0 ? ['', `${title}:`, ...lines.map((line) => `- ${line}`)] : [];
  const { severity, summary, state, reason, start, end, acknowledgement } = incident;
  return [
    `[${severity}] ${summary}`,
    `State: ${state}${reason ? ` (${reason})` : ''}${
      acknowledgement ? `, acknowledged by ${acknowledgement.user}` : ''
    }`,
    `Start: ${utc(start)}`,
    ...end ? [`End: ${utc(end)} (${lengthText(end - start)})`] : [],
    ...list(
      incident.count > symptomsMax.ticket
        ? `Symptoms (partial list of ${count(incident.count)})`
        : 'Cause and symptoms',
      incident.symptoms.slice(0, symptomsMax.ticket).map((symptom) =>
        `${symptom.summary} (${roleOf(symptom)}, ${symptom.state})`
      ),
    ),
    ...list('Affected traffic', affected.length > 0 ? affected : storedFlows()),
    ...list(
      'Notifications',
      deliveries().map(({ destination, status, time }) => `${destination}: ${status}${time ? ` at ${utc(time)}` : ''}`),
    ),
    '',
    incidentURL(id),
  ].map((line) => withAddressText(line).replace(/[\p{Cc}\p{Cf}]/gu, ' ')).join('\n');
}

/** @type {import('../components/columns.js').Table<Symptom>} */
const symptoms = table(byId('symptoms'), {
  label: 'Symptoms',
  key: (symptom) => `${symptom.summary} ${symptom.start}`,
  limit: 8,
  empty: () => notice('No symptoms were retained.'),
  columns: [
    { title: 'Role', text: roleOf },
    viewColumn(
      'Symptom',
      (symptom) => symptom.summary,
      (symptom) => element('a', { href: problemURL(symptom) }, sentence(symptom.summary)),
    ),
    viewColumn('State', (symptom) => symptom.state, (symptom) => stateBadge(symptom.state)),
    exported(timeColumn('Start', (symptom) => symptom.start)),
  ],
});
/** @type {import('../components/columns.js').Table<Delivery>} */
const notifications = table(byId('notifications'), {
  label: 'Notifications',
  key: (row) => JSON.stringify(row),
  limit: 8,
  columns: [
    nameColumn('Destination', (row) => row.destination),
    viewColumn('Message', (row) => row.status, (row) => badge(row.status, row.time ? '' : 'warn')),
    wide({ title: 'Severity', text: (row) => row.severity ?? '' }),
    timeColumn('Sent', (row) => row.time),
  ],
  empty: () =>
    notice(
      'No notification is recorded.',
      incident.muted ? 'This incident is muted. ' : '',
      element('a', { href: pageURL('settings') }, 'Settings'),
      ' has the destinations and mutes.',
    ),
});

/**
 * For a threshold on a flow, the flows of its definition; otherwise the traffic at the incident's location.
 * @param {Details} details @param {AbortSignal} signal @returns {Promise<FlowQuery | undefined>}
 */
async function trafficOf({ kind, count, name, labels = {}, traffic }, signal) {
  const definition = kind === 'threshold' && (await get('flow/json', {}, signal))[labels.metric];
  const grouping = kind === 'ddos_attack' ? attackKeys : keys;
  if (!definition) return traffic && { keys: grouping, agents: traffic.agents, filter: traffic.filter };
  // A fabric-wide flow has no location, and a group has several.
  const place = count === 1 && labels.agent !== '0.0.0.0' ? traffic : undefined;
  const threshold = (await get('threshold/json', {}, signal))[name ?? ''];
  const filter = filterParameters(threshold?.filter), listed = filter.agent;
  return {
    keys,
    ...labelsOf(filter),
    agents: place?.agents ?? (listed?.every(isIP) ? listed.join(';') : undefined),
    filter: allOf(explorerState(definition, labels.flowKey).filter, place?.filter),
    dropped: definition.dropped || undefined,
  };
}

const conversationText = (/** @type {string[]} */ [source, destination, service]) =>
  `${hostText(source)} -> ${hostText(destination)}, port ${valueText('service', service)}`;
const attackText = (/** @type {string[]} */ [destination, transport, port]) =>
  `${valueText('transport', transport)} from port ${port} -> ${hostText(destination)}`;

/** Silent loss has a direction label only if it is not measured, because little or nothing arrives. */
const isInterruption = () =>
  interruptions.includes(incident.kind) || incident.kind === 'silent_loss' && Boolean(incident.labels?.direction);

/** The part of the page's range in which the affected traffic was sampled; all of that time if there is none. */
function affectedInterval() {
  const { kind, start } = incident, length = lengthOf(incident), page = range.interval;
  const lead = polledKinds.includes(kind) && length < burstLengthMax ? pollLength : 0;
  const fault = isInterruption()
    ? { from: start - 2 * pollLength, to: start }
    : { from: start - lead, to: start + Math.max(length, range.step) };
  const shown = { from: Math.max(fault.from, page.from), to: Math.min(fault.to, page.to) };
  return shown.from < shown.to ? shown : fault;
}

/** @param {FlowQuery} query */
function showTraffic(query) {
  const { agents = 'ALL' } = query;
  const { agent, ifindex } = incident.location ?? {};
  const isRelated = (/** @type {{id: string}} */ other) => Boolean(agent) || other.id === incident.id;
  setBandScope({ agent, ifindex: agent && isPort(ifindex) ? ifindex : undefined }, isRelated);
  const panel = new FlowPanel({
    label: 'Affected traffic',
    chart: byId('chart'),
    table: byId('flows'),
    empty: () =>
      notice(
        'The history has no samples of this traffic at that time.',
        storedFlows().map((flow) => element('div', {}, 'At the start: ', sentence(flow))),
      ),
  });
  byId('traffic').hidden = false;
  refresh(byId('traffic'), async (signal) => {
    if (!incident.end) await loadServerTime(signal);
    const interval = affectedInterval(), timed = { ...query, ...interval };
    const result = isIP(agents) ? await flowsThrough([agents], timed, signal) : await topFlows(timed, signal);
    await panel.show(result);
    const describe = query.keys === attackKeys ? attackText : conversationText;
    affected = result.flows.slice(0, ticketFlowsMax).map(({ values, peak }) =>
      `${describe(values)}, up to ${scaled(peak, 'bit/s')}`
    );
    const filter = isIP(agents) && incident.traffic?.lagFilter;
    const ofLAG = filter && await topFlows({ keys, agents, filter, mode: 'sum', ...interval }, signal);
    render(
      byId('traffic-note'),
      isInterruption() ? 'before the incident · ' : 'during the incident · ',
      ofLAG && ofLAG.flows.length > 0 && 'of all members of the LAG · ',
      isIP(agents) && incident.count > 1 && ['only at ', locationLinks(incident.location), ' · '],
      element('a', {
        href: pageURL('flows', { ...result.query, keys: query.keys.join(','), to: undefined }),
      }, 'Explore'),
    );
  }, { interval: 5_000 });
}

/** The networks and countries of an attack. @param {string} filter selects the traffic of its target */
async function showOrigins(filter) {
  const { attackOrigins } = await import('../components/attack-origins.js');
  const show = attackOrigins(byId('origins')), isOutgoing = /^ip6?source/.test(filter);
  byId('origins').hidden = false;
  refresh(byId('origins'), (signal) => {
    // Attacks of several kinds on one target are one incident.
    const kind = incident.count === 1 ? incident.labels?.kind : undefined;
    return show({ filter, isOutgoing, kind, ...affectedInterval() }, signal);
  }, { interval: 5_000 });
}

/**
 * A job's suspects, the jobs that suspect this fault, and the origin of PFC pauses. Only current problems have them.
 * @param {Details} details
 * @param {AbortSignal} signal
 */
async function relatedView(details, signal) {
  const paused = details.symptoms.filter(({ kind }) => kind === 'pfc_pause').map(({ location }) => keyOf(location));
  if (details.end || !isOfJob(details) && !details.location?.agent) return null;
  const { problems } = await currentProblems(signal);
  const suspects = problems.find(({ kind, location }) =>
    kind === details.kind && location.node === details.location.node
  )?.suspects;
  if (suspects?.length) return notice('Suspects on the job’s paths', problemItems(suspects, problems));
  const pause = problems.find(({ origin, location }) => origin && paused.includes(keyOf(location)));
  const own = new Set(details.symptoms.map(({ kind, location }) => location && `${kind} ${keyOf(location)}`));
  const ids = problems.filter(({ kind, location }) => own.has(`${kind} ${keyOf(location)}`)).map(({ id }) => id);
  const jobs = problems.filter((job) => job.suspects?.some((id) => ids.includes(id))).map(({ id }) => id);
  return [
    pause && notice('PFC pauses', originNote(pause)),
    jobs.length > 0 && notice('Affected GPU jobs', problemItems(jobs, problems)),
  ];
}

/** Selects a range that includes the time before the incident, also for the pages that this one links to. */
function selectRange() {
  const times = incident.end
    ? around(incident.start, incident.end)
    : { from: `-${Math.ceil(1.5 * lengthOf(incident) / 60_000) + 4}m` };
  history.replaceState(null, '', pageURL('incident', { id }, times));
  dispatchEvent(new Event('rangechange'));
}

const reload = refresh(byId('incident'), async (signal) => {
  const isFirst = incident === undefined;
  const request = id && unlessMissing(get(path, { maxSymptoms: symptomsMax.page }, signal));
  const [found] = await Promise.all([request, isFirst && loadServerTime(signal)]);
  byId('incident').hidden = !found;
  render(byId('missing'));
  if (!found) {
    return render(
      byId('missing'),
      notice(
        'This incident is unknown.',
        'Old incidents are removed. See the ',
        element('a', { href: pageURL('incidents', {}, {}) }, 'list of incidents'),
        '.',
      ),
    );
  }
  await loadAttackLocations([found]);
  const traffic = isFirst && await trafficOf(found, signal);
  incident = { ...withCurrentSummary(found), symptoms: found.symptoms.map(withCurrentSummary) };
  setTitle(incident.summary);
  render(byId('title'), sentence(incident.summary));
  // The title of an outage that has ended lacks its cause and its impact.
  byId('recorded-summary').hidden = !found.endedSummary;
  render(byId('recorded-summary'), 'Reported as: ', sentence(found.summary));
  render(byId('actions'), incidentButtons(incident, () => reload()));
  render(
    byId('figures'),
    figure('Severity', severityBadge(incident.severity)),
    figure('State', incidentState(incident), 'long'),
    isOfJob(incident) ? figure('Job', link(incident.location.node ?? '', problemURL(incident)), 'long') : figure(
      'Location',
      incident.location?.agent || incident.location?.node ? locationLinks(incident.location) : nothing,
      'long',
    ),
    figure('Start', dateTime(incident.start), 'long'),
    figure('End', incident.end ? dateTime(incident.end) : nothing, 'long'),
    figure('Duration', lengthText(lengthOf(incident))),
  );
  symptoms.show(incident.symptoms.toSorted((a, b) => roleOf(a).localeCompare(roleOf(b))));
  render(
    byId('symptom-note'),
    incident.count > incident.symptoms.length && `${incident.symptoms.length} of ${count(incident.count)}`,
  );
  notifications.show(deliveries());
  if (isFirst) {
    byId('ticket').append(copyButton('Copy for ticket', ticketText));
    if (!parameter('from')) selectRange();
    if (traffic) showTraffic(traffic);
    if (traffic && traffic.filter && incident.kind === 'ddos_attack') await showOrigins(traffic.filter);
  }
  // The check of a large fabric takes seconds, so the rest does not wait for it.
  render(byId('related'), await relatedView(found, signal));
}, { isTimed: false });
showCurl([['Incident', path]]);
