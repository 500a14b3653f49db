import { h } from 'preact';
import { bytes, clock, count, dateTime, number } from '../../lib/format.js';
import { Badge, Card } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { kindOf } from './report.js';
import { memoryTones } from './tiles.js';

/** @import { Member, Status } from '../../lib/types.js' */
/** @typedef {Member & Partial<import('./types.js').Details>} Row */

/** @type {(time: number, now: number) => string} */
export const timeOf = (time, now) => dateTime(time).slice(0, 10) === dateTime(now).slice(0, 10) ? clock(time) : dateTime(time);

/** @type {(text: string, note?: string | false, tone?: string | false | null) => import('preact').ComponentChildren} */
const noted = (text, note, tone) => [tone ? h('span', { class: `badge ${tone}` }, text) : text, note && h('small', null, note)];

/**
 * The columns that are shown if any member reports their field.
 * @type {{title: string, field: keyof Row, kind?: 'number', cell: (row: Row) => import('preact').ComponentChildren}[]}
 */
const optional = [
  { title: 'Version', field: 'version', cell: row => h('span', { title: row.version ?? '' }, row.version?.split(/[+ ]/)[0] ?? '–') },
  {
    title: 'Lag', field: 'applied', kind: 'number',
    cell: ({ behind, applied, lags }) =>
      noted(behind == null ? '–' : count(behind, 'entry', 'entries'), applied != null && `applied ${number(applied)}`, lags && 'warning'),
  },
  { title: 'Requests/s', field: 'requestsPerSecond', kind: 'number', cell: row => number(row.requestsPerSecond) },
  { title: 'Connections', field: 'connections', kind: 'number', cell: row => number(row.connections) },
  {
    title: 'Previous secret', field: 'previousSecretConnections', kind: 'number',
    cell: ({ previousSecretConnections: connections, previousSecretUsedAt: at }) =>
      noted(connections == null ? 'Unknown' : count(connections, 'connection'), at != null && `last login ${dateTime(Date.parse(at))}`),
  },
  {
    title: 'Memory', field: 'memoryBytes', kind: 'number',
    cell: ({ memoryBytes, memoryBudget, memoryLevel = 'normal' }) =>
      noted(bytes(memoryBytes), memoryBudget != null && `of ${bytes(memoryBudget)}`, memoryTones[memoryLevel]),
  },
  {
    title: 'Free disk', field: 'freeBytes', kind: 'number',
    cell: ({ lowSpace, freeBytes, diskBytes }) => lowSpace ? noted('Full', `${bytes(freeBytes)} free`, 'error')
      : noted(bytes(freeBytes), diskBytes != null && `of ${bytes(diskBytes)}`),
  },
];

/** @param {import('./types.js').Props} props */
export function Members({ status, report }) {
  /** @type {Row[]} */
  const rows = status.members.map(member => ({
    ...member, ...report.members.find(({ id }) => id === member.id),
    behind: report.hasQuorum ? member.behind : null, // a member that is cut off does not know what has been committed
  }));
  return h(Card, { title: 'Members' }, table({
    label: 'Members', rows, key: row => row.id,
    columns: [
      { title: 'Member', cell: row => nameOf(status, row) },
      { title: 'Role', cell: row => row.linked ? roleOf(status, row) : absenceOf(row, report.time) },
      ...optional.filter(({ field }) => rows.some(row => row[field] != null)),
    ],
  }));
}

/** @type {(status: Status, row: Row) => import('preact').ComponentChildren} */
const nameOf = (status, { id, console, address, labels }) => [
  id === status.id ? h('span', { class: 'overview-self' }, h('strong', null, `Member ${id}`), ' (this one)')
    : console ? h('a', { href: console }, `Member ${id}`) : `Member ${id}`,
  h('small', null, [address, labels].filter(Boolean).join(' · ')),
];

/** @type {(row: Row, now: number) => import('preact').ComponentChildren} */
const absenceOf = ({ since, missingSince, why }, now) => [
  noted('Missing', `since ${timeOf(since ? Date.parse(since) : missingSince ?? now, now)}`, 'error'), h('small', null, why),
];

/**
 * @param {Status} status
 * @param {Row} row
 */
function roleOf(status, { id, voter }) {
  const hasLeader = kindOf(status) === 'log' && status.protocol !== 'totem' && status.leader !== 0;
  if (id === status.id && !status.serving) return noted('Not serving', status.role, 'error');
  if (kindOf(status) === 'ring') return voter ? h(Badge, null, 'On the ring') : h(Badge, { tone: 'warning' }, 'Not on the ring');
  if (hasLeader && id === status.leader) return h(Badge, { tone: 'accent' }, status.protocol === 'pbft' ? 'Primary' : 'Leader');
  if (status.withoutVote.includes(id)) return h(Badge, { tone: 'warning' }, 'No vote yet');
  return h(Badge, null, !voter ? 'Learner' : hasLeader && status.protocol !== 'pbft' ? 'Follower' : 'Voter');
}
