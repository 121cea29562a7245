// @ts-check
// The banner that every page shows during a DDoS attack.

import { scaled } from '../format.js';
import { Poll } from '../server.js';
import { get } from '../data/api.js';
import { attackTitle, isMitigated, stateOf } from '../data/attacks.js';
import { pageURL } from '../data/urls.js';
import { element, render, sentence } from './elements.js';

export function attackBanner() {
  const banner = element('p', { id: 'attack-banner', class: 'notice attack', hidden: true }),
    headline = element('strong', { role: 'alert' });
  const details = element('span');
  banner.append(headline, ' ', details);
  new Poll(3_000, async (/** @type {AbortSignal} */ signal) => {
    /** @type {{attacks: import('../data/attacks.js').Attack[]}} */
    const { attacks } = await get('protection/attacks/json', {}, signal);
    banner.hidden = attacks.length === 0;
    const [first] = attacks.toSorted((a, b) =>
      Number(isMitigated(a)) - Number(isMitigated(b)) || b.now.bits - a.now.bits
    );
    if (!first) return;
    render(headline, attacks.length > 1 ? `${attacks.length} DDoS attacks.` : 'DDoS attack.');
    render(
      details,
      sentence(`${attackTitle(first)}, ${scaled(first.now.bits, 'bit/s')}. Mitigation: ${stateOf(first)[0]}. `),
      element(
        'a',
        { href: pageURL('protection', { attack: first.name }) },
        first.needsApproval ? 'Review and mitigate' : 'Details',
      ),
    );
  });
  return banner;
}
