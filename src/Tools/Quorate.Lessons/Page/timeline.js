import { h } from 'preact';
import { actionText, messageName, t } from './text.js';

const width = 960;
const left = 76;
const column = 62;
const columns = Math.floor((width - left - column) / column);

/**
 * Draws the latest frames as a space-time diagram: a line for each member, and an arrow for each message.
 * @param {{shown: Shown, isLarge: boolean}} props
 */
export function Timeline({ shown, isLarge }) {
  const { frames, at, first, journeys, seek } = shown;
  const start = Math.max(first, at - columns + 1);
  const numbers = Array.from({ length: at - start + 1 }, (_, i) => start + i);
  const names = frames[at].members.map(member => member.name);
  const row = Math.max(22, (isLarge ? 520 : 116) / Math.max(3, names.length));
  const height = names.length * row + 24;
  /** @type {Scale} */
  const scale = {
    row, x: frame => left + (Math.max(frame, start - 0.4) - start + 0.4) * column, y: name => 16 + names.indexOf(name) * row,
  };
  const visible = [...journeys.values()]
    .filter(({ sentAt, endedAt }) => sentAt <= at && endedAt >= start && (endedAt > first || first === 0));
  return h('div', null,
    h('svg', { class: 'timeline', viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': t('timeline.picture') },
      numbers.map(number => h('g', { class: number === at ? 'column now' : 'column', onClick: () => seek(number) },
        h('title', null, actionText(shown, number)),
        h('rect', { x: scale.x(number) - column * 0.4, width: column * 0.8, height, rx: 6 }),
        h('text', { x: scale.x(number), y: height - 4 }, number - first))),
      names.map(name => h('text', { class: 'name', x: 4, y: scale.y(name) + 4 }, name)),
      numbers.flatMap(number => frames[number].members.map(({ name, isUp, state }) => h('line', {
        class: `life ${isUp ? state.tone : 'down'}`, y1: scale.y(name), y2: scale.y(name),
        x1: scale.x(number === start ? number - 1 : number), x2: scale.x(number + 1),
      }))),
      visible.map(journey => h(Arrow, { journey, at, scale })),
      numbers.flatMap(number => frames[number].events
        .filter(event => ['ok', 'error'].includes(event.tone) && names.includes(event.arguments[0]))
        .map(event => h('circle', { class: `moment ${event.tone}`, cx: scale.x(number), cy: scale.y(event.arguments[0]), r: 5 })))),
    h('small', null, t('timeline.about')));
}

/** @typedef {{row: number, x: (frame: number) => number, y: (name: string) => number}} Scale */

/** Draws a message, which stops short if it has not arrived. @param {{journey: Journey, at: number, scale: Scale}} props */
function Arrow({ journey: { message, sentAt, endedAt, isLost }, at, scale }) {
  const state = endedAt > at ? 'flying' : isLost ? 'lost' : 'arrived';
  const [x1, y1, target] = [scale.x(sentAt), scale.y(message.from), scale.y(message.to)];
  const x2 = state === 'arrived' ? scale.x(endedAt) : scale.x(Math.min(endedAt, at) + (state === 'lost' ? 0.35 : 0.7));
  const y2 = state === 'arrived' ? target : target - Math.sign(target - y1) * scale.row * 0.4;
  const angle = Math.atan2(y2 - y1, x2 - x1) * 180 / Math.PI;
  return h('g', { class: `arrow ${message.content.tone} ${state} ${endedAt === at ? 'now' : ''}` },
    h('title', null, `${message.from} → ${message.to}: ${messageName(message)}`),
    h('line', { x1, y1, x2, y2 }),
    h('path', {
      d: state === 'lost' ? 'M-3-3 3 3M3-3-3 3' : 'M0 0-8 3-8-3z',
      transform: `translate(${x2} ${y2}) rotate(${state === 'lost' ? 0 : angle})`,
    }),
    state === 'arrived' && h('text', { x: x2, y: y2 - 6 }, message.content.type));
}
