import { h } from 'preact';
import { bytes, count, dateTime, duration, number } from '../../lib/format.js';
import { href, setParams } from '../../lib/route.js';
import { SearchBox } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Badge, Card, Empty, Facts, Name } from '../../ui/layout.js';
import { Pager, table } from '../../ui/table.js';
import { toBase64 } from '../../values/bytes.js';
import { ValueView } from '../../values/preview.js';
import { VersionedEditor } from '../../values/versioned.js';
import { childPath, linkTo, may, permissions, send } from './api.js';

/** @import { Child, ChildPage, Znode } from './types.js' */

const noData = new Uint8Array();

/** @param {{path: string, search?: string, page: import('../../lib/poll.js').Poll<ChildPage>}} props */
export function ChildrenCard({ path, search, page }) {
  const { children = [], total = 0, next } = page.data ?? {};
  const nameOf = (/** @type {Child} */ { name, type }) => h('div', { class: 'row' },
    h('a', { href: linkTo(childPath(path, name)) }, h(Name, { text: name })),
    type !== 'persistent' && h(Badge, { tone: type ? 'accent' : 'warning' }, type ?? 'no access'));
  return h('div', { class: 'stack znode-children' }, h(Card, { title: 'Children' },
    h(SearchBox, { label: 'Name contains', value: search, onSearch: text => setParams({ search: text, from: undefined }) }),
    loaded(page, () => table({
      label: 'Children',
      rows: children,
      key: ({ name }) => name,
      columns: [
        { title: 'Name', cell: nameOf },
        { title: 'Children', kind: 'number', cell: child => number(child.numChildren) },
        { title: 'Size', kind: 'number', cell: child => bytes(child.dataLength) },
      ],
      empty: total === 0 ? h(Empty, { title: 'No children' })
        : h(Empty, { title: 'No matching children' }, search && 'The search is case-sensitive.'),
    })),
    h(Pager, { next }, total > 0 && `${children.length < total ? `${children.length} of ` : ''}${count(total, 'child', 'children')}`)));
}

/** @param {{znode: Znode, isDeleted: boolean}} props */
export function DataCard({ znode, isDeleted }) {
  const { path, stat } = znode, data = znode.bytes ?? noData, fileName = path.slice(path.lastIndexOf('/') + 1) || 'root';
  const readOnly = znode.computed || !may(znode, permissions.Write);
  /** @type {(edited: Uint8Array, mzxid: string) => Promise<string>} */
  const save = async (edited, mzxid) =>
    (await send('', { method: 'PUT', query: { path, mzxid }, json: { base64: toBase64(edited) } })).zxid;
  const current = isDeleted ? null : { bytes: data, version: stat.mzxid };
  return h(Card, { title: 'Data', actions: readOnly && h(Badge, null, 'Read-only') },
    !may(znode, permissions.Read) ? h(Empty, { title: 'The data is hidden' }, 'Add an identity that has the read permission.')
      : znode.computed ? h(ValueView, { bytes: data, label: 'Value', fileName })
        : h(VersionedEditor, { current, save, noun: 'znode', fileName, readOnly, maxBytes: znode.maxBytes }));
}

/** @param {{znode: Znode}} props */
export function StatCard({ znode: { stat, type, ttlMs } }) {
  const zxid = (/** @type {string} */ value) => h('code', null, `0x${BigInt.asUintN(64, BigInt(value)).toString(16)}`);
  const time = (/** @type {number} */ value) => value ? dateTime(value) : '–';
  const session = stat.ephemeralOwner;
  return h(Card, { title: 'Stat' }, h(Facts, {
    items: [
      ['Type', ttlMs ? `TTL of ${duration(ttlMs / 1000)}` : type],
      ['Created', time(stat.ctime)],
      ['Modified', time(stat.mtime)],
      ['Data length', count(stat.dataLength, 'byte')],
      ['Children', number(stat.numChildren)],
      ['Ephemeral owner', type === 'ephemeral' ? h('a', { class: 'mono', href: href('clients', { session }) }, session) : '–'],
      ['Data version', stat.version],
      ['Child version', stat.cversion],
      ['ACL version', stat.aversion],
      ['Creation (czxid)', zxid(stat.czxid)],
      ['Data change (mzxid)', zxid(stat.mzxid)],
      ['Child change (pzxid)', zxid(stat.pzxid)],
    ],
  }));
}
