import { Fragment, h } from 'preact';
import { request, requestJson } from '../../lib/api.js';
import { bytes, number } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href, navigate } from '../../lib/route.js';
import { Button } from '../../ui/controls.js';
import { confirmAction } from '../../ui/dialog.js';
import { loaded, toast } from '../../ui/feedback.js';
import { Badge, Card, Empty, Facts, Name, PageHeader } from '../../ui/layout.js';
import { Pager, table } from '../../ui/table.js';
import { fromBase64 } from '../../values/bytes.js';
import { ValuePreview, ValueView } from '../../values/preview.js';
import { kindText, kindTitle } from '../coordination/links.js';
import { Unavailable } from '../coordination/listing.js';
import { BYTES_PER_SECOND, PAGE_SIZE } from '../maps/requests.js';
import { kinds } from './kinds.js';

/** @import { EntryDetails, EntryPage, PrimitivePage as Listing } from '../../lib/responses.js' */
/** @typedef {{group?: string, kind: string, name: string}} PrimitiveId */

/**
 * Shows a primitive that has no view of its own.
 * @param {{id: PrimitiveId, params: import('../../lib/route.js').Params}} props
 */
export function PrimitivePage({ id, params }) {
  const { group, kind, name } = id, layout = Object.hasOwn(kinds, kind) ? kinds[kind] : {};
  /** @type {import('../../lib/poll.js').Poll<Listing>} */
  const poll = usePoll(signal =>
    requestJson('api/primitives', { query: { group, kind, prefix: name, limit: 1, partial: true }, signal }), [id]);
  const found = poll.data?.primitives.find(one => one.name === name);
  const mayDelete = kind !== 'id-generator' && kind !== 'barrier', mayPurge = kind === 'id-generator' || kind === 'log';
  return h(Fragment, null,
    h(PageHeader, { title: h(Name, { text: name }), description: layout.note, trail: [{ label: 'All data', href: href('data') }] },
      mayDelete && h(Button, { kind: 'danger', disabled: !found, onClick: () => confirmDelete(id) }, 'Delete'),
      mayPurge && h(Button, { kind: 'danger', disabled: !found, onClick: () => confirmDelete(id, true) }, 'Purge')),
    loaded(poll, page => h(Card, null, !found && !page.unavailable?.length
      ? h(Empty, { title: `This ${kindText(kind)} is empty` }, 'It stores nothing, or you have no permission to read it.')
      : h(Facts, {
        items: [
          ['Kind', kindTitle(kind)], ['Group', h(Name, { text: group ?? 'default' })],
          ['Entries', number(found?.count)], ['Size', bytes(found?.bytes)],
        ],
      }))),
    layout.value && h(Contents, { id, from: params.from }));
}

/** @param {{id: PrimitiveId, from?: string}} props */
function Contents({ id, from }) {
  const { key, value = '', isSingle } = kinds[id.kind];
  const poll = usePoll(async signal => {
    /** @type {EntryPage} */
    const page = await requestJson('api/entries/', { query: { ...id, from, limit: PAGE_SIZE, partial: true }, signal });
    return { ...page, refreshSeconds: Math.max(2, (page.bytesRead ?? 0) / BYTES_PER_SECOND) };
  }, [id, from]);
  return loaded(poll, ({ entries, next, unavailable }) => entries.length === 0 && !next && !from && !unavailable?.length ? null
    : h(Card, { title: isSingle && value },
      h(Unavailable, { partitions: unavailable }),
      isSingle ? entries.map(entry => h(SingleValue, { key: entry.base64 ?? entry.preview, entry, name: id.name })) : table({
        label: 'Entries', rows: entries, key: entry => entries.indexOf(entry),
        columns: [...key ? [{ title: key, cell: keyCell }] : [], { title: value, cell: previewOf }],
      }),
      h(Pager, { next })));
}

/** @param {{entry: EntryDetails, name: string}} props */
const SingleValue = ({ entry, name }) => entry.base64 === undefined ? h('p', { class: 'data-value' }, previewOf(entry))
  : h(ValueView, { bytes: fromBase64(entry.base64), label: 'Value', fileName: name });

/** @param {EntryDetails} entry */
const keyCell = ({ key, keyType }) => [key && h(Name, { text: key }), keyType === 'bytes' && [' ', h(Badge, null, 'binary key')]];

/** @param {EntryDetails} entry */
const previewOf = ({ preview = '', size }) => h(ValuePreview, { bytes: fromBase64(preview), size });

/** @param {PrimitiveId} id */
const confirmDelete = ({ group, kind, name }, purge = false) => confirmAction({
  title: `Delete this ${kindText(kind)}?`, action: 'Delete',
  body: h('p', null, 'All data of ', h('strong', null, h(Name, { text: name })), ' will be removed. This cannot be undone.',
    purge && ' If the name is used again, its numbers repeat.'),
  run: async () => {
    await request('api/primitives/', { method: 'DELETE', query: { group, name: kind, key: name, purge } });
    toast(`Deleted the ${kindText(kind)}.`);
    navigate('data');
  },
});
