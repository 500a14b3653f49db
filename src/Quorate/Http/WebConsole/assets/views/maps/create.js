import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { hasStatus } from '../../lib/api.js';
import { navigate } from '../../lib/route.js';
import { Button, TextField } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { encodeText } from '../../values/bytes.js';
import { ValueEditor } from '../../values/editor.js';
import { writeEntry } from './requests.js';

/** @typedef {{group?: string, name?: string, keyType?: string}} Target The user is asked for a missing name or key type. */

const initial = encodeText('{}');

/** Creates an entry, which also creates its map. @param {Target} target */
export function CreateButton(target) {
  const [isOpen, setOpen] = useState(false), title = target.name ? 'New entry' : 'New map';
  return h(Fragment, null,
    h(Button, { kind: 'primary', onClick: () => setOpen(true) }, title),
    isOpen && h(CreateDialog, { target, title, onClose: () => setOpen(false) }));
}

/** @param {{target: Target, title: string, onClose: () => void}} props */
function CreateDialog({ target, title, onClose }) {
  const [name, setName] = useState(target.name ?? ''), [key, setKey] = useState(''), [ttl, setTtl] = useState('');
  const [keyType, setKeyType] = useState(''), [value, setValue] = useState(/** @type {Uint8Array | null} */ (initial));
  const onSubmit = async () => {
    if (!value) throw new Error('Correct the value first.');
    const id = { group: target.group, name, key, keyType: target.keyType ?? (keyType.trim() || undefined) };
    await writeEntry(id, value, null, ttl.trim() || undefined).catch(error => {
      throw hasStatus(error, 412) ? new Error('An entry with this key already exists. Choose another key, or edit that entry.') : error;
    });
    toast('Created the entry.');
    if (!target.name) navigate('maps', { group: target.group, name });
  };
  return h(Dialog, { title, action: 'Create', wide: true, onSubmit, onClose },
    !target.name && h(TextField, {
      label: 'Name', value: name, onChange: setName, required: true, hint: 'A map exists while it has entries, so add its first one below.',
    }),
    h('div', { class: 'map-fields' },
      h(TextField, { label: 'Key', value: key, onChange: setKey, required: true, hint: target.keyType && `Of type ${target.keyType}` }),
      !target.keyType && h(TextField, {
        label: 'Key type', value: keyType, onChange: setKeyType, placeholder: 'string',
        hint: 'Or integer, guid, date, time, or a tuple such as string,integer',
      }),
      h(TextField, { label: 'Time to live', value: ttl, onChange: setTtl, placeholder: 'Never expires', hint: 'Such as 30s, 5m or 12h' })),
    h(ValueEditor, { initial, onChange: setValue, isNew: true }),
    h('small', null, 'The .NET client expects JSON, also for a string. It can read a value that is not JSON only as byte[].'));
}
