import { h } from 'preact';
import { useRef } from 'preact/hooks';
import { Button, Select, TextField } from '../../ui/controls.js';
import { allPermissions, permissions } from './api.js';

/** @import { AclEntry } from './types.js' */

/** @type {Record<string, string>} An example of an id for each scheme that needs one. */
const examples = { digest: 'user, or user:hash', ip: '10.0.0.0/8', sasl: 'user', x509: 'CN=app,O=Example' };

/** @param {AclEntry} entry */
const needsPassword = ({ scheme, id }) => scheme === 'digest' && !id.includes(':');

/** @param {{acl: AclEntry[], onChange: (acl: AclEntry[]) => void}} props */
export function AclEditor({ acl, onChange }) {
  const footer = useRef(/** @type {HTMLDivElement | null} */ (null));
  const remove = (/** @type {number} */ index) => {
    onChange(acl.filter((_, other) => other !== index));
    footer.current?.querySelector('button')?.focus();
  };
  return h('div', { class: 'stack' },
    acl.map((entry, index) => h(EntryEditor, {
      entry,
      label: `Entry ${index + 1}`,
      onChange: changed => onChange(acl.map(old => old === entry ? changed : old)),
      onRemove: acl.length > 1 ? () => remove(index) : undefined,
    })),
    h('div', { ref: footer },
      h(Button, { onClick: () => onChange([...acl, { scheme: 'digest', id: '', perms: allPermissions }]) }, 'Add entry')));
}

/** @param {{entry: AclEntry, label: string, onChange: (entry: AclEntry) => void, onRemove?: () => void}} props */
function EntryEditor({ entry, label, onChange, onRemove }) {
  const { scheme, id, perms, password = '' } = entry;
  const change = (/** @type {Partial<AclEntry>} */ fields) => {
    const changed = { ...entry, ...fields };
    onChange(needsPassword(changed) ? changed : { ...changed, password: undefined });
  };
  const options = [...new Set(['world', 'auth', ...Object.keys(examples), scheme])].map(name => [name, name]);
  return h('fieldset', { class: 'acl-entry', 'aria-label': label },
    h('div', { class: 'acl-identity' },
      h(Select, { label: 'Scheme', value: scheme, options, onChange: to => change({ scheme: to, id: to === 'world' ? 'anyone' : '' }) }),
      scheme === 'world' || scheme === 'auth'
        ? h('p', { class: 'muted' }, scheme === 'world' ? 'Every client' : 'The identities that you have added')
        : h(TextField, { label: 'ID', value: id, required: true, placeholder: examples[scheme], onChange: to => change({ id: to }) }),
      needsPassword(entry) && h(TextField, {
        label: 'Password', type: 'password', autocomplete: 'new-password', value: password, required: true,
        onChange: to => change({ password: to }),
      })),
    h('div', { class: 'row' },
      Object.entries(permissions).map(([name, bit]) => h('label', null,
        h('input', { type: 'checkbox', checked: (perms & bit) !== 0, onChange: () => change({ perms: perms ^ bit }) }), ` ${name}`)),
      h(Button, { disabled: !onRemove, onClick: onRemove }, 'Remove')));
}
