// The address of the page records what it shows (docs/design/lessons.md §6).
import { course, isExported, replay, scriptOf, ShownError } from './data.js';

export const homeLink = isExported ? 'index.html' : '#';

/** @param {string} name */
export const lessonLink = name => isExported ? `${name}.html` : `#lesson=${name}`;

/** @param {Record<string, string | number>} values */
export const linkOf = values => `#${new URLSearchParams(Object.entries(values).map(([key, value]) => [key, String(value)]))}`;

/** Changes the address without navigating. @param {string} link */
export const showLink = link => history.replaceState(null, '', link);

/**
 * Returns the link of a reader's own run. The frames' checksums precede the script, so that a link that was cut off is noticed.
 * @param {string} header @param {Frame[]} frames @param {number} at @param {string} lesson The lesson that the run began in, if any.
 */
export const runLink = (header, frames, at, lesson) => linkOf({
  v: course.version,
  ...lesson ? { from: lesson } : {},
  at,
  checks: frames.map(frame => frame.check).join(''),
  run: scriptOf(header, frames, frames.length).join('.').replaceAll(' ', '_'),
});

/** Runs a script, and opens the result as the reader's own run. @param {string[]} script @param {string} lesson */
export async function openRun(script, lesson) {
  const { frames, error } = await replay(script);
  if (error) throw new ShownError(error.key, ...error.arguments);
  location.hash = runLink(script[0], frames, frames.length - 1, lesson);
}

/**
 * Repeats the run of a link. If a step fails or has another result than it had, it returns the frames before that step.
 * @param {URLSearchParams} link
 * @returns {Promise<{header: string, frames: Frame[], at: number, problems: StepEvent[]}>}
 */
export async function restoreRun(link) {
  const script = (link.get('run') ?? '').replaceAll('_', ' ').split('.');
  const checks = link.get('checks') ?? '';
  const at = Number(link.get('at') ?? NaN);
  if (checks.length !== 2 * script.length || !Number.isInteger(at) || at < 0 || at >= script.length) throw new ShownError('error.linkCut');
  const { frames, error } = await replay(script);
  const failing = script.findIndex((_, i) => frames[i]?.check !== checks.slice(2 * i, 2 * i + 2));
  if (failing < 0) return { header: script[0], frames: frames.slice(0, script.length), at, problems: [] };
  const version = link.get('v') ?? '';
  const problem = version === course.version
    ? new ShownError('error.linkDamaged', failing, script[failing])
    : new ShownError('error.linkStale', failing, script[failing], version, course.version);
  const problems = error && failing === frames.length ? [problem.event, error] : [problem.event];
  return { header: script[0], frames: frames.slice(0, failing), at: Math.min(at, failing - 1), problems };
}
