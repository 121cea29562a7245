// @ts-check
// Recognizes addresses in what users type and in flow keys. The server does the exact parsing.

/** @param {string} text */
export const isMAC = (text) =>
  /^(?:[\da-f]{2}(?:[:-][\da-f]{2}){5}|[\da-f]{4}(?:\.[\da-f]{4}){2}|[\da-f]{12})$/i.test(text);

/** @param {string} text */
const isIPv4 = (text) => /^(?:\d{1,3}\.){3}\d{1,3}$/.test(text) && text.split('.').every((part) => Number(part) < 256);

/** @param {string} text */
export const isIPv6 = (text) =>
  /^[\da-f:.]{2,45}$/i.test(text) && (text.includes('::') || text.split(':').length === 8);

/** @param {string} text */
export const isIP = (text) => isIPv4(text) || isIPv6(text);

/** The address of `10.1.1.1@vlan10`, which is one tenant's host. @param {string} text */
export const withoutSegment = (text) => text.replace(/@(vlan|vni)\d+$/, '');

/** @param {string} text */
export const isPrefix = (text) => /\/\d{1,3}$/.test(text) && isIP(text.slice(0, text.lastIndexOf('/')));

/** The form of flow keys: twelve hexadecimal digits. @param {string} text */
export const macDigits = (text) => text.replace(/[:.-]/g, '').toUpperCase();

/** @param {string} digits */
export const macText = (digits) => digits.toLowerCase().replace(/..(?!$)/g, '$&:');

/** An address or prefix as it is usually written (RFC 5952); the API has IPv6 in upper case. @param {string} text */
export const addressText = (text) => isIPv6(text.split('/')[0]) ? text.toLowerCase() : text;

/** The same for each address within a sentence. @param {string} text */
export const withAddressText = (text) => text.replace(/(?<![\w:])[\dA-F:]{3,39}(?!\w)/g, addressText);
