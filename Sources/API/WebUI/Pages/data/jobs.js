// @ts-check
// GPU jobs. A value that the server does not know is null.

import { segment } from '../server.js';
import { withQuery } from './api.js';
import { isOfJob } from './incidents.js';
import { range } from './time-range.js';

/** @typedef {import('./names.js').Location} Location */
/** @typedef {{gpuUtilization: number | null, gpuWatts: number | null}} GPUs */
/**
 * @typedef {GPUs & {id: string, source: string, status: string, reason?: string, addresses: string[], hosts: string[],
 *   problems: string[], bitsPerSecond: number | null, stepSeconds: number | null, baselineSeconds: number | null,
 *   ecnPercent: number | null, cnpPerSecond: number | null, nakSamples: number, samples: number, timestamps: boolean,
 *   lastSeen: number, addressCount: number, hostCount: number}} Job
 */
/**
 * @typedef {{from: number, to: number, current: boolean, oneIn: number, truncated: boolean, gaps:
 *   import('./history.js').Timeline['gaps']}} Coverage
 */
/** @typedef {{from: number, step: number, points: import('./history.js').Points}} Series */
/** @typedef {GPUs & {name: string, agent: string, gpuProcesses: number | null}} Server */
/** @typedef {{address: string, host?: string, ports: Location[]}} NIC */
/**
 * @typedef {{location: Location, link?: string, peer?: Location, sentBitsPerSecond: number | null, pfcSentPerSecond:
 *   number | null, pfcReceivedPerSecond: number | null, address?: string, host?: string}} Port
 */
/**
 * @typedef {Job & Coverage & {series: Record<string, Series>, steps: {from: number, to: number, seconds: number}[],
 *   servers: Server[], nics: NIC[], ports: Port[], portCounts: Record<string, number>}} JobDetails
 */

/** Unit: milliseconds. */
const defaultLength = 300_000;

/**
 * The server has the default interval ready, and analyzes any other on request.
 * @param {string} [id] of one job @param {import('./api.js').Parameters} [selection]
 */
export const jobsPath = (id, selection) =>
  withQuery(
    id ? `job/${segment(id)}/json` : 'jobs/json',
    range.isLive && range.length === defaultLength ? { ...selection } : { ...selection, ...range.parameters },
  );

/** The IDs of the network problems on its paths. @param {Job} job */
export const pathProblems = (job) => job.problems.filter((id) => !isOfJob({ kind: id.split(':')[0] }));

/** A stalled job takes no steps, whatever was last measured. @param {Job} job */
export const stepOf = (job) => job.status === 'stalled' ? null : job.stepSeconds;
