// @ts-check
// Builds and updates elements. Data is only ever inserted as text nodes.

import { make, name } from '../dom.js';
import { withAddressText } from '../data/addresses.js';

/** @typedef {Node | string | null | undefined | false} Child */
/** @typedef {Child | Child[]} Content */

/**
 * @type {<Tag extends keyof HTMLElementTagNameMap>(tag: Tag, attributes?: object, ...children: Content[]) =>
 *   HTMLElementTagNameMap[Tag]}
 */
export const element = make;

/**
 * @param {string} tag
 * @param {Record<string, string | number | null | undefined>} attributes
 * @param {(Node | string)[]} children
 */
export function svg(tag, attributes, ...children) {
  const result = /** @type {SVGGraphicsElement} */ (document.createElementNS('http://www.w3.org/2000/svg', tag));
  for (const [attribute, value] of Object.entries(attributes)) {
    if (value !== null && value !== undefined) result.setAttribute(attribute, String(value));
  }
  result.append(...children);
  return result;
}

/** An element of the page's HTML. @param {string} id */
export const byId = (id) => /** @type {HTMLElement} */ (document.getElementById(id));

/**
 * A form of the page's HTML, and its fields by name.
 * @param {string} id
 * @returns {[HTMLFormElement, Record<string, HTMLInputElement>]}
 */
export function formById(id) {
  const form = /** @type {HTMLFormElement} */ (byId(id));
  return [form, /** @type {any} */ (form.elements)];
}

/** @param {Node} parent @param {ChildNode[]} wanted */
function patchChildren(parent, wanted) {
  const present = [...parent.childNodes];
  for (const surplus of present.slice(wanted.length)) surplus.remove();
  wanted.forEach((node, index) => {
    const old = present[index];
    if (!old) parent.appendChild(node);
    else if (old.nodeName !== node.nodeName) old.replaceWith(node);
    else if (old instanceof Element && node instanceof Element) patchElement(old, node);
    else if (old.nodeValue !== node.nodeValue) old.nodeValue = node.nodeValue;
  });
}

/** @param {Element} old @param {Element} wanted */
function patchElement(old, wanted) {
  for (const attribute of old.getAttributeNames()) if (!wanted.hasAttribute(attribute)) old.removeAttribute(attribute);
  for (const { name: attribute, value } of wanted.attributes) {
    if (old.getAttribute(attribute) !== value) old.setAttribute(attribute, value);
  }
  /** @type {HTMLElement} */ (old).onclick = /** @type {HTMLElement} */ (wanted).onclick;
  patchChildren(old, [...wanted.childNodes]);
}

/**
 * Replaces the content of an element, but reuses the nodes that it has, so that focus and selection survive a refresh.
 * Of event handlers, only `onclick` properties are updated: see `button`.
 * @param {Element} parent @param {Content[]} children
 */
export function render(parent, ...children) {
  patchChildren(parent, [...element('div', {}, ...children).childNodes]);
}

/** @param {Content} label @param {() => unknown} action @param {object} [attributes] */
export function button(label, action, attributes = { class: 'small' }) {
  const result = element('button', { type: 'button', ...attributes }, label);
  result.onclick = action;
  return result;
}

/**
 * A link with untrusted text; without a URL, only the text.
 * @param {string} text
 * @param {string | null | undefined} url
 */
export const link = (text, url) => url ? element('a', { href: url }, name(text)) : name(text);

/** Untrusted text that may wrap. @param {string} text */
export const sentence = (text) =>
  element('bdi', { class: 'sentence' }, withAddressText(text.length > 400 ? `${text.slice(0, 400)}…` : text));

/** @param {Content[]} children */
export const muted = (...children) => element('span', { class: 'muted' }, ...children);

/** A state in words and in colour. @param {string} text @param {string} level `good`, `warn`, `bad` or empty */
export const badge = (text, level) => element('span', { class: `badge ${level}` }, text);

/** An entry of a `dl.figures`. @param {string} label @param {Content} value @param {string} [classes] */
export const figure = (label, value, classes = '') =>
  element('div', { class: classes }, element('dt', {}, label), element('dd', {}, value));

/** Says why there is nothing to show, and what to do. @param {string} headline @param {Content[]} advice */
export const notice = (headline, ...advice) =>
  element('div', { class: 'empty', role: 'status' }, element('strong', {}, headline), ...advice);

/** A conclusion. @param {string} level as for `badge` @param {string} headline @param {Content[]} details */
export const verdict = (level, headline, ...details) =>
  element('div', { class: `empty ${level}`, role: 'status' }, element('strong', {}, sentence(headline)), ...details);

/** @param {string} text what the page shows */
export function setTitle(text) {
  document.title = `${text.slice(0, 100)} – Weir`;
}
