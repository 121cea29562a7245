// @ts-check
// The server describes a fault while it lasts. After its end, "is down" would be wrong.

/** The verbs of summaries. Longer phrases come first. @type {Record<string, string>} */
const pastForms = {
  'has stopped': 'stopped',
  'have stopped': 'stopped',
  'has lost': 'lost',
  'has gone': 'went',
  'may be': 'may have been',
  'pauses start': 'pauses started',
  'neighbors report': 'neighbors reported',
  'counters show': 'counters showed',
  'flows share': 'flows shared',
  'account for': 'accounted for',
  'match the': 'matched the',
  'drops most': 'dropped most',
  'agent drops': 'agent dropped',
  'agent limits': 'agent limited',
  'discards what': 'discarded what',
  'hosts send': 'hosts sent',
  is: 'was',
  are: 'were',
  has: 'had',
  have: 'had',
  do: 'did',
  does: 'did',
  arrives: 'arrived',
  carries: 'carried',
  counts: 'counted',
  denies: 'denied',
  forwards: 'forwarded',
  loses: 'lost',
  receives: 'received',
  reports: 'reported',
  runs: 'ran',
  sends: 'sent',
  takes: 'took',
  transmits: 'transmitted',
};
/** Only between spaces, which leaves names such as `is-leaf1` alone. */
const verbs = new RegExp(`(?<= )(${Object.keys(pastForms).join('|')})(?=[:;]? |$)`, 'g');
const advice = /[;:] check (the|their|its) [\w ]+$/;

/**
 * @template {{summary: string, state: string, recovering?: boolean}} Fault
 * @param {Fault} fault an incident or a symptom
 * @returns {Fault} with its summary in the past tense if it has ended
 */
export function withTense(fault) {
  if (fault.state !== 'resolved' && !fault.recovering) return fault;
  return { ...fault, summary: fault.summary.replace(advice, '').replace(verbs, (verb) => pastForms[verb]) };
}
