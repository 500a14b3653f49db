// Selects entries on one page of a map, and deletes them together.
import { h } from 'preact';
import { useState } from 'preact/hooks';
import { hasStatus, toError } from '../../lib/api.js';
import { count, number, sentence } from '../../lib/format.js';
import { Button } from '../../ui/controls.js';
import { confirmAction } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { deleteEntry } from './requests.js';

/** @import { Entry, MapId } from './requests.js' */
/** @typedef {Pick<Entry, 'key' | 'keyType'>} Key */
/** @typedef {ReturnType<typeof useSelection>} Selection */

const MAX_NAMED = 5;

/** @param {Key} entry */
export const idOf = ({ key, keyType }) => `${keyType} ${key}`;

/** @param {unknown} query What the page shows. The selection is dropped if its JSON changes. */
export function useSelection(query) {
  const page = JSON.stringify(query), [state, setState] = useState({ page, ids: /** @type {string[]} */ ([]) });
  const ids = state.page === page ? state.ids : [];
  const has = (/** @type {Key} */ entry) => ids.includes(idOf(entry));
  return {
    has,
    set: (/** @type {Key[]} */ entries) => setState({ page, ids: entries.map(idOf) }),
    toggle: (/** @type {Key} */ entry) =>
      setState({ page, ids: has(entry) ? ids.filter(id => id !== idOf(entry)) : [...ids, idOf(entry)] }),
  };
}

/** @param {{map: MapId, rows: Entry[], selection: Selection}} props */
export function SelectionBar({ map, rows, selection }) {
  const chosen = rows.filter(selection.has), isAll = chosen.length === rows.length;
  return rows.length === 0 ? null : h('div', { class: 'row map-selection' },
    h('label', null, h('input', { type: 'checkbox', checked: isAll, onChange: () => selection.set(isAll ? [] : rows) }), ' Select page'),
    h(Button, { kind: 'danger', disabled: chosen.length === 0, onClick: () => confirmDeleteAll(map, chosen, selection) },
      chosen.length === 0 ? 'Delete selected' : `Delete ${number(chosen.length)} selected`));
}

/** @param {MapId} map @param {Entry[]} entries @param {Selection} selection */
function confirmDeleteAll(map, entries, selection) {
  const remaining = [...entries], total = count(entries.length, 'entry', 'entries');
  confirmAction({
    title: `Delete ${total}?`, action: 'Delete',
    body: [
      h('p', null, 'They will be removed from ', h('strong', null, h(Name, { text: map.name })),
        '. Only a map with a history can undo this.'),
      h('ul', null, entries.slice(0, MAX_NAMED).map(({ key }) => h('li', null, h(Name, { text: key }))),
        entries.length > MAX_NAMED && h('li', null, `and ${number(entries.length - MAX_NAMED)} more`)),
    ],
    run: async () => {
      const failures = await deleteAll(map, remaining);
      selection.set(remaining);
      if (failures.length > 0) throw new Error(`Deleted ${number(entries.length - remaining.length)} of ${total}. ${describe(failures)}`);
      toast(`Deleted ${total}.`);
    },
  });
}

/**
 * Deletes the versions that were shown, and removes each deleted entry from the array. It stops at an error other than a conflict.
 * @param {MapId} map @param {Entry[]} remaining
 */
async function deleteAll(map, remaining) {
  const failures = [];
  for (const entry of [...remaining]) {
    try {
      await deleteEntry({ ...map, key: entry.key, keyType: entry.keyType }, entry.version);
      remaining.splice(remaining.indexOf(entry), 1);
    } catch (error) {
      failures.push(error);
      if (!hasStatus(error, 412)) break;
    }
  }
  return failures;
}

/** @param {unknown[]} failures */
const describe = failures => !hasStatus(failures.at(-1), 412) ? sentence(toError(failures.at(-1)).message)
  : 'The rest were changed or removed after they were shown. Cancel to see their state.';
