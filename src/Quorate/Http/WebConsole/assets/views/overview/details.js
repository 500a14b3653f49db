import { h } from 'preact';
import { bytes, count, duration, number, sentence, withRanges } from '../../lib/format.js';
import { href } from '../../lib/route.js';
import { Badge, Card, Facts, Name } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { timeOf } from './members.js';
import { kindOf } from './report.js';

/** @import { Group, Status } from '../../lib/types.js' */

const maxGroups = 10;

/** @param {{report: import('./types.js').Report}} props */
export const Events = ({ report }) => h(Card, { title: 'Recent events', actions: h('small', null, 'As seen by this member') },
  h('ol', { class: 'overview-events', tabIndex: 0, 'aria-label': 'Recent events' },
    report.events.toReversed().map(({ time, level, text }) => h('li', { key: time + text, class: level === 'info' ? 'accent' : level },
      h('span', null, withRanges(text)), h('small', null, timeOf(time, report.time))))));

/** @param {Status} status */
function dataOf({ defaultGroupBytes, dataBytes, groups }) {
  const own = defaultGroupBytes ?? dataBytes, total = bytes(groups.reduce((sum, group) => sum + (group.dataBytes ?? 0), own));
  return [
    groups.some(group => group.dataBytes == null) ? `At least ${total}` : total,
    groups.length > 0 && h('small', null, `${bytes(own)} in the default group`),
  ];
}

/** @param {{status: Status}} props */
export function Details({ status }) {
  const kind = kindOf(status), hasLog = kind === 'log';
  const safety = status.safeToStop ? 'Yes' : ['No', h('small', null, withRanges(status.whyNotSafeToStop))];
  /** @type {[string, import('preact').ComponentChildren][]} */
  const items = [
    ['Cluster ID', kind !== 'ring' && h('code', null, status.cluster)],
    ['Protocol', status.protocol],
    [hasLog ? 'Term' : 'Ring', kind !== 'registers' && number(status.term)],
    ['Storage', kind !== 'ring' && status.storage],
    ['Data in the cluster', hasLog && dataOf(status)],
    ['Znodes', hasLog && number(status.nodes)],
    ['Sessions in the cluster', hasLog && number(status.sessions)],
    ['Client address', hasLog && status.zooKeeper],
    ['Version', status.version],
    ['Rollback', status.rollback && sentence(status.rollback.summary)],
    ['Uptime of this member', duration(status.uptimeSeconds)],
    ['Safe to stop this member', hasLog && safety],
    ['Certificate expires', status.certificateExpiry?.slice(0, 10)],
  ];
  const links = [['health', 'Health'], ['metrics', 'Metrics'], ['api/status', 'Status as JSON']];
  return h(Card, { title: 'Details', actions: links.map(([path, text]) => h('small', null, h('a', { href: path }, text))) },
    h(Facts, { items: items.filter(([, value]) => value) }));
}

/** @param {Group} group */
const stateOf = ({ condition, moving, silent, trouble }) => [
  h(Badge, { tone: condition === 'serving' ? 'ok' : condition === 'unavailable' ? 'error' : 'warning' },
    condition === 'making' ? 'Creating' : condition.charAt(0).toUpperCase() + condition.slice(1)),
  h('small', null,
    [moving && `${moving} moving`, silent && `${silent} unavailable on this member`, withRanges(trouble)].filter(Boolean).join('; ')),
];

/** @param {{status: Status}} props */
export const Groups = ({ status: { groups } }) => h(Card, {
  title: 'Partition groups', actions: groups.length > maxGroups && h('a', { href: href('groups') }, `All ${count(groups.length, 'group')}`),
}, table({
  label: 'Partition groups', key: group => group.name,
  rows: groups.toSorted((a, b) => Number(a.condition === 'serving') - Number(b.condition === 'serving')).slice(0, maxGroups),
  columns: [
    {
      title: 'Group',
      cell: ({ name }) => h('a', { class: 'overview-group', href: href('groups', { group: name }) }, h(Name, { text: name })),
    },
    { title: 'Protocol', cell: group => group.protocol },
    { title: 'State', cell: stateOf },
    { title: 'Partitions', kind: 'number', cell: group => number(group.partitions) },
    { title: 'Replicas here', kind: 'number', cell: group => number(group.held) },
    { title: 'Led here', kind: 'number', cell: group => number(group.led) },
    { title: 'Data', kind: 'number', cell: group => bytes(group.dataBytes) },
  ],
}));
