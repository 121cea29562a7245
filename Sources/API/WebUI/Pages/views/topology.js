// @ts-check
// The fabric with the state of its links and switches.

import { count, counted, percent } from '../format.js';
import { showCurl } from '../frame.js';
import { get } from '../data/api.js';
import { conditionOf, currentProblems, linkPage, linksMax, utilizationOf } from '../data/fabric.js';
import { linksInRange } from '../data/fabric-in-range.js';
import { hasScope } from '../data/scope.js';
import { range } from '../data/time-range.js';
import { parameter, portURL } from '../data/urls.js';
import { exported, locationColumn, table, utilizationColumn, viewColumn } from '../components/columns.js';
import { badge, byId, element, notice, render } from '../components/elements.js';
import { FabricDrawing } from '../components/fabric-drawing.js';
import { fabricMap } from '../components/fabric-map.js';
import { legendEntry, shadeLegend, shadeOf } from '../components/heat-map.js';
import { statusBadge } from '../components/mentions.js';
import { pager } from '../components/pager.js';
import { refresh } from '../components/refresh.js';
import { textFilter } from '../components/text-filter.js';
import { topologyEditor } from '../components/topology-editor.js';

/** @typedef {import('../data/fabric.js').Link} Link */
/** @typedef {import('../data/fabric.js').Problem} Problem */
/** @typedef {Link & {problem?: Problem, look: import('../components/fabric-drawing.js').Look}} Row */

const pageSize = 50;
/** Of a page of links, so that their switches fit side by side. */
const faultsDrawnMax = 8;
/** What a link adds to the responses, and what they may total. */
const bytes = { monitored: 450, configured: 200, max: 800_000 };

/** @param {{topology: string, links: number, linksMonitored: number}} coverage */
const isTooLarge = ({ topology, links, linksMonitored }) =>
  linksMonitored * bytes.monitored + (topology === 'configured' ? links * bytes.configured : 0) > bytes.max;

/**
 * Adds the configured links and ends that no agent monitors.
 * @param {Link[]} monitored @param {Record<string, Record<string, string>>} configured @returns {Link[]}
 */
function withUnmonitored(monitored, configured) {
  const byName = new Map(monitored.map((link) => [link.name, link]));
  for (const [name, { node1, port1, node2, port2 }] of Object.entries(configured)) {
    const [known, other] = byName.get(name)?.ends ?? [],
      ends = [{ node: node1, port: port1 }, { node: node2, port: port2 }];
    if (!other) {
      byName.set(name, { name, ends: !known ? ends : known.node === node1 ? [known, ends[1]] : [ends[0], known] });
    }
  }
  return [...byName.values()].map(({ name, ends: [near, far = { node: 'unmonitored' }] }) => ({
    name,
    ends: [near, far],
  }));
}

/** @param {Link} link @param {Problem | undefined} problem */
function lookOf(link, problem) {
  const status = conditionOf(link), utilization = utilizationOf(link);
  if (status === 'down') return { classes: 'down', text: 'down', rank: 5 };
  if (problem) {
    return {
      classes: problem.severity === 'critical' ? 'critical' : 'warning',
      text: problem.summary.slice(0, 300),
      rank: problem.severity === 'critical' ? 4 : 3,
    };
  }
  if (status === 'degraded') return { classes: 'warning', text: 'a member is not up', rank: 3 };
  if (utilization === null) {
    return { classes: 'unknown', text: status === 'disabled' ? 'disabled' : 'no data', rank: 1 };
  }
  // A busy link matters more than one without data, and an idle one less.
  return {
    classes: shadeOf(utilization),
    text: percent(utilization),
    rank: (utilization >= 80 ? 2 : 0) + Math.min(utilization, 999) / 1000,
  };
}

const isFaulty = (/** @type {Row} */ row) => ['down', 'critical', 'warning'].includes(row.look.classes);
const isFiltered = () => hasScope || parameter('find') !== '';
const urlOf = (/** @type {Row} */ row) =>
  row.ends.flatMap(({ agent, ifindex }) => agent ? portURL(agent, ifindex) : [])[0];
const stateText = (/** @type {Row} */ row) =>
  conditionOf(row) === 'up' && row.problem ? row.problem.kind.replace('_', ' ') : conditionOf(row);
/** @type {import('../components/columns.js').Table<Row>} */
const linkTable = table(byId('links'), {
  label: 'Links',
  key: (row) => row.name,
  limit: pageSize,
  columns: [
    exported({ title: 'Link', text: (row) => row.name }),
    locationColumn('End A', (row) => row.ends[0]),
    locationColumn('End B', (row) => row.ends[1]),
    viewColumn(
      'State',
      stateText,
      (row) =>
        element(
          'a',
          { href: urlOf(row), title: 'Open this link' },
          conditionOf(row) === 'up' && row.problem
            ? badge(stateText(row), row.problem.severity === 'critical' ? 'bad' : 'warn')
            : statusBadge(conditionOf(row)),
        ),
    ),
    utilizationColumn('Utilization', utilizationOf),
  ],
  empty: () =>
    isFiltered() ? notice('No link matches the filter or the scope.') : notice(
      'No links are known yet.',
      'Weir discovers links from sampled LLDP, LACP and routed packets, which takes a few minutes. ',
      'You can also import a topology file.',
    ),
});
const drawing = new FabricDrawing(byId('fabric'));
render(
  byId('legend'),
  shadeLegend(),
  legendEntry('warning', 'warning'),
  legendEntry('critical', 'critical; dashed if down'),
  legendEntry('unknown', 'no data'),
);

const pages = pager(byId('links'), () => reload());
const reloadMap = fabricMap();
textFilter(byId('find'), () => {
  pages.restart();
  reloadMap();
});

/** All links that match, or one page of them if there are many. @param {boolean} isLarge @param {AbortSignal} signal */
async function selectedLinks(isLarge, signal) {
  const search = parameter('find');
  if (!isLarge) return linkPage({ search, limit: undefined }, signal);
  const page = await linkPage({ search, ranked: true, offset: pages.offset, limit: pageSize }, signal);
  return range.isLive && page.total <= linksMax ? linkPage({ search }, signal) : page;
}

const reload = refresh(byId('topology'), async (signal) => {
  const report = await currentProblems(signal), isLarge = isTooLarge(report.coverage);
  const [{ links, total }, configured] = await Promise.all([
    selectedLinks(isLarge, signal),
    isLarge ? null : get('topology/json', {}, signal),
  ]);
  const isPaged = links.length < total, shown = isPaged || isFiltered() ? {} : configured ?? {};
  const all = withUnmonitored(await linksInRange(links, isLarge, signal), shown.links ?? {});
  pages.show(isPaged ? pageSize : total, total);

  // Reversed, so that the most severe problem of a link or switch is the one that remains.
  const problems = range.isLive ? report.problems.filter((problem) => problem.severity !== 'info').reverse() : [];
  const atLink = new Map(problems.map((problem) => [problem.link, problem])),
    atNode = new Map(problems.map((problem) => [problem.location.node, problem]));
  const rows = new Map(
    all.map(
      (link) => [link.name, { ...link, problem: atLink.get(link.name), look: lookOf(link, atLink.get(link.name)) }],
    ),
  );
  const agents = new Map(
    Object.keys(shown.nodes ?? {}).map((node) => [node, /** @type {string | undefined} */ (undefined)]),
  );
  // A page has links from all over the fabric, whose drawing would join switches that have nothing in common.
  const drawn = isPaged ? [...rows.values()].filter(isFaulty).slice(0, faultsDrawnMax) : all;
  for (const { node = '', agent } of drawn.flatMap((link) => link.ends)) agents.set(node, agent ?? agents.get(node));
  drawing.show(agents, drawn, (link) => /** @type {Row} */ (rows.get(link.name)).look, (node) => {
    const problem = atNode.get(node);
    return problem
      ? { classes: problem.severity === 'critical' ? 'bad' : 'warn', text: problem.summary.slice(0, 300), rank: 0 }
      : null;
  });
  linkTable.show([...rows.values()].sort((a, b) => b.look.rank - a.look.rank));
  const counts = Map.groupBy(all, conditionOf), source = report.coverage.topology;
  render(
    byId('summary'),
    isPaged && [
      `${counted(total, `${source} link`)} are too many to draw`,
      drawn.length > 0 && ', so only the worst of this page are shown',
      `. To see all, ${range.isLive ? '' : 'go live, and '}open a pod in the map or use the filter`,
    ],
    isPaged && !range.isLive && '. Pages are in the order of the current state',
    !isPaged && all.length > 0 && [
      `${counted(agents.size, 'node')}, ${counted(all.length, `${source} link`)}: `,
      ['up', 'degraded', 'down', 'disabled', 'unknown'].flatMap((status) =>
        counts.has(status) ? `${count(counts.get(status)?.length)} ${status}` : []
      ).join(', '),
      !range.isLive && '. The links at the end of the range, with their state and mean load in it',
    ],
    isLarge && report.coverage.links > report.coverage.linksMonitored && ' (links without a monitored end are omitted)',
  );
  showEditor(configured, source, report.problems.some((problem) => problem.kind === 'miscabling'));
});
const showEditor = topologyEditor(reload);

showCurl([['Links', 'fabric/links/json?brief=true'], ['Configured topology', 'topology/json'], [
  'Adopt the discovered topology',
  'topology/discovered/json',
  { method: 'POST' },
]]);
