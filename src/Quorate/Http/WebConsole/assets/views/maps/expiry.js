import { h } from 'preact';
import { useState } from 'preact/hooks';
import { hasStatus } from '../../lib/api.js';
import { TextField } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { setTimeToLive } from './requests.js';

/** @import { Entry, EntryId } from './requests.js' */

/** Changes or removes the time to live of the version that was shown. @param {{id: EntryId, entry: Entry, onClose: () => void}} props */
export function ExpiryDialog({ id, entry, onClose }) {
  const [ttl, setTtl] = useState(entry.ttlMs ? `${entry.ttlMs / 1000}s` : '');
  const onSubmit = async () => {
    await setTimeToLive(id, entry.version, ttl.trim() || 'none').catch(error => {
      throw hasStatus(error, 412) ? new Error('The entry has expired or changed since it was shown. Cancel to see its state.') : error;
    });
    toast(ttl.trim() ? 'Changed the time to live.' : 'Removed the time to live.');
  };
  return h(Dialog, { title: 'Change the expiry', action: 'Apply', onSubmit, onClose },
    h(TextField, {
      label: 'Time to live', value: ttl, onChange: setTtl, placeholder: 'None',
      hint: 'Such as 30s, 5m or 12h, counted from now. Leave it empty to remove it.',
    }));
}
