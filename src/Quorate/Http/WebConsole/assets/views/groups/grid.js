import { h } from 'preact';
import { bytes, count, number } from '../../lib/format.js';
import { Badge } from '../../ui/layout.js';
import { ReplicaCell } from './replica.js';
import { hasLeaders, isGossip } from './summary.js';

/** @import { Grid, MemberTotals, Partition } from './types.js' */

/** @type {Record<Partition['state'], [string, import('../../ui/layout.js').Tone]>} */
const states = {
  healthy: ['Healthy', 'ok'], unknown: ['Unknown', 'neutral'], moving: ['Moving', 'accent'], lagging: ['Lagging', 'warning'],
  'under-replicated': ['Under-replicated', 'warning'], unavailable: ['Unavailable', 'error'],
};

/** Beyond this number of members, a cell has space only for the symbol of its role. */
const maxLabeledMembers = 6;

/** @param {{grid: Grid}} props */
export const PartitionGrid = ({ grid }) => h('div', {
  class: grid.members.length > maxLabeledMembers ? 'partition-grid dense' : 'partition-grid',
  role: 'region', 'aria-label': 'Partitions by member', tabIndex: 0,
}, h('table', { style: { '--members': grid.members.length } },
  h('thead', null, h('tr', null,
    h('th', { scope: 'col' }, 'Partition'),
    grid.members.map(member => memberHeading(grid, member)),
    h('th', { scope: 'col' }, 'State'),
    h('th', { scope: 'col' }, 'Size'))),
  h('tbody', null, grid.partitions.map(partition => partitionRow(grid, partition)))));

/** @type {(grid: Grid, member: MemberTotals) => import('preact').ComponentChild} */
const memberHeading = ({ group }, { id, reachable, draining, replicas, leads, lag }) => h('th', { key: id, scope: 'col' },
  `Member ${id}`,
  h('small', null, replicas === 0 ? 'No replicas' : count(replicas, 'replica'),
    replicas > 0 && hasLeaders(group) && leads !== undefined && `, leads\u00a0${number(leads)}`),
  lag ? h('small', { class: 'replica-note warning' }, `${number(lag)} behind`) : null,
  !reachable && h('small', { class: 'replica-note error' }, 'Unreachable'),
  draining && h('small', { class: 'replica-note accent' }, 'Draining'));

/**
 * @param {Grid} grid
 * @param {Partition} partition
 */
function partitionRow({ group, members }, partition) {
  const [state, tone] = states[partition.state];
  return h('tr', { key: partition.number },
    h('th', { scope: 'row' }, isGossip(group) ? 'All data' : partition.number),
    members.map(({ id }) => h('td', { key: id }, h(ReplicaCell, { group, replica: partition.replicas.find(r => r.member === id) }))),
    h('td', null, h(Badge, { tone }, state), hasLeaders(group) && !partition.leader && h('small', null, 'No known leader')),
    h('td', { class: 'muted' }, bytes(partition.bytes)));
}
