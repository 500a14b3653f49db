import { Fragment, h } from 'preact';
import { bytes, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href, navigate } from '../../lib/route.js';
import { GroupSelect } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { CreateButton } from './create.js';
import { readPage } from './requests.js';
import { Footer, NoMatches, Search, searchOf, textMatches } from './search.js';

/** @param {import('../../lib/types.js').ViewProps & {partitions?: number, isGossip: boolean}} props */
export function MapList({ params, status, partitions, isGossip }) {
  const { group } = params, query = { group, kind: 'map', ...searchOf(params) };
  /** @type {import('../../lib/poll.js').Poll<import('./requests.js').Page<{name: string, count: number, bytes: number}>>} */
  const poll = usePoll(signal => readPage('api/primitives', 'primitives', query, signal, partitions), [query]);
  return h(Fragment, null,
    h(PageHeader, { title: 'Maps', description: 'Keys and values that applications store in the cluster.' },
      h(GroupSelect, { status, value: group, onChange: other => navigate('maps', { group: other }) }),
      !isGossip && h(CreateButton, { group })),
    h(Card, null,
      h(Search, { label: 'Map name', params, options: textMatches }),
      loaded(poll, page => [
        table({
          label: 'Maps', rows: page.rows, key: map => map.name,
          columns: [
            { title: 'Name', cell: ({ name }) => h('a', { href: href('maps', { group, name }) }, h(Name, { text: name })) },
            { title: 'Entries', kind: 'number', cell: map => number(map.count) },
            { title: 'Size', kind: 'number', cell: map => bytes(map.bytes) },
          ],
          empty: params.q || params.from ? h(NoMatches, { params, next: page.next })
            : h(Empty, { title: 'No maps in this group' }, 'A map is listed if it has entries and you have permission to read it.'),
        }),
        h(Footer, { page, one: 'map' }),
      ])));
}
