import { h } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { Button } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { Notice, toast } from '../../ui/feedback.js';
import { Card, Name } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { AclEditor } from './acl-editor.js';
import { may, permissions, send } from './api.js';

/** @import { AclEntry, Znode } from './types.js' */

/** @param {AclEntry} entry */
const granted = ({ perms }) => Object.entries(permissions).filter(([, bit]) => perms & bit).map(([name]) => name).join(', ') || 'None';

/** @param {AclEntry[]} acl */
const aclTable = acl => table({
  label: 'ACL entries',
  rows: acl,
  key: entry => acl.indexOf(entry),
  columns: [{ title: 'Identity', cell: ({ scheme, id }) => h(Name, { text: `${scheme}:${id}` }) }, { title: 'Permissions', cell: granted }],
});

/** @param {{znode: Znode, onEdit: () => void}} props */
export const AclCard = ({ znode, onEdit }) => h(Card,
  { title: 'Access control list', actions: h(Button, { disabled: !may(znode, permissions.Admin), onClick: onEdit }, 'Edit ACL') },
  !(znode.perms & permissions.Admin)
    && h('p', { class: 'muted' }, `You need the admin permission to edit this list${znode.aclMasked ? ' or to see its hashes' : ''}.`),
  aclTable(znode.acl));

/**
 * Edits the ACL as it was when the dialog opened, and then asks for confirmation.
 * @param {{znode: Znode, onClose: () => void}} props
 */
export function AclDialog({ znode, onClose }) {
  const [{ path, stat }] = useState(znode), [acl, setAcl] = useState(znode.acl), [isReviewing, setReviewing] = useState(false);
  const save = async () => {
    await send('/acl', { method: 'PUT', query: { path, czxid: stat.czxid, aversion: stat.aversion }, json: { acl } });
    toast('ACL replaced.');
    onClose();
  };
  // A dialog asks to close after it is submitted, but the editor stays open below the confirmation.
  const staysOpen = useRef(false), closeEditor = () => staysOpen.current || onClose();
  const review = (/** @type {boolean} */ isOpen) => setReviewing(staysOpen.current = isOpen);
  const title = ['Edit the ACL of ', h(Name, { text: path })];
  return [
    h(Dialog, { title, action: 'Review', wide: true, onSubmit: () => review(true), onClose: closeEditor },
      (znode.stat.aversion !== stat.aversion || znode.stat.czxid !== stat.czxid)
        && h(Notice, { tone: 'warning' }, 'This ACL has changed since you opened it. Cancel, and edit the new one.'),
      h(AclEditor, { acl, onChange: setAcl })),
    isReviewing && h(Dialog,
      { title: 'Replace the ACL?', action: 'Replace ACL', danger: true, onSubmit: save, onClose: () => review(false) },
      h('p', null, 'Only these identities will have access to ', h(Name, { text: path }), '. Its children keep their own ACLs.'),
      aclTable(acl),
      !acl.some(({ perms }) => perms & permissions.Admin)
        && h(Notice, { tone: 'warning' }, 'No entry has the admin permission, so only a super user can change this ACL again.')),
  ];
}
