import { h } from 'preact';
import { number } from '../../lib/format.js';
import { hasLeaders, isGossip } from './summary.js';

/** @import { Group, Replica } from './types.js' */
/** @typedef {Replica['role'] | NonNullable<Replica['move']>} Kind */

const ring = 'M6 2a4 4 0 1 0 0 8a4 4 0 0 0 0-8', star = 'M6 1l1.5 3.2 3.5.5-2.5 2.4.6 3.5L6 9l-3.1 1.6.6-3.5L1 4.7l3.5-.5z';

/**
 * Each kind has its own shape and label, so color is never the only difference.
 * @type {Record<Kind, [label: string, tone: import('../../ui/layout.js').Tone, shape: string, meaning: string]>}
 */
const kinds = {
  leader: ['Leader', 'accent', star, 'Orders the writes of the partition.'],
  follower: ['Follower', 'neutral', ring, 'Has a copy and can take over.'],
  peer: ['Peer', 'neutral', 'M2 2h8v8H2z', 'Has a copy and accepts writes.'],
  learner: ['Learner', 'neutral', 'M6 1l5 5-5 5-5-5z', 'Receives a copy, but does not vote.'],
  joining: ['Joining', 'ok', 'M6 2v8M2 6h8', 'The replica is moving to this member.'],
  leaving: ['Leaving', 'accent', 'M1 6h9M7 3l3 3-3 3', 'The replica is moving off this member.'],
  behind: ['Catching up', 'warning', 'M2 2l3 4-3 4M7 2l3 4-3 4', 'Has yet to catch up with the others.'],
  waiting: ['Waiting', 'warning', 'M3 1h6L3 11h6z', 'Cannot serve without a leader or a quorum.'],
  'no-vote': ['No vote', 'warning', `${ring}M3 9l6-6`, 'Does not count until it has all the data again.'],
  silent: ['Silent', 'warning', 'M4 2v8M8 2v8', 'The member has stopped reporting.'],
  closed: ['Closed', 'error', 'M6 1v6M6 10v.5', 'Stopped after damage or a fault.'],
  missing: ['Missing', 'error', 'M2 2l8 8M10 2l-8 8', 'The member cannot be reached.'],
  unknown: ['Unknown', 'neutral', 'M4 3.5a2 2 0 1 1 2 2V7M6 10v.5', 'There is no reliable report of its role.'],
};

/** @type {Record<string, Partial<Record<Kind, string>> | undefined>} */
const protocolLabels = {
  'primary-backup': { leader: 'Primary', follower: 'Backup', 'no-vote': 'Out of sync' },
  pbft: { leader: 'Primary', follower: 'Backup' },
};

/** @type {(group: Group, kind: Kind) => import('preact').ComponentChild} */
const chip = (group, kind) => {
  const [standard, tone, shape, meaning] = kinds[kind], label = protocolLabels[group.protocol]?.[kind] ?? standard;
  return h('span', { class: `replica-chip ${tone}`, 'data-kind': kind, title: `${label}: ${meaning}` },
    h('svg', { viewBox: '0 0 12 12', 'aria-hidden': true }, h('path', { d: shape })), h('span', null, label));
};

/** @param {{group: Group, replica?: Replica}} props */
export function ReplicaCell({ group, replica }) {
  if (!replica) return h('span', { class: 'visually-hidden' }, 'No replica');
  const { role, move, lag } = replica;
  return h('div', { class: 'replica' },
    !(move && role === 'learner') && chip(group, role),
    move && chip(group, move),
    lag ? h('small', { class: 'replica-note warning' }, `${number(lag)} behind`) : null,
    lag === undefined && role === 'follower' && h('small', null, 'Lag unknown'));
}

/** @param {{group: Group}} props */
export function Legend({ group }) {
  const unused = isGossip(group) ? ['leader', 'follower', 'learner', 'joining', 'leaving', 'waiting', 'no-vote']
    : hasLeaders(group) ? ['peer'] : ['leader', 'follower'];
  const used = /** @type {Kind[]} */ (Object.keys(kinds)).filter(kind => !unused.includes(kind));
  return h('details', { class: 'replica-legend' },
    h('summary', null, 'Legend'),
    h('dl', null, used.map(kind => h('div', null, h('dt', null, chip(group, kind)), h('dd', null, kinds[kind][3])))),
    h('p', null, isGossip(group) ? 'A gossip group has no log, so there is no lag to count.'
      : '“Behind” counts the log entries that another replica had applied two seconds ago, and that this one has not reported. '
        + 'An empty cell means that the member holds no replica. The totals of each member cover all pages.'));
}
