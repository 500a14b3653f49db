import { h } from 'preact';
import { bytes, count, duration, number } from '../../lib/format.js';
import { kindOf } from './report.js';

/** @import { Props } from './types.js' */

export const memoryTones = { normal: undefined, high: 'warning', full: 'error' };

/** @param {Props} props */
export function Tiles(props) {
  const { status } = props, kind = kindOf(status);
  return h('div', { class: 'overview-tiles' },
    kind === 'ring' ? h(Tile, {
      title: 'On the ring', value: `${status.members.filter(member => member.voter).length} of ${status.members.length}`,
      note: 'A standalone ring needs no quorum and stores nothing',
    }) : h(Tolerance, props),
    kind === 'registers' && h(Tile, { title: 'Registers at this member', value: number(status.nodes), note: bytes(status.dataBytes) }),
    kind === 'log' && [h(Memory, props), h(Disk, props), h(Backup, props)]);
}

/** @param {{title: string, value: string, note: string, tone?: string, children?: import('preact').ComponentChildren}} props */
const Tile = ({ title, value, note, tone = '', children }) => h('section', { class: `card overview-tile ${tone}`, 'aria-label': title },
  h('h2', null, title), h('strong', null, value), children, h('small', null, note));

/** @param {{share: number}} props */
const Bar = ({ share }) => h('div', { class: 'overview-bar' }, h('span', { style: { width: `${Math.min(100, share * 100)}%` } }));

/** @param {Props} props */
function Tolerance({ status, report: { mayFail, hasQuorum } }) {
  const voters = status.members.filter(member => member.voter), connected = voters.filter(member => member.linked).length;
  const [value, tone] = mayFail == null || hasQuorum == null ? ['No cluster yet', 'warning']
    : !hasQuorum ? ['No quorum', 'error']
    : mayFail < 0 ? [status.serving ? 'Partly unavailable' : 'Not serving', 'error']
    : mayFail === 0 ? ['None may fail', voters.length > 1 ? 'warning' : '']
    : [`${count(mayFail, 'member')} may fail`];
  const cause = (mayFail ?? 0) >= 0 && voters.some(member => member.lowSpace) ? 'a member with a full disk does not count'
    : 'some data has too few current replicas';
  const limit = status.serving && (mayFail ?? 0) < (status.mayFail ?? 0) ? `, but ${cause}`
    : status.votersNeeded ? `, ${status.votersNeeded} needed` : '';
  return h(Tile, { title: 'Fault tolerance', value, tone, note: `${connected} of ${count(voters.length, 'voter')} connected${limit}` },
    h('div', { class: 'overview-voters' }, voters.map(member => h('span', { class: member.linked ? 'ok' : 'error' }))));
}

/** @param {Props} props */
function Memory({ status, report }) {
  const { memoryBytes: used, memoryBudget: budget, memoryLevel = 'normal' } = report.members.find(({ id }) => id === status.id) ?? {};
  const share = used && budget ? used / budget : 0;
  const note = budget ? `${share < 0.01 ? '<1' : Math.round(share * 100)}% of the ${bytes(budget)} budget` : 'Not measured';
  return h(Tile, { title: 'Data in this member', value: bytes(used), tone: memoryTones[memoryLevel], note }, h(Bar, { share }));
}

/** @param {Props} props */
function Disk({ status }) {
  const title = 'Disk of this member', { freeBytes: free, diskBytes: size } = status.members.find(({ id }) => id === status.id) ?? {};
  if (free == null || !size) return h(Tile, { title, value: '–', note: 'Not measured' });
  const share = 1 - free / size, [value, tone] = status.lowSpace ? ['Full', 'error'] : [`${bytes(free)} free`];
  return h(Tile, { title, value, tone, note: `${Math.round(share * 100)}% of ${bytes(size)} is in use` }, h(Bar, { share }));
}

/** @param {Props} props */
function Backup({ report }) {
  const title = 'Last backup', tone = report.advice.some(({ kind }) => kind.startsWith('backup')) ? 'warning' : '';
  const all = report.members.map(({ id, backup }) => ({ id, ...backup, newest: backup?.newest ?? 0 }));
  const last = all.toSorted((a, b) => b.newest - a.newest).at(0);
  const silent = all.filter(({ state }) => state === 'unknown' || state === 'starting').map(({ id }) => id);
  const doubt = silent.length > 0 ? `No report from ${silent.length > 1 ? 'members' : 'member'} ${silent.join(', ')}.` : '';
  const newest = Math.max(report.lastBackup ?? 0, last?.newest ?? 0);
  const schedule = last?.newest ? `Member ${last.id} backs up the cluster every ${duration((last.intervalMs ?? 0) / 1000)}.`
    : all.some(({ state }) => state === 'failed') ? 'The scheduled backup failed.'
    : doubt ? ''
    : all.some(({ state }) => state === 'ok') ? 'The schedule starts within two minutes.'
    : 'No schedule (backupDirectory).';
  const value = newest ? `${duration(Math.max(0, report.time - newest) / 1000)} ago` : doubt ? 'Unknown' : 'None known';
  const note = [schedule, doubt, 'Members forget manual backups if all stop at once.'].filter(Boolean).join(' ');
  return h(Tile, { title, value, note, tone });
}
