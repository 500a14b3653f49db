import { h } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Button } from './controls.js';
import { course } from './data.js';
import { Highlights } from './happenings.js';
import { lessonLink } from './links.js';
import { local, t } from './text.js';

/**
 * Tells the current step of a lesson, and offers the ways to continue.
 * @param {{lesson: Lesson, place: import('./lesson.js').Place, moves: import('./lesson.js').Moves, frames: Frame[],
 *   firstStep: number}} props `frames` are those of this part that have been played, and `firstStep` is the number of the first.
 */
export function Narration({ lesson, place, moves, frames, firstStep }) {
  const { steps, bug } = lesson.scenes[place.scene];
  const step = steps[place.step];
  const isLast = place.step === steps.length - 1;
  const isEnd = isLast && place.scene === lesson.scenes.length - 1 && place.at === place.until;
  const following = course.lessons[course.lessons.findIndex(({ name }) => name === lesson.name) + 1];
  return [
    lesson.scenes.length > 1 && h('div', { class: 'scenes', role: 'group', 'aria-label': t('scenes') }, lesson.scenes.map((scene, i) =>
      h(Button, { pressed: i === place.scene, onClick: () => moves.open(i) }, `${i + 1}. ${local(scene.title)}`))),
    h('section', { class: `card narration ${place.isBroken ? 'broken' : ''}`, 'aria-label': t('narration') },
      h('div', { class: 'row between' },
        h(Button, { onClick: moves.back, disabled: place.step === 0 && place.scene === 0 }, t('back')),
        h('span', { class: 'muted' }, t('stepOf', place.step + 1, steps.length)),
        h(Button, { class: 'primary', onClick: moves.next, disabled: isEnd }, t(isLast && !isEnd ? 'nextScene' : 'next'))),
      h('p', { class: 'told', 'aria-live': 'polite' }, local(place.isBroken && step.brokenText || step.text)),
      h(Highlights, { frames, firstStep }),
      step.question && !place.isBroken && h(Prediction, { key: `${place.scene} ${place.step}`, question: step.question }),
      isEnd && following && h('a', { href: lessonLink(following.name) }, t('nextLesson', local(following.title)))),
    bug && h('label', { class: `card bug ${place.isBroken ? 'broken' : ''}` },
      h('input', { type: 'checkbox', checked: place.isBroken, onChange: moves.toggleBug }),
      h('span', null, h('strong', null, t('breakRule')), h('small', null, t(`bug.${bug}`)))),
    h('div', { class: 'row' },
      h(Source, { title: t('theRule'), lead: local(lesson.rule), excerpts: [lesson.ruleSource] }),
      h(Source, { title: t('theCode'), lead: t('theCode.about'), excerpts: lesson.code })),
    h('details', { class: 'terms' }, h('summary', null, t('terms')),
      h('dl', null, t(`topic.${lesson.topic}.terms`).split('\n').map(line => {
        const [, term, meaning] = /^(.+?)(?:: |：)(.*)/.exec(line) ?? [];
        return h('div', null, h('dt', null, term), h('dd', null, meaning));
      }))),
  ];
}

/** @param {{question: Question}} props */
function Prediction({ question }) {
  const [chosen, setChosen] = useState(-1);
  const right = question.choices.find(choice => choice.isRight);
  return h('fieldset', { class: 'question' },
    h('legend', null, h('small', null, t('predict')), local(question.text)),
    question.choices.map((choice, i) => h(Button, {
      pressed: i === chosen, class: chosen < 0 ? '' : choice.isRight ? 'ok' : i === chosen ? 'error' : '', onClick: () => setChosen(i),
    }, local(choice.text))),
    h('p', { role: 'status' }, chosen < 0 || !right ? '' : t(question.choices[chosen] === right ? 'right' : 'wrong', local(right.text))));
}

/** A button that opens excerpts of the repository. @param {{title: string, lead: string, excerpts: Excerpt[]}} props */
function Source({ title, lead, excerpts }) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  return [
    h(Button, { onClick: () => dialog.current?.showModal() }, title),
    h('dialog', { ref: dialog, class: 'wide', 'aria-label': title }, h('div', { class: 'stack' },
      h('div', { class: 'row between' }, h('h2', null, title), h(Button, { onClick: () => dialog.current?.close() }, t('close'))),
      h('p', { class: 'told' }, lead),
      excerpts.map(({ path, line, text }) => h('figure', null,
        h('figcaption', { class: 'mono muted' }, `${path}:${line}`), h('pre', { lang: 'en' }, text))))),
  ];
}
