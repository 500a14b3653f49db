import { h } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useState } from 'preact/hooks';
import { Problems, useKeys } from './controls.js';
import { course, eventOf, isExported, journeysOf, lessonAfter, loadLesson, protocolOf, scriptOf, ShownError } from './data.js';
import { homeLink, lessonLink, linkOf, openRun, placesLeft, showLink } from './links.js';
import { Narration } from './narration.js';
import { panelsAt } from './panels.js';
import { paced, prefersStillness } from './preferences.js';
import { Stage } from './stage.js';
import { isNotable, local, t } from './text.js';
import { Transport } from './transport.js';

/**
 * Where the reader is in a lesson. While `until` is ahead of `at`, the frames up to it are being played.
 * @typedef {{scene: number, isBroken: boolean, step: number, at: number, until: number, isPlaying?: boolean}} Place
 */

/** @param {{name: string, link: URLSearchParams}} props */
export function LessonPage({ name, link }) {
  const [loaded, setLoaded] = useState(/** @type {{lesson?: Lesson, problem?: StepEvent}} */ ({}));
  useEffect(() => {
    const listed = course.lessons.find(lesson => lesson.name === name || String(lesson.number) === name);
    (listed ? loadLesson(listed.name) : Promise.reject(new ShownError('error.noLesson', name)))
      .then(lesson => setLoaded({ lesson }), error => setLoaded({ problem: eventOf(error) }));
  }, []);
  if (loaded.lesson) return h(LessonView, { lesson: loaded.lesson, link });
  return h('main', { class: 'catalog stack' }, loaded.problem
    ? [h(Problems, { problems: [loaded.problem] }), h('a', { href: homeLink }, t('allLessons'))]
    : h('p', { class: 'muted' }, t('loading')));
}

/** @param {Lesson} lesson @param {{scene: number, isBroken: boolean}} place */
const runOf = (lesson, { scene, isBroken }) => /** @type {Replay} */ (lesson.scenes[scene]?.[isBroken ? 'broken' : 'intact']);

/**
 * Returns the place at the end of a step, or at its start if the step is to be played.
 * @param {Lesson} lesson @param {{scene: number, isBroken: boolean}} run @param {number} step @returns {Place}
 */
function placeOf(lesson, { scene, isBroken }, step, plays = false) {
  const { marks } = runOf(lesson, { scene, isBroken });
  return { scene, isBroken, step, at: marks[plays && !prefersStillness() ? step : step + 1], until: marks[step + 1] };
}

/**
 * Returns the place that a link names, or nothing if the lesson has no such place.
 * @param {Lesson} lesson @param {URLSearchParams} link @returns {Place | undefined}
 */
function linkedPlace(lesson, link) {
  const [scene, step, at] = ['scene', 'step', 'at'].map(key => Number(link.get(key) ?? NaN));
  const place = { scene: scene - 1, isBroken: link.get('bug') === '1', step: step - 1, at, until: at };
  const { marks = [], frames = [] } = runOf(lesson, place) ?? {};
  return at >= marks[step - 1] && at <= marks[step] && frames[at]?.check === link.get('check') ? place : undefined;
}

/** @param {{lesson: Lesson, link: URLSearchParams}} props */
function LessonView({ lesson, link }) {
  const linked = linkedPlace(lesson, link);
  const [place, setPlace] = useState(linked ?? placeOf(lesson, { scene: 0, isBroken: false }, 0, true));
  const isStale = !linked && [...link.keys()].some(key => key !== 'lesson');
  const [problems, setProblems] = useState(isStale ? [new ShownError('error.lessonChanged').event] : []);
  const scene = lesson.scenes[place.scene];
  const { frames, marks } = runOf(lesson, place);
  const header = place.isBroken ? `${scene.header} bug=${scene.bug}` : scene.header;
  const moves = movesFrom(lesson, place, next => { setPlace(next); setProblems([]); }, setProblems);
  usePlayback(lesson, place, setPlace);
  useKeys({ ArrowRight: moves.next, ArrowLeft: moves.back });
  const address = linkOf({
    lesson: lesson.name, scene: place.scene + 1, bug: Number(place.isBroken), step: place.step + 1,
    at: place.at, check: frames[place.at].check,
  });
  useLayoutEffect(() => {
    showLink(address);
    placesLeft.set(lesson.name, address);
  }, [address]);
  /** @param {string} action */
  const act = action => openRun([...scriptOf(header, frames, place.at), action], { from: lesson.name, first: marks[0] })
    .catch(error => setProblems([eventOf(error)]));
  const panels = panelsAt(lesson, scene.steps[place.step]);
  /** @type {Shown} */
  const shown = {
    header, frames, first: marks[0], at: place.at, journeys: useMemo(() => journeysOf(frames), [frames]), panels,
    seek: moves.seek, pause: () => moves.play(false),
    act: !isExported && protocolOf(header)?.isInteractive && panels.visible.includes('controls') ? act : undefined,
  };
  return h(Stage, {
    shown, lesson, problems, chapter: t(`topic.${lesson.topic}`), title: local(lesson.title),
    transport: h(Transport, { shown, link: address, isPlaying: place.at < place.until || Boolean(place.isPlaying), onPlay: moves.play }),
    comparison: place.isBroken ? scene.intact.frames[scene.intact.marks[place.step + 1]] : undefined,
  }, h(Narration, { lesson, place, moves, shown, start: marks[place.step] + 1 }));
}

/**
 * Returns the ways in which the reader can move from a place.
 * @param {Lesson} lesson @param {Place} place @param {(place: Place) => void} go @param {(problems: StepEvent[]) => void} report
 */
function movesFrom(lesson, place, go, report) {
  const { marks, frames } = runOf(lesson, place);
  const { steps, broken } = lesson.scenes[place.scene];
  const following = lessonAfter(lesson.name);
  /** @param {number} scene */
  const open = scene => go(placeOf(lesson, { scene, isBroken: false }, 0, true));
  return {
    open,
    next() {
      if (place.at < marks[place.step + 1]) go(placeOf(lesson, place, place.step));
      else if (place.step < steps.length - 1) go(placeOf(lesson, place, place.step + 1, true));
      else if (place.scene < lesson.scenes.length - 1) open(place.scene + 1);
      else location.assign(following ? lessonLink(following.name) : homeLink);
    },
    back() {
      const scene = place.scene - 1;
      if (place.step > 0) go(placeOf(lesson, place, place.step - 1));
      else if (scene >= 0) go(placeOf(lesson, { scene, isBroken: false }, lesson.scenes[scene].steps.length - 1));
    },
    /** @param {number} frame */
    seek(frame) {
      const at = Math.max(marks[0], Math.min(frame, frames.length - 1));
      go({ ...place, step: marks.slice(1).findIndex(end => end >= at), at, until: at, isPlaying: false });
    },
    /** @param {boolean} isPlaying */
    play(isPlaying) {
      const from = place.at === frames.length - 1 && isPlaying ? { ...place, step: 0, at: marks[0] } : place;
      go({ ...from, until: isPlaying ? marks[from.step + 1] : from.at, isPlaying });
    },
    toggleBug() {
      if (broken?.error) report([broken.error]);
      else go(placeOf(lesson, { scene: place.scene, isBroken: !place.isBroken }, place.step));
    },
  };
}

/** @typedef {ReturnType<typeof movesFrom>} Moves */

/**
 * Plays the frames of a step, faster if there are many. After Play, it continues with the next step, unless a question is waiting.
 * @param {Lesson} lesson @param {Place} place @param {(place: Place) => void} setPlace
 */
function usePlayback(lesson, place, setPlace) {
  useEffect(() => {
    const { marks, frames } = runOf(lesson, place);
    const { steps } = lesson.scenes[place.scene];
    const stops = place.step === steps.length - 1;
    let timer = 0;
    if (place.at < place.until) {
      const usual = Math.max(200, Math.min(800, 7000 / (marks[place.step + 1] - marks[place.step])));
      const lingers = place.at > marks[place.step] && frames[place.at].events.some(isNotable);
      timer = setTimeout(() => setPlace({ ...place, at: place.at + 1 }), paced(lingers ? 1400 : usual));
    } else if (place.isPlaying) {
      const step = place.step + 1;
      const asks = !stops && steps[step].question !== null && !place.isBroken;
      const next = stops ? { ...place, isPlaying: false } : { ...place, step, until: marks[step + 1], isPlaying: !asks };
      timer = setTimeout(() => setPlace(next), stops ? 0 : paced(2500));
    }
    return () => clearTimeout(timer);
  }, [place]);
}
