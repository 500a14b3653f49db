import { h } from 'preact';
import { href, route, setParams } from '../lib/route.js';
import { Button } from './controls.js';

/** @import { ComponentChildren as Content } from 'preact' */

/**
 * Renders a table. On a narrow screen, each row becomes a block of labeled values.
 * @template T
 * @param {object} table
 * @param {string} table.label The name for screen readers.
 * @param {T[]} table.rows
 * @param {(row: T) => string | number} table.key Identifies a row, so that a refresh keeps its elements and the focus.
 * @param {{title: string, cell: (row: T) => Content, kind?: 'number' | 'actions'}[]} table.columns
 * @param {Content} [table.empty] What to show if there are no rows.
 */
export const table = ({ label, rows, key, columns, empty }) => rows.length === 0 ? empty : h('div', { class: 'table' },
  h('table', { 'aria-label': label },
    h('thead', null, h('tr', null, columns.map(({ title, kind }) =>
      h('th', { scope: 'col', class: kind }, kind === 'actions' ? h('span', { class: 'visually-hidden' }, title) : title)))),
    h('tbody', null, rows.map(row => h('tr', { key: key(row) },
      columns.map(({ title, cell, kind }) => h('td', { class: kind, 'data-label': title }, h('div', null, cell(row)))))))));

/**
 * The cursor of the preceding page, by the link of each page that was reached with Next. The API can only page forward.
 * @type {Map<string, string | undefined>}
 */
const previous = new Map();

/**
 * Pages through a list whose cursor is a parameter of the URL. The children describe the current page.
 * @param {{next?: string | number | null, param?: string, children?: Content}} props
 */
export function Pager({ next, param = 'from', children }) {
  const { page, params } = route.value, from = params[param], here = href(page, params);
  const forward = () => {
    previous.set(href(page, { ...params, [param]: next }), from);
    setParams({ [param]: next });
  };
  const hasPages = from !== undefined || next != null;
  return !hasPages && !children ? null : h('div', { class: 'pager' },
    h('span', { class: 'muted' }, children),
    hasPages && h('div', { class: 'row' },
      h(Button, { disabled: from === undefined, onClick: () => setParams({ [param]: undefined }) }, 'First'),
      h(Button, { disabled: !previous.has(here), onClick: () => setParams({ [param]: previous.get(here) }) }, 'Previous'),
      h(Button, { disabled: next == null, onClick: forward }, 'Next')));
}
