/** The data that the page was built with. An exported page has no server, and contains its lesson. */
const embedded = /** @type {{course: Course, lesson: Lesson | null, isExported: boolean}} */ (
  JSON.parse(document.getElementById('data')?.textContent ?? ''));

export const { course, isExported } = embedded;
export const ownLesson = embedded.lesson;

/** @param {string} header The first line of a script. */
export const protocolOf = header => course.protocols.find(protocol => protocol.name === header.split(' ')[0]);

/** Returns the next lesson in reading order, if there is one. @param {string} name */
export const lessonAfter = name => course.lessons.at(course.lessons.findIndex(lesson => lesson.name === name) + 1);

/** An error whose sentence is in the catalog. */
export class ShownError extends Error {
  /** @param {string} key @param {...(string | number)} values */
  constructor(key, ...values) {
    super(key);
    /** @type {StepEvent} */
    this.event = { key, tone: 'error', arguments: values.map(String) };
  }
}

/** @param {unknown} error @returns {StepEvent} */
export const eventOf = error => (error instanceof ShownError ? error : new ShownError('error.unexpected', String(error))).event;

/** @param {string} path @param {RequestInit} [options] */
async function request(path, options) {
  const response = await fetch(path, options).catch(() => { throw new ShownError('error.noServer'); });
  if (response.status === 413) throw new ShownError('error.tooLarge');
  if (!response.ok) throw new ShownError('error.unexpected', await response.text());
  return response.json();
}

/** @param {string} name @returns {Promise<Lesson>} */
export const loadLesson = async name => ownLesson ?? request(`api/lessons/${name}`);

/** Runs a script, and returns its frames from number `first` on. @param {string[]} lines @returns {Promise<Replay>} */
export const replay = (lines, first = 0) => request(`api/replay?first=${first}`, { method: 'POST', body: lines.join('\n') });

/** Returns the script that repeats a run up to a frame. @param {string} header @param {Frame[]} frames @param {number} at */
export const scriptOf = (header, frames, at) => [header, ...frames.slice(1, at + 1).map(frame => frame.action)];

/** Finds each message of a run, and what became of it. @param {Frame[]} frames */
export function journeysOf(frames) {
  /** @type {Map<number, Journey>} */
  const journeys = new Map();
  frames.forEach((frame, at) => {
    for (const message of frame.sent) journeys.set(message.id, { message, sentAt: at, endedAt: Infinity, isLost: false });
    for (const id of [frame.delivered, ...frame.lost]) {
      const journey = journeys.get(id);
      if (journey) Object.assign(journey, { endedAt: at, isLost: id !== frame.delivered });
    }
  });
  return journeys;
}
