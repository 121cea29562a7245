// @ts-check
// Assigns a name to a switch or a port, or removes it. Rename on their pages leads to this dialog of Settings, which
// then returns there.

import { segment } from '../server.js';
import { isIP } from '../data/addresses.js';
import { getUnscoped, send, unlessMissing } from '../data/api.js';
import { lastPolls } from '../data/last-polls.js';
import { isPort, parameter, portURL } from '../data/urls.js';
import { warningsOf } from '../data/warnings.js';
import { change } from './actions.js';
import { button, element, render, sentence } from './elements.js';

/** @typedef {{name?: string, ports?: Record<string, string>}} Names The definition of one switch. */
/**
 * @typedef {object} Subject
 * @property {string | undefined} assigned its current assigned name
 * @property {string} note
 * @property {(name: string | undefined) => Promise<string[]>} save returns the server's warnings
 */

const nameLengthMax = 128;

/** @param {string} agent */
const pathOf = (agent) => `name/${segment(agent)}/json`;

/** @param {string} agent @returns {Promise<Names>} */
const namesOf = async (agent) => await unlessMissing(getUnscoped(pathOf(agent))) ?? {};

/**
 * Reads the definition again, because somebody may have renamed another port while the dialog was open.
 * @param {string} agent @param {(names: Names) => Names} edit
 */
async function update(agent, edit) {
  const body = edit(await namesOf(agent));
  const hasNames = body.name !== undefined || Object.values(body.ports ?? {}).some(Boolean);
  const { signal } = new AbortController();
  await send(pathOf(agent), hasNames ? { method: 'PUT', body, signal } : { method: 'DELETE', signal });
  return warningsOf(signal);
}

/** @param {string} selector @returns {Promise<Subject>} */
async function loadSwitch(selector) {
  const [names, agents] = await Promise.all([namesOf(selector), getUnscoped('agents/json', { agent: selector })]);
  // The URL may have another spelling of an IPv6 address.
  const [agent = selector] = Object.keys(agents);
  const ownName = agents[agent]?.hostName;
  return {
    assigned: names.name,
    note: ownName ? `${agent} reports the name ${ownName}, which still selects it.` : `The name is for ${agent}.`,
    async save(name) {
      const namesakes = name ? Object.keys(await getUnscoped('agents/json', { agent: name })) : [];
      const other = namesakes.find((address) => address !== agent);
      if (other) throw new Error(`${other} already has this name.`);
      return update(agent, (current) => ({ ...current, name }));
    },
  };
}

/**
 * A port is referred to by its own name if that identifies it, so that the assigned name survives a renumbering.
 * @param {string} ifindex @param {Map<string, string>} shown the name of each port
 * @param {Record<string, string>} ports
 */
function keyOfPort(ifindex, shown, ports) {
  const name = shown.get(ifindex);
  const isUnique = [...shown.values()].filter((other) => other === name).length === 1;
  if (Object.hasOwn(ports, ifindex) || !name || !isUnique || /^\+?\d+$/.test(name)) return ifindex;
  return Object.keys(ports).find((key) => ports[key] === name) ?? name;
}

/** @param {string} selector @param {string} ifindex @returns {Promise<Subject>} */
async function loadPort(selector, ifindex) {
  // The URL may have another spelling of an IPv6 address.
  const [agent = selector] = Object.keys(await getUnscoped('agents/json', { agent: selector }));
  /** @type {[Names, {dataSource: string, metricValue: string}[][]]} */
  const [{ ports = {} }, rows] = await Promise.all([
    namesOf(agent),
    getUnscoped(`table/${segment(agent)}/ifname/json`),
  ]);
  const shown = new Map(rows.map(([cell]) => [cell.dataSource, cell.metricValue]));
  const lastName = rows.length === 0 && (await lastPolls(agent, { ifindex })).ports[0]?.ifname;
  if (lastName) shown.set(ifindex, lastName);
  const key = keyOfPort(ifindex, shown, ports);
  return {
    assigned: Object.hasOwn(ports, key) ? ports[key] : undefined,
    note: key === ifindex
      ? `The name is for ifIndex ${ifindex} of ${agent}.`
      : `${agent} reports the name ${key}, which still selects the port, also in flow filters.`,
    save(name) {
      const other = [...shown].find(([index, used]) => used === name && index !== ifindex);
      if (other) throw new Error(`The port with ifIndex ${other[0]} already has this name.`);
      return update(agent, (current) => {
        const others = Object.entries(current.ports ?? {}).filter(([port]) => port !== key);
        return { ...current, ports: Object.fromEntries(name ? [...others, [key, name]] : others) };
      });
    },
  };
}

/** @param {string} title @param {() => Promise<Subject>} load @param {string} returnURL */
async function showDialog(title, load, returnURL) {
  const input = element('input', { name: 'name', required: true, maxlength: nameLengthMax, disabled: true });
  const note = element('p', { class: 'muted full' });
  const refusal = element('p', { class: 'refusal full', role: 'alert' });
  const buttons = element('div', { class: 'buttons footer full' });
  const form = element(
    'form',
    { autocomplete: 'off' },
    element('h2', { class: 'full' }, title),
    element('label', { class: 'full' }, 'Name', input),
    note,
    refusal,
    buttons,
  );
  const dialog = element('dialog', { class: 'panel editor', 'aria-label': title }, form);
  const cancel = () => button('Cancel', () => dialog.close(), {});
  render(buttons, cancel());
  dialog.addEventListener('close', () => location.replace(returnURL));
  document.body.append(dialog);
  dialog.showModal();

  /** @param {string[]} warnings */
  function finish(warnings) {
    if (warnings.length === 0) return dialog.close();
    const close = button('Close', () => dialog.close(), { class: 'main' });
    input.disabled = true;
    render(note, 'Saved.', warnings.map((text) => element('div', { class: 'warn-text' }, 'Warning: ', sentence(text))));
    render(buttons, close);
    close.focus();
  }

  /** @param {Subject} subject */
  function edit(subject) {
    /** @param {string | undefined} name */
    const save = (name) => change(async () => finish(await subject.save(name)), () => {}, refusal);
    form.onsubmit = (event) => {
      event.preventDefault();
      save(input.value.trim() || undefined);
    };
    render(note, subject.note, ' Pages, incidents and exports, including Prometheus labels, use the new name.');
    render(
      buttons,
      subject.assigned !== undefined && button('Remove name', () => save(undefined), {}),
      cancel(),
      element('button', { class: 'main' }, 'Save'),
    );
    input.value = subject.assigned ?? '';
    input.disabled = false;
    input.focus();
    input.select();
  }
  await change(async () => edit(await load()), () => {}, refusal);
}

/** Opens the dialog if the URL names an agent in `rename`, and possibly a port in `ifindex`. */
export function showRequestedRenaming() {
  const agent = parameter('rename'), ifindex = parameter('ifindex');
  if (!isIP(agent)) return;
  const returnURL = portURL(agent, ifindex);
  if (isPort(ifindex)) showDialog('Rename port', () => loadPort(agent, ifindex), returnURL);
  else showDialog('Rename switch', () => loadSwitch(agent), returnURL);
}
