// The address of the page records what it shows (docs/internals/design/lessons.md §6).
import { course, isExported, replay, scriptOf, ShownError } from './data.js';

export const homeLink = isExported ? 'index.html' : '#';

/** @param {string} name */
export const lessonLink = name => isExported ? `${name}.html` : `#lesson=${name}`;

/** The link to the place at which the reader has left each lesson. @type {Map<string, string>} */
export const placesLeft = new Map();

/** @param {Record<string, string | number>} values */
export const linkOf = values => `#${new URLSearchParams(Object.entries(values).map(([key, value]) => [key, String(value)]))}`;

/** Changes the address without navigating. Some browsers limit how often a page may do that. @param {string} link */
export function showLink(link) {
  try {
    history.replaceState(null, '', link);
  } catch (error) {
    console.warn('The address was not updated.', error);
  }
}

/** @typedef {{from: string, first: number}} Origin The lesson in which a run began, and the frame at which that lesson starts to count. */

/**
 * Returns the link of a reader's own run. The frames' checksums precede the script, so that a link that was cut off is noticed.
 * @param {string} header @param {Frame[]} frames @param {number} at @param {Origin} [origin]
 */
export const runLink = (header, frames, at, origin) => linkOf({
  v: course.version,
  ...origin?.from ? origin : {},
  at,
  checks: frames.map(frame => frame.check).join(''),
  run: scriptOf(header, frames, frames.length).join('.').replaceAll(' ', '_'),
});

/**
 * Runs a script, and opens the result as the reader's own run, unless the reader has gone elsewhere in the meantime.
 * @param {string[]} script @param {Origin} [origin]
 */
export async function openRun(script, origin) {
  const page = document.querySelector('main');
  const { frames, error } = await replay(script);
  if (error) throw new ShownError(error.key, ...error.arguments);
  if (page?.isConnected) location.hash = runLink(script[0], frames, frames.length - 1, origin);
}

/**
 * Repeats the run of a link. If a step is missing, fails or has another result than it had, it returns the frames before that step.
 * @param {URLSearchParams} link
 * @returns {Promise<{header: string, frames: Frame[], at: number, problems: StepEvent[]}>}
 */
export async function restoreRun(link) {
  const script = (link.get('run') ?? '').replaceAll('_', ' ').split('.').filter(Boolean);
  const checks = link.get('checks')?.match(/../g) ?? [];
  const at = Number(link.get('at') ?? NaN);
  if (script.length === 0 || !Number.isInteger(at) || at < 0 || at >= checks.length) throw new ShownError('error.linkCut');
  const { frames, error } = await replay(script);
  const steps = Array.from({ length: Math.max(script.length, checks.length) }, (_, i) => i);
  const failing = steps.find(i => i >= Math.min(script.length, frames.length) || frames[i].check !== checks[i]);
  if (failing === undefined) return { header: script[0], frames: frames.slice(0, script.length), at, problems: [] };
  const version = link.get('v') ?? '';
  const problem = failing === script.length ? new ShownError('error.linkShort', failing)
    : version === course.version ? new ShownError('error.linkDamaged', failing, script[failing])
      : new ShownError('error.linkStale', failing, script[failing], version, course.version);
  const problems = error && failing === frames.length ? [problem.event, error] : [problem.event];
  return { header: script[0], frames: frames.slice(0, failing), at: Math.min(at, failing - 1), problems };
}
