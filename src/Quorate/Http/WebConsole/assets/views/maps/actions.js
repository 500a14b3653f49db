import { h } from 'preact';
import { hasStatus } from '../../lib/api.js';
import { count, number } from '../../lib/format.js';
import { confirmAction } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { fromBase64 } from '../../values/bytes.js';
import { downloadExport, exportLine } from '../../values/export.js';
import { ValuePreview } from '../../values/preview.js';
import { deleteEntry, readEntry } from './requests.js';

/** @import { Entry, MapId, Page } from './requests.js' */

/**
 * Asks for confirmation, and deletes the version that was shown.
 * @param {MapId} map
 * @param {Entry} entry
 * @param {Uint8Array} bytes The value, or its start.
 * @param {() => void} [onDeleted]
 */
export const confirmDelete = (map, { key, keyType, version, size }, bytes, onDeleted) => confirmAction({
  title: 'Delete this entry?', action: 'Delete',
  body: [
    h('p', null, h('strong', null, h(Name, { text: key })), ' will be removed from ', h('strong', null, h(Name, { text: map.name })),
      '. Only a map with a history can undo this.'),
    h(ValuePreview, { bytes, size }),
  ],
  run: async () => {
    await deleteEntry({ ...map, key, keyType }, version).catch(error => {
      throw hasStatus(error, 412) ? new Error('The entry was changed or removed after it was shown. Cancel to see its state.') : error;
    });
    toast('Deleted the entry.');
    onDeleted?.();
  },
});

/**
 * Downloads the entries of a page with their whole values. Like `quorate export`, it leaves out entries that end with a session.
 * @param {MapId} map
 * @param {Page<Entry>} page
 */
export async function exportPage(map, page) {
  const lines = [], skipped = [];
  for (const { key, keyType } of page.rows) {
    const entry = await readEntry({ ...map, key, keyType }).catch(error => hasStatus(error, 404) ? null : Promise.reject(error));
    if (!entry || entry.ephemeral) {
      skipped.push(exportLine({ skipped: 'entry', name: map.name, key, reason: entry ? 'it ends with a session' : 'it was deleted' }));
      continue;
    }
    const { keyBase64, ttlMs, remainingMs, base64 = '' } = entry;
    lines.push(exportLine({ ...keyType === 'string' ? { key } : { keyBase64 }, ttlMs, remainingMs }, fromBase64(base64)));
  }
  const heading = exportLine({ kind: 'map', name: map.name, keyType: page.keyType });
  downloadExport(`${map.name}.jsonl`, { group: map.group ?? 'default' }, [heading, ...lines, ...skipped], lines.length);
  const note = skipped.length > 0 ? ` Skipped as ephemeral or deleted: ${number(skipped.length)}.` : '';
  toast(`Exported ${count(lines.length, 'entry', 'entries')}.${note}`);
}
