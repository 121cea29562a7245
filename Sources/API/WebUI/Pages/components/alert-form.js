// @ts-check
// Creates an alert from a preset: its thresholds, and its destination if that is new.

import { segment } from '../server.js';
import { get, send } from '../data/api.js';
import { viewPresets } from '../data/view-alerts.js';
import { change } from './actions.js';
import { byId, element, formById, render } from './elements.js';

/** @type {Record<string, import('../data/view-alerts.js').Preset>} */
let presets = {
  utilization: { title: 'Link utilization', metrics: ['ifinutilization', 'ifoututilization'], value: 80, unit: '%' },
  errors: { title: 'Port errors', metrics: ['ifinerrors', 'ifouterrors'], value: 1, unit: 'per second' },
  discards: { title: 'Port discards', metrics: ['ifindiscards', 'ifoutdiscards'], value: 100, unit: 'per second' },
  cpu: { title: 'CPU utilization', metrics: ['cpu_utilization'], value: 90, unit: '%' },
  none: { title: 'Only fabric problems or attacks', metrics: [] },
};

/** @type {Record<string, {title: string, label: string, hint: string, hasHeartbeat?: boolean}>} */
const formats = {
  slack: { title: 'Slack', label: 'Incoming webhook URL', hint: "from Slack's app settings" },
  teams: { title: 'Microsoft Teams', label: 'Workflow URL', hint: 'of a webhook workflow in Teams' },
  email: { title: 'E-mail', label: 'Mail server', hint: 'smtp://HOST:587 or smtps://HOST:465' },
  pagerduty: { title: 'PagerDuty', label: 'Events API v2 URL', hint: 'of your service region; ends in /v2/enqueue' },
  alertmanager: { title: 'Alertmanager', label: 'URL', hint: 'with its port, usually 9093', hasHeartbeat: true },
  json: { title: 'Webhook', label: 'URL', hint: 'receives JSON by POST', hasHeartbeat: true },
  syslog: { title: 'Syslog', label: 'URL', hint: 'udp://HOST:514, tcp://… or tls://…', hasHeartbeat: true },
};

/** Seconds below the threshold before an alert is resolved, so that it does not flap. */
const resolveAfter = 60;

/** @param {string} wanted @param {string[]} taken */
function unusedName(wanted, taken) {
  let name = wanted;
  for (let number = 2; taken.includes(name); number += 1) name = `${wanted}-${number}`;
  return name;
}

/** @param {Record<string, HTMLInputElement>} fields */
function mailMembers({ sender, recipients, user, password, tls }) {
  return {
    from: sender.value,
    to: recipients.value,
    user: user.value.trim(),
    password: password.value,
    tls: tls.checked,
  };
}

/** @param {Record<string, HTMLInputElement>} fields @returns {Promise<string>} its name */
async function createDestination(fields) {
  const { format, url, routingKey, problems, attacks, heartbeat } = fields;
  const name = unusedName(format.value, Object.keys(await get('notification/json')));
  await send(`notification/${segment(name)}/json`, {
    method: 'PUT',
    body: {
      format: format.value,
      url: url.value.trim(),
      key: format.value === 'pagerduty' ? routingKey.value.trim() : undefined,
      ...(format.value === 'email' ? mailMembers(fields) : {}),
      problems: problems.checked ? 'warning' : undefined,
      attacks: attacks.checked,
      heartbeat: formats[format.value].hasHeartbeat && heartbeat.value ? Number(heartbeat.value) : undefined,
    },
  });
  return name;
}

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
  const name = unusedName(wanted, Object.keys(all));
  await send(`flow/${segment(name)}/json`, { method: 'PUT', body });
  return name;
}

/**
 * An equal rule gains the destination; no rule is overwritten.
 * @param {Record<string, any>} rule
 * @param {string} destination
 */
async function createRule(rule, destination) {
  const all = await get('threshold/json'), wanted = `${rule.metric}-${rule.value}`, existing = all[wanted];
  const isEqual = existing &&
    ['metric', 'value', 'duration', 'filter', 'byFlow'].every((member) =>
      JSON.stringify(existing[member] || 0) === JSON.stringify(rule[member] || 0)
    );
  const body = isEqual
    ? { ...existing, notify: [...new Set([...existing.notify ?? [], destination])] }
    : { ...rule, timeout: resolveAfter, notify: [destination] };
  await send(`threshold/${segment(isEqual ? wanted : unusedName(wanted, Object.keys(all)))}/json`, {
    method: 'PUT',
    body,
  });
}

/** @param {() => void} reload @returns {(names: string[]) => void} offers the existing destinations */
export function alertForm(reload) {
  const [form, fields] = formById('create');
  /** @param {string} name @param {Record<string, {title: string}>} choices */
  const offer = (name, choices) =>
    fields[name].replaceChildren(
      ...Object.entries(choices).map(([value, { title }]) => element('option', { value }, title)),
    );
  /** Hidden fields are disabled, so that they are not validated. @param {string} id @param {boolean} isShown */
  const toggle = (id, isShown) => Object.assign(byId(id), { hidden: !isShown, disabled: !isShown });
  let offered = '';

  function adapt() {
    const preset = presets[fields.preset.value], format = formats[fields.format.value];
    if (preset.metrics.length === 0) fields.destination.value = '';
    toggle('condition', preset.metrics.length > 0);
    toggle('new-destination', fields.destination.value === '');
    toggle('key', fields.format.value === 'pagerduty');
    toggle('mail', fields.format.value === 'email');
    toggle('heartbeat-field', format.hasHeartbeat ?? false);
    render(byId('unit'), preset.unit);
    render(byId('preset-note'), preset.note);
    render(byId('url-label'), format.label);
    fields.url.placeholder = format.hint;
  }

  offer('preset', presets);
  offer('format', formats);
  fields.value.value = String(presets.utilization.value);
  fields.preset.addEventListener('change', () => {
    const { value, metrics } = presets[fields.preset.value];
    fields.value.value = String(value ?? '');
    fields.problems.checked = fields.attacks.checked = metrics.length === 0;
  });
  form.addEventListener('change', adapt);
  form.addEventListener('submit', (event) => {
    event.preventDefault();
    render(byId('created'));
    change(async () => {
      const destination = fields.destination.value || await createDestination(fields);
      fields.url.value = fields.routingKey.value = fields.password.value = '';
      const { metrics, flow, threshold, factor = 1 } = presets[fields.preset.value];
      const rule = {
        ...threshold,
        value: Number((factor * Number(fields.value.value)).toPrecision(12)),
        duration: Number(fields.duration.value),
      };
      for (const metric of metrics) {
        await createRule({ metric: flow ? await createFlow(metric, flow) : metric, ...rule }, destination);
      }
      render(byId('created'), `Created. Use Test to check that ${destination} receives notifications.`);
    }, reload);
  });
  adapt();
  form.ariaBusy = 'true';
  change(async () => {
    const added = await viewPresets();
    if (Object.keys(added).length === 0) return;
    presets = { ...added, ...presets };
    offer('preset', presets);
    fields.preset.dispatchEvent(new Event('change', { bubbles: true }));
    byId('state').prepend(byId('new'));
    fields.value.focus();
    fields.value.select();
  }, () => {
    form.ariaBusy = 'false';
  });

  return (names) => {
    if (names.join('\n') === offered) return;
    offered = names.join('\n');
    offer(
      'destination',
      Object.fromEntries([...names.map((name) => [name, { title: name }]), ['', { title: 'New destination' }]]),
    );
    // Somebody who is typing a URL still wants a new destination.
    if (fields.url.value) fields.destination.value = '';
    adapt();
  };
}
