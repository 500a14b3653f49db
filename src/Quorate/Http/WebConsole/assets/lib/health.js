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
 * @returns {{level: Status['level'], label: string, headline: string, details?: string}}
 */
export function healthOf({ serving, groups, level, summary }) {
  const outage = serving && outageOf(groups);
  return outage ? { level: 'error', label: 'Partly unavailable', headline: outage, details: sentence(summary) }
    : { level, label: labels[level], headline: sentence(summary) };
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
