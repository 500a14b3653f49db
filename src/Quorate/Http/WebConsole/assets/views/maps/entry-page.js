import { Fragment, h } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { hasStatus } from '../../lib/api.js';
import { bytes, duration } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { navigate, setParams } from '../../lib/route.js';
import { Button } from '../../ui/controls.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Card, Facts, Name, PageHeader } from '../../ui/layout.js';
import { fromBase64 } from '../../values/bytes.js';
import { VersionedEditor } from '../../values/versioned.js';
import { confirmDelete } from './actions.js';
import { ExpiryDialog } from './expiry.js';
import { BYTES_PER_SECOND, readEntry, writeEntry } from './requests.js';

/** @import { Entry, EntryId } from './requests.js' */
/** @typedef {Entry & {bytes: Uint8Array}} LoadedEntry */

/** @param {{id: EntryId, trail: Parameters<typeof PageHeader>[0]['trail']}} props */
export function EntryPage({ id, trail }) {
  const last = useRef(/** @type {LoadedEntry | null} */ (null));
  const poll = usePoll(async signal => {
    const known = last.current;
    try {
      const { base64 = '', ...entry } = await readEntry(id, known?.version, signal);
      last.current = { ...entry, bytes: known?.version === entry.version ? known.bytes : fromBase64(base64) };
      return { entry: last.current, refreshSeconds: Math.max(2, known ? base64.length / BYTES_PER_SECOND : 0) };
    } catch (error) {
      if (known && hasStatus(error, 404)) return { entry: null }; // the editor stays open with the user's text
      throw error;
    }
  }, [id]);
  return h(Fragment, null,
    h(PageHeader, { title: h('span', { class: 'map-title' }, h(Name, { text: id.key })), trail },
      h(Button, { onClick: () => navigate('maps', { ...id, show: 'history' }) }, 'History')),
    loaded(poll, ({ entry }) => h(EntryDetails, { id, entry })));
}

/** @param {{id: EntryId, entry: LoadedEntry | null}} props */
function EntryDetails({ id, entry }) {
  const [mayDetach, setMayDetach] = useState(false), [isPermanent, setPermanent] = useState(false);
  const [expiring, setExpiring] = useState(/** @type {Entry | null} */ (null));
  /** @type {import('../../values/versioned.js').Save} */
  const save = async (value, version) => {
    const saved = await writeEntry(id, value, version, isPermanent || mayDetach ? 'none' : undefined);
    setPermanent(false);
    setMayDetach(false);
    return saved;
  };
  const onDelete = () => entry && confirmDelete(id, entry, entry.bytes, () => setParams({ key: null, keyType: null }));
  return h(Fragment, null,
    entry && h(Card, { key: 'facts' }, h(Facts, {
      items: [['Version', entry.version], ['Size', bytes(entry.size)], ['Key type', entry.keyType], ['Expires', expiryOf(entry)]],
    })),
    entry?.ephemeral && h(Notice, { tone: 'warning', title: 'This entry belongs to the session of a client' },
      h('p', null, 'If you save a value here, the entry is no longer removed when that session ends.'),
      h('label', null,
        h('input', { type: 'checkbox', checked: mayDetach, onChange: () => setMayDetach(!mayDetach) }), ' Edit it and make it permanent')),
    h(Card, { key: 'editor' }, h(VersionedEditor, {
      current: entry, save, noun: 'entry', fileName: id.key || 'value', readOnly: entry?.ephemeral && !mayDetach,
      actions: h(Fragment, null,
        Boolean(entry?.ttlMs) && h('label', null,
          h('input', { type: 'checkbox', checked: isPermanent, onChange: () => setPermanent(!isPermanent) }), ' Save as permanent'),
        h(Button, { disabled: !entry, onClick: () => setExpiring(entry) }, 'Change expiry'),
        h(Button, { kind: 'danger', disabled: !entry, onClick: onDelete }, 'Delete')),
    })),
    expiring && h(ExpiryDialog, { key: 'expiry', id, entry: expiring, onClose: () => setExpiring(null) }));
}

/** @param {Entry} entry */
function expiryOf({ ttlMs, remainingMs = 0, ephemeral }) {
  if (!ttlMs) return ephemeral ? 'With its session' : 'Never';
  return [`In about ${duration(remainingMs / 1000)}`, h('small', null, `Saving restarts its time to live of ${duration(ttlMs / 1000)}.`)];
}
