// @ts-check
// Notification destinations. The alert form has the same fields, so that a first alert takes one step.

import { count, duration } from '../format.js';
import { segment } from '../server.js';
import { send } from '../data/api.js';
import { description, resolve } from '../data/description.js';
import { filterText, listText, parseFilter, parseList } from '../data/form-text.js';
import { numberColumn, sentenceColumn, viewColumn, wide } from './columns.js';
import {
  addDefinition,
  definitionSection,
  noteChange,
  offer,
  putDefinition,
  suggestLabels,
  toggle,
} from './definition-editor.js';
import { badge, button, byId, element, formById, render } from './elements.js';

/** @typedef {import('./definition-editor.js').Body} Body */

/** @type {Record<string, {title: string, label: string, hint: string, hasHeartbeat?: boolean}>} */
const formats = {
  slack: { title: 'Slack', label: 'Incoming webhook URL', hint: "from Slack's app settings" },
  teams: { title: 'Microsoft Teams', label: 'Workflow URL', hint: 'of a webhook workflow in Teams' },
  email: { title: 'E-mail', label: 'Mail server', hint: 'smtp://HOST:587 or smtps://HOST:465' },
  pagerduty: { title: 'PagerDuty', label: 'Events API v2 URL', hint: 'of your service region; ends in /v2/enqueue' },
  alertmanager: { title: 'Alertmanager', label: 'URL', hint: 'with its port, usually 9093', hasHeartbeat: true },
  json: { title: 'Webhook', label: 'URL', hint: 'receives JSON by POST', hasHeartbeat: true },
  syslog: { title: 'Syslog', label: 'URL', hint: 'udp://HOST:514, tcp://… or tls://…', hasHeartbeat: true },
  'ddos-protect': { title: 'Syslog of ddos-protect', label: 'URL', hint: 'udp://HOST:514' },
};

const formatsWithKey = ['pagerduty', 'alertmanager', 'json'];

/** Adds the fields to a form's fieldset `destination`. @param {string} id */
export function destinationFields(id) {
  const [form, fields] = formById(id);
  fields.destination.append(/** @type {HTMLTemplateElement} */ (byId('destination-fields')).content.cloneNode(true));
  offer(fields.format, formats);
  /** Of the destination that is being edited. @type {string | undefined} */
  let storedFormat;

  function adapt() {
    const name = fields.format.value, format = formats[name];
    const keepsSecrets = name === storedFormat && fields.url.value.trim() === '';
    toggle(fields.keyed, formatsWithKey.includes(name));
    toggle(fields.mail, name === 'email');
    toggle(fields.periodic, format.hasHeartbeat ?? false);
    form.querySelector('[data-url-label]')?.replaceChildren(format.label);
    fields.url.required = !keepsSecrets;
    fields.routingKey.required = name === 'pagerduty' && !keepsSecrets;
    fields.url.placeholder = keepsSecrets ? 'unchanged' : format.hint;
    const missingKey = storedFormat ? 'none; enter it again for a new URL' : 'none';
    fields.routingKey.placeholder = fields.password.placeholder = keepsSecrets ? 'unchanged' : missingKey;
  }
  for (const type of ['input', 'change']) form.addEventListener(type, adapt);

  const mailMembers = () => ({
    from: fields.sender.value,
    to: parseList(fields.recipients.value),
    user: fields.user.value.trim() || undefined,
    password: fields.password.value || undefined,
    tls: fields.tls.checked,
  });
  return {
    /** @param {Body} body */
    fill(body) {
      storedFormat = body.format;
      fields.format.value = body.format ?? 'slack';
      for (const name of ['problems', 'heartbeat', 'user']) fields[name].value = body[name] || '';
      fields.sender.value = body.from ?? '';
      fields.recipients.value = listText(body.to);
      fields.attacks.checked = Boolean(body.attacks);
      fields.tls.checked = body.tls ?? true;
      adapt();
    },
    read: () => ({
      format: fields.format.value,
      url: fields.url.value.trim() || undefined,
      problems: fields.problems.value || false,
      attacks: fields.attacks.checked,
      ...!fields.keyed.hidden && { key: fields.routingKey.value.trim() || undefined },
      ...!fields.periodic.hidden && { heartbeat: Number(fields.heartbeat.value) || undefined },
      ...!fields.mail.hidden && mailMembers(),
    }),
  };
}

/** @param {Body} destination @returns {[text: string, level: string]} */
function deliveryOf({ state: { sent, failed, queued, lastError, unconfirmed } }) {
  if (lastError && (queued > 0 || failed > 0)) {
    return [`${count(failed)} failed, ${count(queued)} queued: ${lastError}`, 'bad'];
  }
  if (sent === 0) return ['nothing sent yet', ''];
  return unconfirmed ? ['sent, unconfirmed (UDP)', ''] : ['delivering', 'good'];
}

/** @param {string} name @param {Body} destination */
async function test(name, { state }) {
  const result = byId('test-result');
  render(result, `Sending a test notification to ${name}…`);
  try {
    // Longer than Weir waits for a mail server, so that the cause of a timeout is shown.
    await send(`notification/${segment(name)}/test/json`, { method: 'POST', patience: 30_000 });
    render(
      result,
      state.unconfirmed
        ? `The test notification was sent to ${name}. UDP has no confirmation, so check the server's log.`
        : element('span', { class: 'good-text' }, `${name} accepted the test notification.`),
    );
  } catch (error) {
    render(
      result,
      element('span', { class: 'bad-text' }, `The test of ${name} failed: ${/** @type {Error} */ (error).message}`),
    );
  }
  noteChange('notification');
}

/** @param {Body} destination */
function subscriptionText({ problems, attacks, heartbeat, filter }) {
  const parts = [
    'its alerts',
    problems && `problems from ${problems}`,
    attacks && 'attacks',
    heartbeat && `a heartbeat every ${duration(1_000 * heartbeat)}`,
  ];
  return listText(parts.filter(Boolean)) + (filter ? `; only ${filterText(filter, 'label.')}` : '');
}

/** What the server sends to a destination that has only a URL. @returns {Promise<Body>} */
async function defaultSubscription() {
  const { document } = await description('');
  const { content } = document.paths['/notification/{name}/json'].put.requestBody;
  const { problems, attacks } = resolve(document, content['application/json'].schema).properties;
  return { problems: problems.default, attacks: attacks.default };
}

export function showDestinations() {
  const [, fields] = formById('destination-form'), destination = destinationFields('destination-form');
  suggestLabels(fields.scope);
  fields.url.autofocus = true;
  const open = definitionSection({
    route: 'notification',
    noun: 'destination',
    list: 'destinations',
    form: 'destination-form',
    consequence: 'It gets no more notifications, and its URL cannot be recovered.',
    columns: [
      wide({ title: 'Type', text: ({ body }) => formats[body.format]?.title ?? body.format }),
      wide(sentenceColumn('Receives', ({ body }) => subscriptionText(body))),
      wide(numberColumn('Sent', ({ body }) => body.state.sent, count)),
      viewColumn('Delivery', ({ body }) => deliveryOf(body)[0], ({ body }) => badge(...deliveryOf(body))),
      viewColumn(
        '',
        undefined,
        ({ name, body }) =>
          button('Test', () => test(name, body), {
            class: 'small test',
            'data-needs': 'write',
            'aria-label': `Test ${name}`,
          }),
      ),
    ],
    fill(body) {
      destination.fill(body);
      fields.scope.value = filterText(body.filter, 'label.');
    },
    read: () => ({ ...destination.read(), filter: parseFilter(fields.scope.value, 'label.') }),
    create: (name, body) => addDefinition('notification', name, body.format, body),
    replace: (name, body) => putDefinition('notification', name, { ...body, state: undefined }, '?keepSecrets=true'),
  });
  byId('new-destination').onclick = async () => open(await defaultSubscription());
}
