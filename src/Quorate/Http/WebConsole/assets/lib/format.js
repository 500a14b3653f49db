const unknown = '–';

/** @param {number | bigint | null | undefined} value */
export const number = value => value?.toLocaleString('en') ?? unknown;

/** @type {(value: number, one: string, many?: string) => string} */
export const count = (value, one, many = one + 's') => `${number(value)} ${value === 1 ? one : many}`;

/**
 * Formats a size in binary units, like the members' limits and memory warnings.
 * @param {number | null | undefined} value
 */
export function bytes(value) {
  if (value == null) return unknown;
  const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB'];
  let unit = 0;
  for (; value >= 999.5 && unit < units.length - 1; unit++) value /= 1024;
  return `${value.toFixed(unit > 0 && value < 10 ? 1 : 0)} ${units[unit]}`;
}

/** @param {number | null | undefined} seconds */
export function duration(seconds) {
  if (seconds == null) return unknown;
  if (seconds < 120) return `${Math.max(0, Math.round(seconds))} s`;
  if (seconds < 2 * 3600) return `${Math.floor(seconds / 60)} min`;
  return seconds < 2 * 86400 ? `${Math.floor(seconds / 3600)} h` : `${Math.floor(seconds / 86400)} days`;
}

/**
 * Formats a time in UTC, like the members' logs.
 * @param {string | number} time
 */
export const dateTime = time => `${new Date(time).toISOString().slice(0, 19).replace('T', ' ')} UTC`;

/** @param {string | number} time */
export const clock = time => dateTime(time).slice(11);

/**
 * Turns a member's message into a sentence.
 * @param {string} text
 */
export const sentence = text => text.charAt(0).toUpperCase() + withRanges(text).slice(1) + (/[.?!]$/.test(text) ? '' : '.');

/**
 * Shortens each list of four or more consecutive partitions in a member's message to a range.
 * @param {string} text
 */
export const withRanges = text => text.replace(/(?<=partitions )\d+(?:, \d+){3,}/g, list => {
  const numbers = list.split(', ').map(Number);
  return numbers.every((one, index) => one === numbers[0] + index) ? `${numbers[0]} to ${numbers.at(-1)}` : list;
});
