// @ts-check
// Who changed what.

import { dateTime } from '../format.js';
import { showCurl } from '../frame.js';
import { session } from '../server.js';
import { send } from '../data/api.js';
import { nameColumn, sentenceColumn, table, timeColumn, wide } from '../components/columns.js';
import { byId, notice, render } from '../components/elements.js';
import { refresh } from '../components/refresh.js';

/**
 * @typedef {{id: number, timestamp: number, user: string, role: string, address: string, method: string, path: string,
 *   status: number, previous?: unknown, value?: unknown}} Entry
 */

/** @param {unknown} value */
const json = (value) => value === null || value === undefined ? '' : JSON.stringify(value);

/** @type {import('../components/columns.js').Table<Entry>} */
const entries = table(byId('entries'), {
  label: 'Audit log',
  key: (entry) => entry.id,
  limit: 100,
  columns: [
    timeColumn('Time', (entry) => entry.timestamp),
    nameColumn('User', (entry) => entry.user),
    wide(nameColumn('Client', (entry) => entry.address ?? '')),
    nameColumn('Request', (entry) => `${entry.method} ${entry.path}`),
    wide({ title: 'Status', text: (entry) => String(entry.status) }),
    sentenceColumn('Previous value', (entry) => json(entry.previous)),
    sentenceColumn('New value', (entry) => json(entry.value)),
  ],
  empty: () => notice('No changes.'),
});

if (['protect', 'admin'].includes((await session)?.role)) {
  refresh(
    byId('audit'),
    async (signal) =>
      entries.show(
        await send('audit/json', {
          signal,
          onHeaders: (headers) =>
            render(
              byId('since'),
              `since ${dateTime(Number(headers.get('weir-audit-since')))}; the server's log has older entries`,
            ),
        }),
      ),
    { interval: 5_000, isTimed: false },
  );
} else {
  render(byId('entries'), notice('The audit log requires the role protect or admin.'));
}
showCurl([['Audit log', 'audit/json']]);
