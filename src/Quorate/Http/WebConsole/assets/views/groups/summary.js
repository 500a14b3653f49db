import { h } from 'preact';
import { bytes, count, number, sentence } from '../../lib/format.js';
import { Notice } from '../../ui/feedback.js';
import { Badge, Facts } from '../../ui/layout.js';

/** @import { Group } from './types.js' */

const conditions = { making: 'Being created', serving: 'Serving', degraded: 'Degraded', unavailable: 'Unavailable', deleting: 'Deleting' };

/** @param {Group} group */
export const isGossip = group => group.protocol === 'gossip';

/** @param {Group} group */
export const hasLeaders = group => !isGossip(group) && group.protocol !== 'totem';

/** @param {{group: Group}} props */
export const Condition = ({ group: { condition, level, moving } }) => h('span', { class: 'row' },
  h(Badge, { tone: level === 'error' ? level : condition === 'serving' ? 'ok' : 'neutral' }, conditions[condition]),
  level === 'warning' && h(Badge, { tone: level }, 'Needs attention'),
  moving > 0 && h(Badge, { tone: 'accent' }, `${number(moving)} moving`));

/** @param {{group: Group}} props */
export function GroupFacts({ group }) {
  /** @type {[string, string][]} */
  const items = [
    ['Protocol', group.protocol + (group.asynchronous ? ', asynchronous' : '')],
    ['Storage', group.storage],
    ['Partitions', isGossip(group) ? 'None' : number(group.partitions) + (group.byKey ? ', by key' : '')],
    ['Replicas', number(group.replicas)],
    ['Size of one copy', group.bytes === undefined ? 'Unknown' : bytes(group.bytes)],
  ];
  if (group.labels) items.push(['Required labels', group.labels]);
  return h(Facts, { items });
}

/**
 * Shows what is wrong with a group and what to do, in the member's words.
 * @param {{group: Group}} props
 */
export function Trouble({ group: { name, level, unavailable, trouble, advice } }) {
  if (!trouble && advice.length === 0) return null;
  const title = unavailable > 0 ? `Group ${name} has ${count(unavailable, 'unavailable partition')}`
    : level === 'ok' ? `Group ${name}` : `Group ${name} needs attention`;
  return h(Notice, { tone: level === 'ok' ? 'neutral' : level, title },
    trouble && h('p', null, withCommands(sentence(trouble))),
    advice.length > 0 && h('ul', { class: 'group-advice', 'aria-label': 'What to do' },
      advice.map(text => h('li', null, withCommands(text)))));
}

/** @param {string} text */
const withCommands = text => text.split('`').map((part, index) => index % 2 === 0 ? part : h('code', null, part));
