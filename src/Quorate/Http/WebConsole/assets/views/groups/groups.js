import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { bytes, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href } from '../../lib/route.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { Pager, table } from '../../ui/table.js';
import { GroupPage } from './group.js';
import { Condition, Trouble, isGossip } from './summary.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Groups = ({ params: { group, from, show }, status }) => h(Fragment, null,
  status.members.filter(member => member.lowSpace).map(({ id }) =>
    h(Notice, { key: id, tone: 'warning', title: `The disk of member ${id} is full` },
      'Its replicas on disk fall behind when clients write. ', h('a', { href: href('overview') }, 'See what to do'))),
  group ? h(GroupPage, { key: group, name: group, from, onlyProblems: show === 'problems' }) : h(GroupList, { from }));

/** @param {{from?: string}} props */
function GroupList({ from }) {
  /** @type {import('../../lib/poll.js').Poll<import('./types.js').GroupList>} */
  const poll = usePoll(signal => requestJson('api/topology', { query: { from, limit: 50 }, signal }), [from]);
  return h(Fragment, null,
    h(PageHeader, { title: 'Groups', description: 'Select a group to see which members lead and hold its partitions.' }),
    loaded(poll, ({ groups }) => h(Fragment, null,
      h(Card, { title: 'All groups' }, groupTable(groups)),
      !from && groups.length === 1 && h(Empty, { title: 'All data is in the default group' },
        'To spread data over several leaders, run ', h('code', null, 'quorate groups create NAME'), '.'))),
    h(Pager, { next: poll.data?.next }),
    poll.data?.groups.map(group => h(Trouble, { key: group.name, group })));
}

/** @param {import('./types.js').Group[]} rows */
const groupTable = rows => table({
  label: 'Groups', rows, key: group => group.name, empty: h(Empty, { title: 'No more groups' }),
  columns: [
    { title: 'Group', cell: ({ name }) => h('a', { href: href('groups', { group: name }) }, h(Name, { text: name })) },
    { title: 'State', cell: group => h(Condition, { group }) },
    { title: 'Protocol', cell: group => group.protocol },
    { title: 'Storage', cell: group => group.storage },
    { title: 'Partitions', kind: 'number', cell: group => isGossip(group) ? 'None' : number(group.partitions) },
    { title: 'Replicas', kind: 'number', cell: group => number(group.replicas) },
    { title: 'Size', kind: 'number', cell: group => bytes(group.bytes) },
  ],
});
