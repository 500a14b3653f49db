import { h } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { Button, Problems, useKeys } from './controls.js';
import { course, eventOf, journeysOf, protocolOf, replay, scriptOf } from './data.js';
import { homeLink, lessonLink, placesLeft, restoreRun, runLink, showLink } from './links.js';
import { allPanels } from './panels.js';
import { paced } from './preferences.js';
import { Stage } from './stage.js';
import { local, t } from './text.js';
import { Transport } from './transport.js';

/** @typedef {{header: string, frames: Frame[], at: number, problems: StepEvent[]}} OwnRun */

/** Shows a run in which the reader has taken over. @param {{link: URLSearchParams}} props */
export function OwnRunPage({ link }) {
  const [run, setRun] = useState(/** @type {OwnRun | null} */ (null));
  useEffect(() => {
    restoreRun(link).then(setRun, error => setRun({ header: '', frames: [], at: 0, problems: [eventOf(error)] }));
  }, []);
  if (run && run.frames.length > 0) {
    const first = Number(link.get('first'));
    return h(OwnRunView, { run, setRun, from: link.get('from') ?? '', first: first in run.frames && first <= run.at ? first : 0 });
  }
  return h('main', { class: 'catalog stack' }, run
    ? [h(Problems, { problems: run.problems }), h('a', { href: homeLink }, t('allLessons'))]
    : h('p', { class: 'muted' }, t('loading')));
}

/** @param {{run: OwnRun, setRun: (run: OwnRun) => void, from: string, first: number}} props */
function OwnRunView({ run, setRun, from, first }) {
  const { header, frames, at } = run;
  const [isPlaying, setPlaying] = useState(false);
  const act = useActions(run, setRun, () => setPlaying(false));
  /** @param {number} frame */
  const seek = frame => frame >= frames.length ? act('next') : setRun({ ...run, at: Math.max(first, frame), problems: [] });
  const address = runLink(header, frames, at, { from, first });
  const isDamaged = run.problems.some(({ key }) => key.startsWith('error.link')); // its address stays, so that the reader can compare it
  useLayoutEffect(() => { if (!isDamaged) showLink(address); }, [address, isDamaged]);
  useEffect(() => {
    const timer = isPlaying ? setTimeout(() => seek(at + 1), paced(700)) : 0;
    return () => clearTimeout(timer);
  }, [run, isPlaying]);
  useKeys({ ArrowRight: () => seek(at + 1), ArrowLeft: () => seek(at - 1) });
  /** @type {Shown} */
  const shown = {
    header, frames, first, at, seek, journeys: useMemo(() => journeysOf(frames), [frames]), panels: allPanels,
    pause: () => setPlaying(false), act: protocolOf(header)?.isInteractive ? act : undefined,
  };
  const lesson = course.lessons.find(({ name }) => name === from);
  const bug = /bug=(\w+)/.exec(header)?.[1];
  /** @param {number} frame */
  const step = frame => { setPlaying(false); seek(frame); };
  return h(Stage, {
    shown, problems: run.problems, chapter: t(`protocol.${header.split(' ')[0]}`), title: t('own.title'),
    transport: h(Transport, { shown, link: address, isPlaying, onPlay: setPlaying, isOpenEnded: true }),
  },
  h('div', { class: 'pager' },
    h(Button, { onClick: () => step(at - 1), disabled: at === first }, t('own.previous')),
    h(Button, { class: 'primary', onClick: () => step(at + 1) }, t('own.next'))),
  h('section', { class: 'card narration', tabIndex: 0, 'aria-label': t('own.how') },
    h('h2', null, t('own.how')),
    h('p', null, t('own.about')),
    lesson && h('a', { href: placesLeft.get(from) ?? lessonLink(from) }, t('own.back', local(lesson.title)))),
  bug && h('p', { class: 'card bug broken' }, h('span', null, h('strong', null, t('new.bug')), h('small', null, t(`bug.${bug}`)))));
}

/**
 * Returns a function that applies an action after the shown frame, and discards the later frames. Actions run one after another.
 * @param {OwnRun} run @param {(run: OwnRun) => void} setRun @param {() => void} pause
 */
function useActions(run, setRun, pause) {
  const latest = useRef(run);
  const queue = useRef(Promise.resolve());
  latest.current = run;
  useEffect(() => { // after a rewind, the server replays the run up to here while the reader decides
    const { header, frames, at } = run;
    const prepare = () => replay(scriptOf(header, frames, at), at + 1).catch(error => console.warn('The run was not prepared.', error));
    const timer = at < frames.length - 1 ? setTimeout(prepare, 300) : 0;
    return () => clearTimeout(timer);
  }, [run]);
  /** @param {string} action */
  async function apply(action) {
    const { header, frames, at } = latest.current;
    const result = await replay([...scriptOf(header, frames, at), action], at + 1).catch(error => ({ frames: [], error: eventOf(error) }));
    const isOutdated = latest.current.at !== at || result.error?.key === 'error.message'; // after a rewind or a double click
    if (isOutdated) return;
    const [added] = result.frames;
    latest.current = added
      ? { header, frames: [...frames.slice(0, at + 1), added], at: at + 1, problems: [] }
      : { ...latest.current, problems: result.error ? [result.error] : [] };
    if (!added || (added.action.startsWith('wait') && added.events.length === 0)) pause();
    setRun(latest.current);
  }
  return (/** @type {string} */ action) => { queue.current = queue.current.then(() => apply(action)); };
}
