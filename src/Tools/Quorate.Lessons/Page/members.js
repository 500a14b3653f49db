import { h } from 'preact';
import { fieldName, t, valueText } from './text.js';

/** Returns the positions to show, which are the last ones of any log. @param {Frame} frame */
function columnsOf({ members, decided }) {
  const maxColumns = innerWidth < 900 ? 5 : 8;
  const last = Math.max(0, ...[...decided, ...members.flatMap(member => member.state.log)].map(cell => cell.index));
  return Array.from({ length: Math.min(last, maxColumns) }, (_, i) => Math.max(last - maxColumns, 0) + i + 1);
}

/** Shows each member's role, fields and log, and marks what has changed. @param {{frame: Frame, before: Frame}} props */
export function MemberTable({ frame, before }) {
  const columns = columnsOf(frame);
  return h('table', { class: 'members' },
    h('thead', null, h('tr', null,
      h('th', { scope: 'col' }, t('member')), h('th', { scope: 'col', class: 'fields' }, t('state')),
      columns.map(index => h('th', { scope: 'col', class: 'index' }, index)))),
    h('tbody', null, frame.members.map((member, i) => h('tr', { class: member.isUp ? '' : 'down' },
      h('th', { scope: 'row' }, h(Who, { member, isNew: member.state.role !== before.members[i].state.role })),
      h('td', { class: 'fields' }, h(Fields, { member, before: before.members[i] })),
      cellsOf(member.state.log, columns, before.members[i].state.log)))),
    columns.length > 0 && h('tfoot', null,
      frame.decided.length > 0 && h('tr', null,
        h('th', { scope: 'row', colSpan: 2, class: 'decided' }, t('decided')), cellsOf(frame.decided, columns, before.decided)),
      h('tr', null, h('td', { colSpan: columns.length + 2 }, h(Legend, { cells: frame.members.flatMap(({ state }) => state.log) })))));
}

/** Explains the kinds of cells that the logs have. @param {{cells: LogCell[]}} props */
const Legend = ({ cells }) => h('p', { class: 'legend' },
  [...new Set(cells.map(cell => cell.state))].sort().map(state => h('span', null, h('i', { class: `cell ${state}` }), t(`cell.${state}`))),
  h('span', null, h('i', { class: 'cell changed' }), t('legend.changed')),
  cells.some(({ value }) => value === '@noop') && h('span', null, t('legend.noop')));

/** @param {Member} member */
export const timerText = ({ timer }) => timer && t(`timer.${timer.key}`, timer.millis > 0 ? t('timer.in', timer.millis) : t('timer.due'));

/** @param {{member: Member, isNew: boolean}} props */
const Who = ({ member, isNew }) => h('div', { class: 'who' },
  h('strong', null, member.name),
  h('span', { class: `badge ${member.state.tone} ${isNew ? 'changed' : ''}` }, t(`role.${member.state.role}`)),
  h('small', null, timerText(member)));

/** @param {{member: Member, before: Member}} props */
export const Fields = ({ member, before }) => h('dl', null,
  member.state.fields.map(({ key, value }) => {
    const isNew = before.state.fields.find(field => field.key === key)?.value !== value;
    return h('div', { class: isNew ? 'changed' : '', 'data-field': key }, h('dt', null, fieldName(key)), h('dd', null, valueText(value)));
  }),
  member.pendingWrites > 0 && h('div', { class: 'pending' }, h('dt', null, t('pendingWrites')), h('dd', null, member.pendingWrites)));

/** @param {LogCell[]} log @param {number[]} columns @param {LogCell[]} before */
const cellsOf = (log, columns, before) => columns.map(index => {
  const cell = log.find(other => other.index === index);
  if (!cell) return log[0]?.state === 'snapshot' && index < log[0].index ? null : h('td', { class: 'slot' });
  return h('td', { class: 'slot', colSpan: cell.state === 'snapshot' ? index - columns[0] + 1 : 1 }, h(Cell, { cell, before }));
});

/** Shows an entry of a log, and marks it if the earlier log differs. @param {{cell: LogCell, before: LogCell[]}} props */
export function Cell({ cell, before }) {
  const old = before.find(other => other.index === cell.index);
  const isNew = old?.value !== cell.value || old.state !== cell.state || old.term !== cell.term;
  return h('span', { class: `cell ${cell.state} ${isNew ? 'changed' : ''}`, title: t(`cell.${cell.state}`) },
    h('b', null, valueText(cell.value)),
    h('span', { class: 'visually-hidden' }, ` (${t(`cell.${cell.state}`)}) `),
    cell.term && h('small', { class: `term color${cell.color % 5}` }, cell.term));
}
