// The page Cluster: what is wrong, then its nodes, then its shards. A single process says so and shows its one member.

import {at, emptyState, setText} from './dom.js';
import {ask, Poll, ServerError} from './server.js';
import {showCurl} from './frame.js';
import {count, scaled, duration, nothing, isNumber} from './format.js';
import {DataTable, named} from './table.js';
import {ShardMap} from './shard-map.js';
import {clusterVerdicts, leaderlessVerdicts} from './components/cluster-verdicts.js';
import {figure, render} from './components/elements.js';

const path = 'cluster/json';

const stateClass = {up: 'good-text', late: 'warn-text', draining: 'warn-text', gone: 'bad-text', available: 'good-text', unavailable: 'bad-text'};
const stateColumn = {title: 'State', text: row => row.state, paint(cell, row) {
  cell.className = stateClass[row.state] ?? '';
  setText(cell, row.state);
}};

const map = new ShardMap(at('map'), at('map-reading'), at('legend'));
const number = (title, of, text) => ({title, isNumber: true, value: of, text: row => text(of(row))});

/** The last heartbeat of a dead member says nothing about the present. */
const live = of => row => (row.state === 'gone' ? undefined : of(row));

const wrongTime = ({aheadMs: ahead}) => (isNumber(ahead) ? `clock is ${duration(Math.abs(ahead))} ${ahead > 0 ? 'ahead' : 'behind'}` : '');

const members = new DataTable(at('members'), {
  label: 'Members', key: row => `${row.role} ${row.name}`, sort: {column: 0, isDescending: false},
  columns: [
    named('Name', row => row.name), {title: 'Role', text: row => row.role}, stateColumn, named('Error', row => row.error ?? wrongTime(row)),
    number('Last seen', row => row.lastSeenMs, duration),
    number('Shards', row => row.primaryShards, count), number('Replicas', row => row.replicaShards, count),
    number('Agents', live(row => row.load?.agents), count),
    number('Datagrams/s', live(row => row.load?.datagramsPerSecond), value => scaled(value)),
    number('Samples/s', live(row => row.load?.samplesPerSecond), value => scaled(value)),
    number('Queued', live(row => row.load?.queued), count), number('Downsampled', row => row.load?.thinned, count),
    number('Dropped', row => row.load?.dropped, count),
    number('Lag', live(row => row.lagMs), duration),
    {title: 'Address', text: row => row.address || nothing}, {title: 'Version', text: row => row.version || nothing},
  ],
  empty: () => emptyState('No members.', 'Start a worker and an ingest node: weir worker --coordinator HOST:7343, weir ingest --coordinator HOST:7343.'),
});

const handovers = new DataTable(at('handovers'), {
  label: 'Shard transfers', key: row => `${row.from} ${row.to}`,
  columns: [
    named('From', row => row.from), named('To', row => row.to), number('Shards', row => row.shards, count),
    number('Since epoch', row => row.sinceEpoch, count),
  ],
  empty: () => emptyState('No shard transfers in progress.', 'Shards move when a worker joins, drains or fails.'),
});

const coordinators = new DataTable(at('coordinators'), {
  label: 'Coordinators', key: row => `${row.name} ${row.address}`, sort: {column: 0, isDescending: false},
  columns: [
    named('Name', row => row.name), {title: 'Role', text: row => row.role}, stateColumn, number('Last seen', row => row.lastSeenMs, duration),
    named('Address', row => row.address || nothing), named('Version', row => row.version || nothing),
  ],
  empty: () => emptyState('No coordinator is known to have registered in the store.'),
});

const store = new DataTable(at('store'), {
  label: 'Store', key: row => row.kind,
  columns: [
    {title: 'Kind', text: row => row.kind}, named('Address', row => row.address ?? nothing), stateColumn,
    number('For', row => row.sinceMs, duration),
  ],
});

const refused = new DataTable(at('refused'), {
  label: 'Refused nodes', key: row => `${row.name} ${row.address} ${row.reason}`,
  columns: [
    named('Name', row => row.name), named('Address', row => row.address), {title: 'Reason', text: row => row.reason.replace('_', ' ')},
    number('Attempts', row => row.count, count), number('First seen', row => row.firstSeenMs, duration),
    number('Last seen', row => row.lastSeenMs, duration),
  ],
});

const epochs = new DataTable(at('epochs'), {
  label: 'Epochs', key: row => `${row.role} ${row.name}`, sort: {column: 0, isDescending: false},
  columns: [
    named('Name', row => row.name), number('Epoch', row => row.epoch, count),
    number('Definitions version', row => row.definitionsVersion, count),
  ],
});

function upFigure(label, nodes) {
  const up = nodes.filter(node => node.state === 'up').length;
  return figure(label, `${up}/${nodes.length}`, nodes.some(node => node.state === 'gone') ? 'bad' : '');
}

function showFigures(cluster) {
  const workers = cluster.members.filter(member => member.primaryShards > 0 || member.role === 'worker');
  const lags = cluster.members.map(live(member => member.lagMs)).filter(isNumber);
  render(at('figures'),
    figure('Leader', cluster.leader || nothing, 'long'),
    cluster.coordinators && upFigure('Coordinators up', cluster.coordinators),
    upFigure('Workers up', workers),
    cluster.role !== 'serve' && upFigure('Ingest nodes up', cluster.members.filter(member => member.role === 'ingest')),
    figure('Missing shards', count(cluster.missingShards), cluster.missingShards > 0 ? 'bad' : ''),
    figure('Maximum lag', lags.length ? duration(Math.max(...lags)) : nothing));
  render(at('internal-figures'),
    figure('Epoch', count(cluster.epoch)),
    figure('Definitions version', count(cluster.definitionsVersion)),
    figure('Shards', count(cluster.shards)),
    figure('Replicas', count(cluster.replicas)),
    figure('Warming up', count(cluster.warmingShards), cluster.warmingShards > 0 ? 'warn' : ''));
}

/** Shows what a coordinator knows with or without a leader. A single process sends none of it. */
function showOverview(cluster) {
  const identity = cluster.clusterName ? `${cluster.clusterName}${cluster.clusterId ? ` (${cluster.clusterId})` : ''}, ` : '';
  setText(at('summary'), `${identity}reported by ${cluster.name || cluster.role}`);
  const roleOf = ({name, state}) => (name === cluster.leader ? 'leader' : cluster.leader && state === 'up' ? 'standby' : nothing);
  at('control-plane').hidden = !cluster.store;
  coordinators.show((cluster.coordinators ?? []).map(row => ({...row, role: roleOf(row)})));
  store.show(cluster.store ? [cluster.store] : []);
  at('refusals').hidden = !cluster.refusedNodes?.length;
  refused.show(cluster.refusedNodes ?? []);
  at('internals').hidden = Boolean(cluster.noLeader);
  setText(at('members-title'), cluster.noLeader ? 'Last known workers' : 'Members');
}

function show(cluster, problems) {
  render(at('stage'), clusterVerdicts(cluster, problems));
  showOverview(cluster);
  showFigures(cluster);
  members.show(cluster.members);
  epochs.show(cluster.members);
  handovers.show(cluster.handovers);
  map.show(cluster.shardMap, cluster.members);
  setText(at('map-note'), `${count(cluster.shards)} shards, one cell each`);
}

function showWithoutLeader(cluster) {
  render(at('stage'), leaderlessVerdicts(cluster));
  showOverview(cluster);
  render(at('figures'));
  members.show(cluster.lastKnownWorkers.map(worker => ({...worker, role: 'worker', state: 'unknown'})));
}

/** The leader soon forgets a failed node, but its problem remains. null if the request fails. */
const ownProblems = signal =>
  ask('fabric/problems/json?kind=collector_down', {signal, isUnscoped: true}).then(body => body.problems, () => null);

new Poll(1_000, async signal => {
  try {
    show(...await Promise.all([ask(path, {signal}), ownProblems(signal)]));
  } catch (error) {
    if (!(error instanceof ServerError)) throw error;
    if (error.body?.cluster) return showWithoutLeader(error.body.cluster);
    render(at('stage'), emptyState('Cluster status is unavailable.', `Request failed: ${error.message}.`));
  }
});
showCurl([['Cluster', path]]);
