// @ts-check
// The one form for thresholds: from a preset, from a chart's "Alert on this", or for any metric.

import { duration, plain } from '../format.js';
import { get } from '../data/api.js';
import { filterParameters, filterText, listText, parseFilter } from '../data/form-text.js';
import { labelsInUse, locationLabels } from '../data/label-values.js';
import { labelPrefix, labelsOf, scope as pageScope } from '../data/scope.js';
import { pageURL } from '../data/urls.js';
import { viewPresets } from '../data/view-alerts.js';
import { change } from './actions.js';
import { sentenceColumn, viewColumn, wide } from './columns.js';
import {
  addDefinition,
  definitionSection,
  offer,
  putDefinition,
  suggest,
  suggestLabels,
  toggle,
} from './definition-editor.js';
import { destinationFields } from './destination-form.js';
import { byId, element, formById, link, render } from './elements.js';
import { severityBadge } from './problem-parts.js';

/** @typedef {import('./definition-editor.js').Body} Body */

/** @type {Record<string, import('../data/view-alerts.js').Preset>} */
let presets = {
  utilization: { title: 'Link utilization', metrics: ['ifinutilization', 'ifoututilization'], value: 80, unit: '%' },
  errors: { title: 'Port errors', metrics: ['ifinerrors', 'ifouterrors'], value: 1, unit: 'per second' },
  discards: { title: 'Port discards', metrics: ['ifindiscards', 'ifoutdiscards'], value: 100, unit: 'per second' },
  cpu: { title: 'CPU utilization', metrics: ['cpu_utilization'], value: 90, unit: '%' },
  custom: { title: 'Another metric or flow definition', metrics: [] },
};

/** Seconds below the threshold before an alert is resolved, so that it does not flap. */
const resolveAfter = 60;

/**
 * An equal definition is reused; none is overwritten.
 * @param {string} wanted
 * @param {Record<string, unknown>} body
 * @returns {Promise<string>} its name
 */
async function createFlow(wanted, body) {
  const all = await get('flow/json');
  if (all[wanted] && Object.keys(body).every((member) => (all[wanted][member] || undefined) === body[member])) {
    return wanted;
  }
  return addDefinition('flow', '', wanted, body);
}

/**
 * A name for the titles of messages, such as `traffic_total-rack7-above-1.5Gbps`.
 * @param {Body} rule @param {Record<string, unknown>} [flow] the definition of its metric
 */
function suggestedName(rule, flow) {
  const value = rule.value >= 1e9 ? `${rule.value / 1e9}G` : rule.value >= 1e6 ? `${rule.value / 1e6}M` : rule.value;
  if (!flow) return `${rule.metric}-${value}`;
  const subject = [rule.metric, ...Object.values(labelsOf(filterParameters(rule.filter))).flat()].join('-');
  return `${subject.replace(/[^\w.-]+/g, '_').slice(0, 40)}-above-${value}${flow.value === 'bps' ? 'bps' : ''}`;
}

/**
 * An equal rule gains the destinations; no rule is overwritten.
 * @param {string} name may be empty
 * @param {Body} rule
 * @param {Record<string, unknown>} [flow]
 */
async function createRule(name, rule, flow) {
  const wanted = name || suggestedName(rule, flow), existing = (await get('threshold/json'))[wanted];
  /** @param {Body} body */
  const condition = ({ metric, value, duration, filter, byFlow, aggMode, timeout, severity = 'warning' }) =>
    JSON.stringify([metric, value, duration, filter, byFlow, aggMode, timeout, severity].map((member) => member || 0));
  if (!existing || condition(existing) !== condition(rule)) return addDefinition('threshold', name, wanted, rule);
  const notify = [...new Set([...existing.notify ?? [], ...rule.notify])];
  return putDefinition('threshold', wanted, { ...existing, notify });
}

const [form, fields] = formById('create');
const destination = destinationFields('create');
const notified = () => new FormData(form).getAll('notify').map(String);

/** @param {string} value @param {boolean} checked */
const destinationBox = (value, checked) =>
  element('label', { class: 'check' }, element('input', { type: 'checkbox', name: 'notify', value, checked }), value);

function adapt() {
  const { unit, note } = presets[fields.preset.value];
  toggle(fields.custom, fields.preset.value === 'custom');
  toggle(fields.destination, fields.addsDestination.checked);
  fields.alerting.disabled = notified().length === 0 && !fields.addsDestination.checked;
  render(byId('unit'), unit && `(${unit})`);
  render(byId('preset-note'), note);
}

function applyPreset() {
  fields.value.value = String(presets[fields.preset.value].value ?? '');
}

/** @param {Body} body @param {boolean} isNew */
async function fill(body, isNew) {
  const [destinations, metrics, labels] = await Promise.all([
    get('notification/json'),
    get('metrics/json').catch(() => ({})),
    labelsInUse({ limit: 0 }).catch(() => []),
  ]);
  const names = Object.keys(destinations);
  labelNames = [...locationLabels, ...labels.map((label) => label.name)].filter((name) => !(name in metrics));
  const chosen = isNew ? names.slice(0, 1) : body.notify ?? [];
  byId('notify').replaceChildren(
    ...[...new Set([...names, ...chosen])].map((name) => destinationBox(name, chosen.includes(name))),
  );
  fields.addsDestination.checked = isNew && names.length === 0;
  destination.fill({});
  for (const name of ['metric', 'value', 'duration', 'timeout']) fields[name].value = body[name] ?? '';
  fields.severity.value = body.severity ?? 'warning';
  fields.filter.value = filterText(body.filter);
  fields.byFlow.checked = Boolean(body.byFlow);
  offer(fields.preset, presets);
  toggle(fields.presets, isNew);
  if (isNew) applyPreset();
  else fields.preset.value = 'custom';
  adapt();
}

/** The labels that are not also the names of metrics. */
let labelNames = locationLabels;

/** Accepts `site=` for `label.site=`, as the other forms do. @param {import('../data/form-text.js').Filter} [filter] */
const withLabelPrefixes = (filter) =>
  filter &&
  Object.fromEntries(
    Object.entries(filter).map(([name, values]) => [labelNames.includes(name) ? labelPrefix + name : name, values]),
  );

const read = () => ({
  metric: fields.metric.value.trim(),
  value: Number(fields.value.value),
  filter: withLabelPrefixes(parseFilter(fields.filter.value)),
  byFlow: fields.byFlow.checked || undefined,
  duration: Number(fields.duration.value) || undefined,
  timeout: Number(fields.timeout.value) || undefined,
  severity: fields.severity.value,
  notify: notified(),
});

/** Creates the new destination, if the form has one. @param {Body} rule @returns {Promise<Body>} */
async function withDestination(rule) {
  if (!fields.addsDestination.checked) return rule;
  const name = await addDefinition('notification', '', fields.format.value, destination.read());
  // If the rule is refused, the next attempt must not create the destination again.
  fields.addsDestination.checked = false;
  byId('notify').append(destinationBox(name, true));
  adapt();
  return { ...rule, notify: notified() };
}

/** @param {string} name @param {Body} body */
async function create(name, body) {
  const entered = await withDestination(body);
  if (fields.preset.value === 'custom') return createRule(name, entered);
  const { metrics, flow, threshold, peerFilter, factor = 1 } = presets[fields.preset.value];
  const rule = {
    ...entered,
    byFlow: undefined,
    ...threshold,
    filter: entered.filter ? { ...threshold?.filter, ...entered.filter } : threshold?.filter,
    value: Number((factor * entered.value).toPrecision(12)),
  };
  for (const metric of metrics) {
    const ruleName = name && metrics.length > 1 ? `${name}-${metric}` : name;
    await createRule(ruleName, { ...rule, metric: flow ? await createFlow(metric, flow) : metric }, flow);
    if (!peerFilter) continue;
    await createRule(ruleName && `${ruleName}-peer`, { ...rule, metric, filter: { ...rule.filter, ...peerFilter } });
  }
}

/** @param {Body} rule */
function conditionText(rule) {
  const lasting = rule.duration ? ` for ${duration(1_000 * rule.duration)}` : '';
  const parts = [
    `${rule.metric} > ${plain(rule.value)}${lasting}`,
    rule.byFlow && 'per flow',
    rule.aggMode && `aggregation ${rule.aggMode}`,
    filterText(rule.filter),
  ];
  return listText(parts.filter(Boolean));
}

/** @param {Body} rule */
const severityOf = (rule) => rule.notify?.length ? rule.severity ?? 'warning' : 'events only';

export function showAlerts() {
  suggest(fields.metric, 'metrics/json', Object.keys);
  suggestLabels(fields.filter);
  fields.preset.addEventListener('change', applyPreset);
  form.addEventListener('change', adapt);
  const open = definitionSection({
    route: 'threshold',
    noun: 'alert',
    list: 'rules',
    form: 'create',
    consequence: 'Its incidents are resolved, and it raises no more events.',
    columns: [
      sentenceColumn('Condition', ({ body }) => conditionText(body)),
      wide(viewColumn('Severity', ({ body }) => severityOf(body), ({ body }) => severityBadge(severityOf(body)))),
      wide(sentenceColumn('Notifies', ({ body }) => listText(body.notify))),
      wide(viewColumn('', undefined, ({ name }) => link('Events', pageURL('incidents', { threshold: name })))),
    ],
    fill,
    read,
    create,
    replace: async (name, body) => putDefinition('threshold', name, await withDestination(body)),
  });
  /** @param {HTMLInputElement} field */
  const select = (field) => {
    field.focus();
    field.select();
  };
  byId('new-alert').onclick = async () => {
    await open({ timeout: resolveAfter, filter: pageScope });
    select(fields.addsDestination.checked ? fields.url : fields.value);
  };
  form.ariaBusy = 'true';
  change(async () => {
    const added = await viewPresets();
    if (Object.keys(added).length === 0) return;
    presets = { ...added, ...presets };
    await open({ timeout: resolveAfter });
    select(fields.value);
  }, () => {
    form.ariaBusy = 'false';
  });
}
