// @ts-check
// Installed applications, the state of their scripts, and what those have logged.

import { count } from '../format.js';
import { showCurl } from '../frame.js';
import { base, segment } from '../server.js';
import { get, namedRows } from '../data/api.js';
import { nameColumn, numberColumn, sentenceColumn, table, timeColumn, viewColumn } from '../components/columns.js';
import { badge, byId, notice } from '../components/elements.js';
import { refresh } from '../components/refresh.js';

const byName = { key: (/** @type {any} */ row) => row.name, sort: { column: 0, isDescending: false } };

const applications = table(byId('applications'), {
  label: 'Applications',
  ...byName,
  columns: [
    nameColumn(
      'Name',
      (row) => row.name,
      (row) => row.entry ? new URL(`app/${segment(row.name)}${row.entry}`, base).href : null,
    ),
    nameColumn('Version', (row) => row.version ?? ''),
    nameColumn('Author', (row) => row.author ?? ''),
    sentenceColumn('Description', (row) => row.description ?? ''),
    nameColumn(
      'Endpoints',
      (row) => row.api ? 'API' : '',
      (row) => row.api ? new URL(`api/?app=${segment(row.name)}`, base).href : null,
    ),
  ],
  empty: () => notice('No applications.', 'Install one with "weir app install", or create one with "weir app new".'),
});

/** @param {{alive: boolean, gracefulExit: boolean}} script @returns {[text: string, level: string]} */
const stateOf = ({ alive, gracefulExit }) =>
  alive ? ['running', 'good'] : gracefulExit ? ['completed', ''] : ['failed', 'bad'];

const scripts = table(byId('scripts'), {
  label: 'Scripts',
  ...byName,
  columns: [
    nameColumn('Name', (row) => row.name),
    viewColumn('State', (row) => stateOf(row)[0], (row) => badge(...stateOf(row))),
    sentenceColumn('Last error', (row) => row.error ?? row.fault ?? ''),
    numberColumn('Errors', (row) => row.faults, count),
    numberColumn('Restarts', (row) => row.restarts, count),
    numberColumn('CPU time (s)', (row) => row.cpuMs / 1_000, (seconds) => seconds.toFixed(1)),
    numberColumn('Memory (MB)', (row) => row.memoryBytes / 1e6, (size) => size.toFixed(0)),
    numberColumn('Requests', (row) => row.requestsReceived, count),
    numberColumn('Dropped', (row) => row.flowsLost + row.eventsLost + row.requestsLost, count),
  ],
  empty: () => notice('No scripts.'),
});

const messages = table(byId('messages'), {
  label: 'Script log',
  key: (/** @type {any} */ row) => `${row.script} ${row.index} ${row.timestamp}`,
  sort: { column: 0, isDescending: true },
  columns: [
    timeColumn('Time', (row) => row.timestamp),
    nameColumn('Script', (row) => row.script),
    { title: 'Level', text: (row) => row.level },
    sentenceColumn('Message', (row) => row.text),
  ],
  empty: () => notice('No log messages.', 'Script errors and console.log output appear here and in the server log.'),
});

refresh(byId('main'), async (signal) => {
  const [installed, running] = (await Promise.all(['apps/json', 'scripts/json'].map((path) => get(path, {}, signal))))
    .map(namedRows);
  applications.show(installed);
  scripts.show(running);
  messages.show(
    running.flatMap((script) =>
      script.messages.map((/** @type {object} */ message, /** @type {number} */ index) => ({
        script: script.name,
        index,
        ...message,
      }))
    ),
  );
}, { interval: 2_000, isTimed: false });
showCurl([['Applications', 'apps/json'], ['Scripts', 'scripts/json']]);
