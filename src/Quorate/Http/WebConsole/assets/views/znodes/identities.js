import { h } from 'preact';
import { useState } from 'preact/hooks';
import { useStore } from '../../lib/store.js';
import { Button, Select, TextField } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Badge, Name } from '../../ui/layout.js';
import { credentials, send } from './api.js';

/** Shows the identities against which ACLs are checked. */
export function Identities() {
  const added = useStore(credentials), [isAdding, setAdding] = useState(false);
  return h('div', { class: 'row znode-identities' },
    h('span', { class: 'muted' }, 'ACLs apply to you as'),
    h('span', { class: 'row' }, added.length === 0 ? h(Badge, null, 'world:anyone')
      : added.map(({ scheme, user }) => h(Badge, { tone: 'accent' }, h(Name, { text: `${scheme}:${user}` })))),
    h(Button, { onClick: () => setAdding(true) }, 'Add identity'),
    added.length > 0 && h(Button, { onClick: () => credentials.set([]) }, 'Forget identities'),
    isAdding && h(IdentityDialog, { onClose: () => setAdding(false) }));
}

/** @param {{onClose: () => void}} props */
function IdentityDialog({ onClose }) {
  const [scheme, setScheme] = useState('digest'), [user, setUser] = useState(''), [password, setPassword] = useState('');
  const onSubmit = async () => {
    const kept = credentials.value.filter(other => other.scheme !== scheme || (scheme === 'digest' && other.user !== user));
    const all = [...kept, { scheme, user, password }];
    const result = await send('/identities', {}, all);
    credentials.set(all);
    toast(result.super ? 'Identity added. As a super user, you bypass all ACLs.' : 'Identity added.');
  };
  const hint = scheme === 'digest' ? 'Every digest password is accepted, but a wrong one matches no ACL.' : undefined;
  return h(Dialog, { title: 'Add a ZooKeeper identity', action: 'Add', onSubmit, onClose },
    h('p', null, 'This tab keeps the password until you reload the page or sign out.'),
    h(Select, { label: 'Scheme', value: scheme, options: [['digest', 'Digest'], ['sasl', 'SASL']], onChange: setScheme }),
    h(TextField, { label: 'User', value: user, required: true, onChange: setUser }),
    h(TextField, { label: 'Password', type: 'password', value: password, hint, onChange: setPassword }));
}
