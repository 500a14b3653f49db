import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { request, requestJson } from '../../lib/api.js';
import { count, dateTime, duration } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href } from '../../lib/route.js';
import { Button, TextField } from '../../ui/controls.js';
import { Dialog, confirmAction } from '../../ui/dialog.js';
import { Notice, loaded, toast } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { Pager, table } from '../../ui/table.js';
import { fromBase64 } from '../../values/bytes.js';
import { ValuePreview, ValueView } from '../../values/preview.js';
import { processOf } from '../coordination/links.js';
import { BYTES_PER_SECOND, PAGE_SIZE } from './requests.js';

/** @import { HistoryStatus, RecordedChange } from '../../lib/responses.js' */
/** @typedef {import('./requests.js').MapId & {key?: string, keyType?: string}} Subject A map, or one of its keys. */
/** @typedef {{version: string, value?: unknown, bytes?: string}} Value */

/**
 * Shows the recorded changes of a map or of one key.
 * @param {{id: Subject, from?: string, trail: Parameters<typeof PageHeader>[0]['trail']}} props
 */
export function History({ id, from, trail }) {
  const poll = usePoll(async signal => {
    /** @type {import('../../lib/responses.js').HistoryPage} */
    const page = await requestJson('api/history/', { query: { ...id, from, limit: PAGE_SIZE, base64: true }, signal });
    return { ...page, refreshSeconds: Math.max(2, JSON.stringify(page).length / BYTES_PER_SECOND) };
  }, [id, from]);
  const status = poll.data?.status, [isEditing, setEditing] = useState(false), map = { group: id.group, name: id.name };
  const description = status && `Keeps ${count(status.changesPerKey, 'change')} per key for ${duration(status.maxAgeSeconds)}.`;
  return h(Fragment, null,
    h(PageHeader, { title: ['History of ', h(Name, { text: id.key ?? id.name })], description, trail },
      poll.data && h(Button, { kind: status ? undefined : 'primary', onClick: () => setEditing(true) }, status ? 'Limits' : 'Enable'),
      status && h(Button, { kind: 'danger', onClick: () => confirmPurge(id) }, 'Purge'),
      status && id.key === undefined && h(Button, { kind: 'danger', onClick: () => confirmDisable(map) }, 'Disable')),
    isEditing && h(LimitsDialog, { map, status, onClose: () => setEditing(false) }),
    status?.lastUnrecorded && h(Notice, { tone: 'warning', title: 'Some changes were not recorded' },
      `The cluster was nearly full, or a batch was too large, most recently at ${dateTime(status.lastUnrecorded)}.`),
    loaded(poll, page => h(Card, null,
      changeTable(id, page.changes, page.status
        ? h(Empty, { title: 'No recorded changes' }, 'Changes are listed here from the moment the history was enabled.')
        : h(Empty, { title: 'This map has no history' }, 'Enable it to see who changes an entry, and to undo mistakes.')),
      h(Pager, { next: page.next }, page.unreadableKeys && `${count(page.unreadableKeys, 'change')} with another key type left out`))));
}

/** @param {Subject} id @param {RecordedChange[]} rows @param {import('preact').ComponentChildren} empty */
const changeTable = (id, rows, empty) => table({
  label: 'Changes', rows, key: ({ key, version }) => `${version} ${key}`, empty,
  columns: [
    { title: 'Time', cell: change => dateTime(change.time) },
    { title: 'Key', cell: ({ key }) => h('a', { href: href('maps', { ...id, key, show: 'history' }) }, h(Name, { text: key })) },
    { title: 'From', cell: change => valueCell(change.before, change.change === 'added' && 'Added') },
    {
      title: 'To',
      cell: ({ change, after }) =>
        change === 'ttl' ? valueCell(undefined, 'Another time to live') : valueCell(after, change === 'removed' && 'Removed'),
    },
    { title: 'By', cell: authorCell },
    {
      title: 'Actions', kind: 'actions',
      cell: change => h(Button, {
        label: `Undo change ${change.version} of ${change.key}`, disabled: change.change !== 'added' && !change.before,
        onClick: () => confirmUndo(id, change),
      }, 'Undo'),
    },
  ],
});

/** @param {Value} value */
const bytesOf = ({ bytes = '' }) => fromBase64(bytes);

/** @param {Value | undefined} value @param {string | false} absent Why there was no entry. */
const valueCell = (value, absent) => value ? h(ValuePreview, { bytes: bytesOf(value) })
  : h('span', { class: 'muted' }, absent || 'Not kept');

/** @param {RecordedChange} change */
const authorCell = change => [
  h(Name, { text: change.user ?? change.client ?? 'Unknown' }),
  h('small', { class: 'coordination-detail' },
    h(Name, { text: [change.user && change.client, processOf(change)].filter(Boolean).join(' · ') || '–' })),
];

/** @param {Subject} id @param {RecordedChange} change */
const confirmUndo = (id, { key, version, before }) => confirmAction({
  title: before ? 'Restore this value?' : 'Remove this entry?', action: before ? 'Restore' : 'Remove',
  body: [
    h('p', null, h('strong', null, h(Name, { text: key })), ' returns to its state before this change, even if it has changed since.'),
    before && h(ValueView, { bytes: bytesOf(before), label: 'Value', fileName: key || 'value' }),
  ],
  run: async () => {
    await request('api/history/', { method: 'POST', query: { ...id, key, version } });
    toast(before ? 'Restored the value.' : 'Removed the entry.');
  },
});

/** @param {Subject} id */
const confirmPurge = id => confirmAction({
  title: 'Purge the history?', action: 'Purge',
  body: h('p', null, 'All recorded changes of ', h('strong', null, h(Name, { text: id.key ?? id.name })), ' will be removed permanently.'),
  run: async () => toast(`Purged ${count((await requestJson('api/history/', { method: 'DELETE', query: id })).count, 'change')}.`),
});

/** @param {import('./requests.js').MapId} map */
const confirmDisable = ({ group, name }) => confirmAction({
  title: 'Disable the history?', action: 'Disable',
  body: h('p', null, 'All recorded changes of ', h('strong', null, h(Name, { text: name })), ' will be removed, and no more are recorded.'),
  run: () => request('api/primitives/', { method: 'DELETE', query: { group, name: 'map-history', key: name } }),
});

/** @param {{map: import('./requests.js').MapId, status?: HistoryStatus, onClose: () => void}} props */
function LimitsDialog({ map, status, onClose }) {
  const seconds = status?.maxAgeSeconds ?? 30 * 86400;
  const [changes, setChanges] = useState(`${status?.changesPerKey ?? 10}`);
  const [age, setAge] = useState(seconds % 86400 === 0 ? `${seconds / 86400}d` : `${seconds}s`);
  const onSubmit = () => request('api/history/', { method: 'PUT', query: { ...map, changes: changes.trim(), age: age.trim() } });
  return h(Dialog, { title: ['History of ', h(Name, { text: map.name })], action: status ? 'Save' : 'Enable', onSubmit, onClose },
    h(TextField, { label: 'Changes per key', value: changes, onChange: setChanges, required: true, hint: 'From 1 to 1000' }),
    h(TextField, { label: 'Keep for', value: age, onChange: setAge, required: true, hint: 'Such as 12h or 30d' }));
}
