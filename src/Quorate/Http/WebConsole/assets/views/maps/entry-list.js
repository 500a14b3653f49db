import { Fragment, h } from 'preact';
import { useRef } from 'preact/hooks';
import { bytes, duration } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href, navigate } from '../../lib/route.js';
import { Button } from '../../ui/controls.js';
import { ErrorNotice, loaded, useAction } from '../../ui/feedback.js';
import { Badge, Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { fromBase64 } from '../../values/bytes.js';
import { ValuePreview } from '../../values/preview.js';
import { Unavailable } from '../coordination/listing.js';
import { confirmDelete, exportPage } from './actions.js';
import { CreateButton } from './create.js';
import { readPage } from './requests.js';
import { Footer, NoMatches, Search, keyMatches, searchOf, textMatches } from './search.js';
import { SelectionBar, idOf, useSelection } from './selection.js';

/** @import { Params } from '../../lib/route.js' */
/** @import { ListedEntry, MapId, Page } from './requests.js' */
/** @import { Selection } from './selection.js' */

/** @param {{map: MapId, params: Params, trail: Parameters<typeof PageHeader>[0]['trail']}} props */
export function EntryList({ map, params, trail }) {
  const query = { ...map, ...searchOf(params) }, exporting = useAction(), selection = useSelection(query);
  /** @type {import('../../lib/poll.js').Poll<Page<ListedEntry>>} */
  const poll = usePoll(signal => readPage('api/entries/', 'entries', query, signal), [query]);
  const lastKeyType = useRef(poll.data?.keyType); // keeps the controls unchanged while another page loads
  if (poll.data) lastKeyType.current = poll.data.keyType;
  const keyType = lastKeyType.current, isText = !keyType || keyType === 'string';
  const onExport = () => exporting.run(() => poll.data && exportPage(map, poll.data));
  const title = h('span', { class: 'map-title' }, h(Name, { text: map.name }));
  return h(Fragment, null,
    h(PageHeader, { title, description: !isText && `The keys are of type ${keyType}.`, trail },
      h(Button, { onClick: () => navigate('maps', { ...map, show: 'history' }) }, 'History'),
      h(Button, { disabled: exporting.busy || !poll.data?.rows.length, onClick: onExport }, 'Export page'),
      h(CreateButton, { ...map, keyType })),
    h(ErrorNotice, { error: exporting.error }),
    h(Card, null,
      h(Search, { label: 'Find keys', params, options: isText ? [...textMatches, ...keyMatches] : keyMatches }),
      loaded(poll, page => [
        h(Unavailable, { partitions: page.unavailable }),
        h(SelectionBar, { map, rows: page.rows, selection }),
        entryTable(map, params, page, selection),
        h(Footer, { page, one: 'entry', many: 'entries' }),
      ])));
}

/** @param {MapId} map @param {Params} params @param {Page<ListedEntry>} page @param {Selection} selection */
const entryTable = (map, params, { rows, next, unavailable }, selection) => table({
  label: 'Entries', rows, key: idOf,
  columns: [
    { title: 'Key', cell: entry => keyCell(params, entry, selection) },
    { title: 'Value', cell: ({ preview, size }) => h(ValuePreview, { bytes: fromBase64(preview), size }) },
    { title: 'Size', kind: 'number', cell: entry => bytes(entry.size) },
    {
      title: 'Actions', kind: 'actions',
      cell: entry => h(Button, {
        kind: 'danger', label: `Delete ${entry.key}`, onClick: () => confirmDelete(map, entry, fromBase64(entry.preview)),
      }, 'Delete'),
    },
  ],
  empty: params.q || params.from ? h(NoMatches, { params, next })
    : unavailable?.length ? h(Empty, { title: 'No entries in the partitions that responded' })
      : h(Empty, { title: 'This map has no entries' }, 'Adding the first entry creates the map.'),
});

/** @param {Params} params @param {ListedEntry} entry @param {Selection} selection */
const keyCell = (params, { key, keyType, ephemeral, remainingMs }, selection) => h('div', { class: 'row map-key' },
  h('input', {
    type: 'checkbox', 'aria-label': `Select ${key}`,
    checked: selection.has({ key, keyType }), onChange: () => selection.toggle({ key, keyType }),
  }),
  h('a', { href: href('maps', { ...params, key, keyType }) }, h(Name, { text: key })),
  keyType === 'bytes' && h(Badge, null, 'binary key'),
  ephemeral && h(Badge, { tone: 'accent' }, 'ephemeral'),
  remainingMs !== undefined && h(Badge, null, `expires in ${duration(remainingMs / 1000)}`));
