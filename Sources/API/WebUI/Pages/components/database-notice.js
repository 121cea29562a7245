// @ts-check
// Says how to get the databases of networks and countries. The manual's console.md has the same commands.

import { element, notice } from './elements.js';

const commands = [
  '# Debian has the package in contrib.',
  'grep -ls debian /etc/apt/sources.list /etc/apt/sources.list.d/debian.sources |',
  "  xargs -r sudo sed -Ei '/contrib/!s/^(deb |Components:).* main/& contrib/'",
  'sudo apt update && sudo apt install geoipupdate',
  'sudoedit /etc/GeoIP.conf && sudo geoipupdate',
];
const manualURL = '../manual/deploy/docs/console.md#networks-and-countries';

/** @param {string} text */
const code = (text) => element('code', {}, text);

/** @param {import('../data/networks.js').Database[]} missing */
export function databaseNotice(missing) {
  if (missing.length === 0) return null;
  const headline = missing.length > 1
    ? 'The AS and country databases are missing.'
    : `The ${missing[0] === 'asn' ? 'AS' : 'country'} database is missing.`;
  return notice(
    headline,
    missing.includes('asn') && 'Networks are known only from BGP, and have no names. ',
    'GeoLite2 is free with a ',
    element('a', { href: manualURL }, 'MaxMind account'),
    '. On the server, or on each coordinator and worker, run:',
    element('pre', { class: 'answer' }, commands.join('\n')),
    'In the editor, enter your ',
    code('AccountID'),
    ' and ',
    code('LicenseKey'),
    ', and ',
    code('EditionIDs GeoLite2-ASN GeoLite2-Country'),
    '. Weir loads the files within a minute.',
    element('br'),
    'For other MMDB files, set ',
    missing.flatMap((database, index) => [index > 0 && ' and ', code(`--geo-${database}`)]),
    '.',
  );
}
