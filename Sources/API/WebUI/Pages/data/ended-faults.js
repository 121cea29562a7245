// @ts-check
// A summary describes a fault while it lasts. After its end, "is down" alone would be wrong.

/**
 * @template {{summary: string, endedSummary?: string, state: string, recovering?: boolean}} Fault
 * @param {Fault} fault an incident or a symptom
 * @returns {Fault} with a summary that is true in its present state
 */
export function withCurrentSummary(fault) {
  if (fault.state !== 'resolved' && !fault.recovering) return fault;
  return { ...fault, summary: fault.endedSummary ?? `Ended: ${fault.summary}` };
}
