import { Fragment, h } from 'preact';
import { useRef } from 'preact/hooks';
import { requestJson } from '../../lib/api.js';
import { count, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href, setParams } from '../../lib/route.js';
import { Select } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { Pager } from '../../ui/table.js';
import { PartitionGrid } from './grid.js';
import { Legend } from './replica.js';
import { Condition, GroupFacts, Trouble, isGossip } from './summary.js';

/** @import { Grid } from './types.js' */

/** @param {{name: string, from?: string, onlyProblems: boolean}} props */
export function GroupPage({ name, from, onlyProblems }) {
  const query = { group: name, problems: onlyProblems || undefined, from, limit: 64 };
  /** @type {import('../../lib/poll.js').Poll<Grid>} */
  const poll = usePoll(signal => requestJson('api/topology/partitions', { query, signal }), [query]);
  // The previous page stays while the next one loads, so that the controls keep their place and the focus.
  const shown = useRef(poll);
  if (poll.data || poll.error) shown.current = poll;
  const group = shown.current.data?.group;
  return h(Fragment, null,
    h(PageHeader, { title: h(Name, { text: group?.name ?? name }), trail: [{ label: 'Groups', href: href('groups') }] },
      group && h(Condition, { group })),
    loaded(shown.current, grid => h(Fragment, null,
      h(Trouble, { group: grid.group }),
      h(Card, null, h(GroupFacts, { group: grid.group })),
      h(Partitions, { grid, view: JSON.stringify(query), onlyProblems, next: poll.data?.next }))));
}

/**
 * A new `view` (another page or filter) scrolls the grid back to its first row.
 * @param {{grid: Grid, view: string, onlyProblems: boolean, next?: string}} props
 */
function Partitions({ grid, view, onlyProblems, next }) {
  const { group, partitions } = grid;
  if (group.condition === 'making') return h(Empty, { title: 'The partitions appear when the group is ready' });
  if (group.condition === 'deleting') return h(Empty, { title: 'The group is being deleted' });
  const hasMany = group.partitions > 1 && !isGossip(group);
  const filter = (hasMany || onlyProblems) && h(Select, {
    label: 'Show', inline: true, value: onlyProblems ? 'problems' : '',
    options: [['', 'All partitions'], ['problems', `Problems and moves (${number(group.problems)})`]],
    onChange: show => setParams({ show: show || undefined, from: undefined }),
  });
  const empty = onlyProblems && group.problems === 0 ? 'All partitions are healthy' : 'No more partitions';
  return h(Card, { title: isGossip(group) ? 'Copies' : 'Partitions', actions: filter },
    h(Legend, { group }),
    partitions.length === 0 ? h(Empty, { title: empty }) : h(PartitionGrid, { key: view, grid }),
    h(Pager, { next }, hasMany && `Showing ${number(partitions.length)} of ${count(group.partitions, 'partition')}`));
}
