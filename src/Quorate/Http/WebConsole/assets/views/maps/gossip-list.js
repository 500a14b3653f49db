import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { bytes } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { setParams } from '../../lib/route.js';
import { Select } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Badge, Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { fromBase64 } from '../../values/bytes.js';
import { ValuePreview } from '../../values/preview.js';
import { BYTES_PER_SECOND, PAGE_SIZE } from './requests.js';
import { Footer, NoMatches, Search, keyMatches, searchOf, textMatches } from './search.js';

/** @import { Params } from '../../lib/route.js' */
/** @typedef {{key: string, keyType: string, siblings: number, size: number, preview: string}} GossipEntry */

const keyTypes = ['String', 'Integer', 'GUID', 'Date', 'Time', 'Bytes'].map(label => [label.toLowerCase(), label]);

/**
 * Lists the entries of a gossip map. Such a map records no key type, so the user chooses it.
 * @param {{map: import('./requests.js').MapId, params: Params, trail: Parameters<typeof PageHeader>[0]['trail']}} props
 */
export function GossipList({ map, params, trail }) {
  const keyType = params.keyType ?? 'string', query = { ...map, ...searchOf(params), keyType, limit: PAGE_SIZE };
  const poll = usePoll(async signal => {
    const { entries, next, bytesRead = 0 } = await requestJson('api/entries/', { query, signal });
    return { rows: entries, next, refreshSeconds: Math.max(2, bytesRead / BYTES_PER_SECOND) };
  }, [query]);
  const description = 'Read-only, because gossip entries have no versions. Recent writes at other members may be missing.';
  return h(Fragment, null,
    h(PageHeader, { title: h('span', { class: 'map-title' }, h(Name, { text: map.name })), description, trail },
      h(Select, {
        label: 'Key type', inline: true, value: keyType, options: keyTypes,
        onChange: type => setParams({ keyType: type, q: null, match: null, from: null }),
      })),
    h(Card, null,
      h(Search, { label: 'Find keys', params, options: keyType === 'string' ? [textMatches[0], ...keyMatches] : keyMatches }),
      loaded(poll, page => [entryTable(params, page.rows), h(Footer, { page, one: 'entry', many: 'entries' })])));
}

/** @param {Params} params @param {GossipEntry[]} rows */
const entryTable = (params, rows) => table({
  label: 'Entries', rows, key: entry => `${entry.keyType} ${entry.key}`,
  columns: [
    {
      title: 'Key',
      cell: ({ key, keyType, siblings }) => h('div', { class: 'row map-key' },
        h(Name, { text: key }),
        keyType === 'bytes' && h(Badge, null, 'binary key'),
        siblings > 1 && h(Badge, { tone: 'accent' }, `${siblings} concurrent values`)),
    },
    { title: 'Newest value', cell: ({ preview, size }) => h(ValuePreview, { bytes: fromBase64(preview), size }) },
    { title: 'Size', kind: 'number', cell: entry => bytes(entry.size) },
  ],
  empty: params.q || params.from ? h(NoMatches, { params }) : h(Empty, { title: 'This map has no entries' }),
});
