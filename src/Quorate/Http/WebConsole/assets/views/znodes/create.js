import { h } from 'preact';
import { useState } from 'preact/hooks';
import { navigate } from '../../lib/route.js';
import { Select, TextField } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { toBase64 } from '../../values/bytes.js';
import { ValueEditor } from '../../values/editor.js';
import { AclEditor } from './acl-editor.js';
import { allPermissions, childPath, send } from './api.js';

const noData = new Uint8Array();
const modes = [
  ['persistent', 'Persistent'],
  ['sequential', 'Sequential: a number is added to the name'],
  ['container', 'Container: deleted after its last child'],
];

/** @param {{path: string, parent?: import('./types.js').Znode, onClose: () => void}} props */
export function CreateDialog({ path, parent, onClose }) {
  const [inherited] = useState(parent?.aclMasked ? undefined : parent?.acl);
  const [name, setName] = useState(''), [mode, setMode] = useState('persistent');
  const [data, setData] = useState(/** @type {Uint8Array | null} */ (noData));
  const [acl, setAcl] = useState(inherited ?? [{ scheme: 'auth', id: '', perms: allPermissions }]);
  const onSubmit = async () => {
    if (name.includes('/')) throw new Error('A name cannot contain a slash. Create one level at a time.');
    if (!data) throw new Error('Correct the data first.');
    const created = await send('', { method: 'POST', query: { path: childPath(path, name), mode }, json: { base64: toBase64(data), acl } });
    toast('Znode created.');
    navigate('znodes', { path: created.path });
  };
  return h(Dialog, { title: ['New znode in ', h(Name, { text: path })], action: 'Create', wide: true, onSubmit, onClose },
    h('div', { class: 'znode-fields' },
      h(TextField, { label: 'Name', value: name, required: mode !== 'sequential', onChange: setName }),
      h(Select, { label: 'Type', value: mode, options: modes, onChange: setMode })),
    h(ValueEditor, { initial: noData, isNew: true, maxBytes: parent?.maxBytes, onChange: setData }),
    h('details', { class: 'znode-acl', open: !inherited },
      h('summary', null, 'Access control list', acl === inherited && h('span', { class: 'muted' }, ' (copied from the parent)')),
      !inherited && h('p', { class: 'muted' }, 'The ACL of the parent cannot be copied without the admin permission.'),
      h(AclEditor, { acl, onChange: setAcl })));
}
