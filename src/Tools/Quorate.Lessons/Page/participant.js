import { h } from 'preact';
import { styleOf, widthOf } from './geometry.js';
import { Cell } from './members.js';
import { fieldName, t, valueText } from './text.js';

/** @type {Record<Kind, string>} */
const icons = {
  member: 'M2 2.5h12v4.5H2zM2 9h12v4.5H2zM4.5 4.75h1M4.5 11.25h1',
  client: 'M8 2a2.75 2.75 0 1 0 0 5.5A2.75 2.75 0 0 0 8 2M2.5 14a5.5 4.5 0 0 1 11 0z',
  proposer: 'M2 6v4h3l8 3.5v-11L5 6zM5 10v3.5',
  coordinator: 'M6 2h4v4H6zM8 6v2.5M3 14V8.5h10V14M8 8.5V14',
  observer: 'M1 8q7-9 14 0-7 9-14 0M8 6.5a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3',
  resource: 'M3 4a5 2 0 1 0 10 0A5 2 0 1 0 3 4v8a5 2 0 0 0 10 0V4M3 8a5 2 0 0 0 10 0',
};

/**
 * The card of a participant in the picture. It marks what has changed since `before`.
 * @param {{member: Member, before: Member, plan: Plan, target: TargetProps}} props
 */
export function Participant({ member, before, plan, target }) {
  const { name, kind, state, isUp, timer } = member;
  const { isStacked, rows, fields, logWidth } = /** @type {CardDesign} */ (plan.designs.get(name));
  const keys = fields.filter(key => state.fields.some(field => field.key === key)).slice(0, rows);
  return h('button', {
    ...target, type: 'button', 'data-member': name,
    class: `participant is-${kind} ${state.tone} ${isUp ? '' : 'down'} ${isStacked ? 'stacked' : ''}`,
    style: styleOf(/** @type {Box} */ (plan.cards.get(name))),
  },
  h('span', { class: 'heading' },
    h('svg', { viewBox: '-5 -5 26 26', 'aria-hidden': true }, h('path', { d: icons[kind] }), timer && h('circle', {
      class: 'timer', cx: 8, cy: 8, r: 11.5, pathLength: 1, transform: 'rotate(-90 8 8)',
      'stroke-dasharray': `${timer.millis / (timer.total || 1)} 1`,
    })),
    h('strong', null, name), h('span', { class: 'role' }, t(`role.${state.role}`))),
  state.fields.filter(({ key }) => keys.includes(key)).map(({ key, value }) => h('span', {
    class: before.state.fields.some(old => old.key === key && old.value === value) ? 'fact' : 'fact changed',
    title: `${fieldName(key)} ${valueText(value)}`,
  }, h('span', null, fieldName(key)), h('b', null, valueText(value)))),
  logWidth > 0 && h(LogTail, { log: state.log, before: before.state.log, width: logWidth }));
}

/**
 * Shows as many of the last entries as fit a width, which is in multiples of the font size.
 * @param {{log: LogCell[], before: LogCell[], width: number}} props
 */
function LogTail({ log, before, width }) {
  const widths = log.map(cell => Math.max(2.1, 0.7 + Math.max(0.95 * widthOf(valueText(cell.value)), 0.8 * widthOf(cell.term))));
  /** @param {number} start */
  const fits = start => widths.slice(start).reduce((sum, cell) => sum + cell, start > 0 ? 1 : 0) <= width;
  const start = log.findIndex((_, i) => fits(i) || i === log.length - 1);
  return h('span', { class: 'tail' }, start > 0 && '…', log.slice(start).map(cell => h(Cell, { cell, before })));
}
