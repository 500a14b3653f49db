import { Fragment, h } from 'preact';
import { bytes, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { Select } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { kindTitle, primitiveKey, primitiveLink } from '../coordination/links.js';
import { Unavailable, setFilter } from '../coordination/listing.js';
import { CreateButton } from '../maps/create.js';
import { readPage } from '../maps/requests.js';
import { Footer, NoMatches, Search, searchOf, textMatches } from '../maps/search.js';
import { kinds } from './kinds.js';
import { MemoryUsage } from './memory.js';

/** @typedef {import('../../lib/responses.js').Primitive & {group: string}} Listed */

/**
 * Lists the primitives of all groups, or only the maps.
 * @param {import('../../lib/types.js').ViewProps & {onlyMaps?: boolean}} props
 */
export function PrimitiveList({ params, status, onlyMaps }) {
  const { group } = params, query = { group: group ?? '*', kind: onlyMaps ? 'map' : params.kind, ...searchOf(params) };
  const shown = status.groups.filter(({ name }) => !group || name === group), noun = onlyMaps ? 'map' : 'primitive';
  const partitions = shown.reduce((sum, one) => sum + one.partitions, 1);
  /** @type {import('../../lib/poll.js').Poll<import('../maps/requests.js').Page<Listed>>} */
  const poll = usePoll(signal => readPage('api/primitives', 'primitives', query, signal, partitions), [query]);
  const groups = [['', 'All'], ...['default', ...status.groups.map(({ name }) => name)].map(name => [name, name])];
  const title = onlyMaps ? 'Maps' : 'All data';
  return h(Fragment, null,
    h(PageHeader, { title, description: `${onlyMaps ? 'Keys and values' : 'Everything'} that applications store in the cluster.` },
      !onlyMaps && h(Select, {
        label: 'Kind', inline: true, value: params.kind ?? '', onChange: setFilter('kind'),
        options: [['', 'All'], ...Object.keys(kinds).map(kind => [kind, kindTitle(kind)])],
      }),
      status.groups.length > 0 && h(Select, {
        label: 'Group', inline: true, value: group ?? '', options: groups, onChange: setFilter('group'),
      }),
      onlyMaps && !(group && shown[0]?.protocol === 'gossip') && h(CreateButton, { group: group === 'default' ? undefined : group })),
    h(Card, null,
      h(Search, { label: onlyMaps ? 'Map name' : 'Name', params, options: textMatches }),
      loaded(poll, page => [
        h(Unavailable, { partitions: page.unavailable }),
        table({
          label: title, rows: page.rows, key: primitiveKey,
          columns: [
            { title: 'Name', cell: primitiveLink },
            ...onlyMaps ? [] : [{ title: 'Kind', cell: (/** @type {Listed} */ one) => kindTitle(one.kind) }],
            ...status.groups.length === 0 ? [] : [{ title: 'Group', cell: (/** @type {Listed} */ one) => h(Name, { text: one.group }) }],
            { title: 'Entries', kind: 'number', cell: one => number(one.count) },
            { title: 'Size', kind: 'number', cell: one => bytes(one.bytes) },
          ],
          empty: params.q || params.from ? h(NoMatches, { params, next: page.next })
            : h(Empty, { title: `No ${noun}s to show` }, `A ${noun} is listed if it has entries and you have permission to read it.`),
        }),
        h(Footer, { page, one: noun }),
      ])),
    !onlyMaps && h(MemoryUsage, null));
}
