import { count, number, sentence } from './format.js';

/** @import { Group, Status } from './types.js' */

const labels = { ok: 'Healthy', warning: 'Needs attention', error: 'Not serving' };

/**
 * Describes the unavailable partitions of some groups, or returns an empty string if there are none.
 * @param {Group[]} groups
 */
export function outageOf(groups) {
  const affected = groups.filter(({ condition }) => condition === 'degraded' || condition === 'unavailable');
  if (affected.length > 3) return `Partitions of ${count(affected.length, 'group')} are unavailable.`;
  return affected.map(({ name, condition, unavailable, partitions }) => condition === 'unavailable' ? `Group ${name} is unavailable.`
    : `${number(unavailable)} of ${partitions} partitions of group ${name} ${unavailable === 1 ? 'is' : 'are'} unavailable.`).join(' ');
}

/**
 * Chooses the headline of a status. Unavailable data comes first, because the level is only a warning while this member serves.
 * @param {Status} status
 * @param {import('./responses.js').Headline | null} [short] The short form of the most urgent advice.
 * @returns {{level: Status['level'], label: string, headline: string, nextStep?: string, details?: string}}
 */
export function healthOf({ serving, groups, level, summary }, short) {
  const outage = serving && outageOf(groups), details = sentence(summary);
  if (outage) return { level: 'error', label: 'Partly unavailable', headline: outage, nextStep: 'Follow the steps below.', details };
  return short && level !== 'ok' ? { level, label: labels[level], headline: short.text, nextStep: short.nextStep, details }
    : { level, label: labels[level], headline: details };
}

/**
 * Explains why a request for data may wait, or returns an empty string.
 * @param {Status} status
 * @param {string} [group] The group that the request reads. The default is all groups.
 */
export function waitReasonOf({ serving, mayFail, groups }, group) {
  if (!serving) return (mayFail ?? 0) < 0 ? 'This member has no quorum.' : 'This member is not serving.';
  return outageOf(groups.filter(({ name }) => !group || name === group));
}
