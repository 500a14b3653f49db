import { Fragment, h } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { hasStatus } from '../../lib/api.js';
import { clock } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { navigate } from '../../lib/route.js';
import { Button, SearchBox } from '../../ui/controls.js';
import { ErrorNotice, Loading, useAction } from '../../ui/feedback.js';
import { Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { AclCard, AclDialog } from './acl.js';
import { askToDelete, exportShown } from './actions.js';
import { linkTo, may, parentPath, permissions, readZnode, send } from './api.js';
import { ChildrenCard, DataCard, StatCard } from './cards.js';
import { CreateDialog } from './create.js';
import { Identities } from './identities.js';

/** @import { Poll } from '../../lib/poll.js' */
/** @import { ChildPage, Znode } from './types.js' */

const pageSize = 50;

/** @param {import('../../lib/types.js').ViewProps} props */
export const Znodes = ({ params: { path, search, from } }) => h(ZnodePage, { key: path || '/', path: path || '/', search, from });

/** @param {{path: string, search?: string, from?: string}} props */
function ZnodePage({ path, search, from }) {
  // The last result outlives a deletion of the znode, so that the editor keeps what the user has typed.
  const last = useRef(/** @type {Znode | undefined} */ (undefined));
  const { data: znode, error, time } = usePoll(signal => readZnode(path, last.current, signal), []);
  const isMissing = hasStatus(error, 404), isDenied = hasStatus(error, 403);
  const shown = last.current = isDenied ? undefined : znode ?? last.current;
  /** @type {Poll<ChildPage>} */
  const page = usePoll(signal => send('/children', { query: { path, contains: search, from, limit: pageSize }, signal }), [search, from]);
  const [dialog, setDialog] = useState(''), onClose = () => setDialog(''), action = useAction();
  const mayCreate = znode ? may(znode, permissions.Create) && znode.type !== 'ephemeral' : isDenied;
  const mayDelete = znode ? !znode.builtIn && !znode.readOnly : isDenied && path !== '/';
  const onExport = () => action.run(() => znode && page.data && exportShown(znode, page.data.children));
  const onDelete = () => action.run(() => askToDelete(path, znode));
  return h(Fragment, null,
    h(PageHeader, headingOf(path),
      h(Button, { disabled: !znode || !page.data || action.busy, onClick: onExport }, 'Export page'),
      h(Button, { kind: 'danger', disabled: !mayDelete || action.busy, onClick: onDelete }, 'Delete'),
      h(Button, { kind: 'primary', disabled: !mayCreate, onClick: () => setDialog('create') }, 'New znode')),
    h('div', { class: 'row znode-toolbar' },
      h(SearchBox, { label: 'Go to path', value: path, action: 'Go', onSearch: goTo }),
      h(Identities, null)),
    h(ErrorNotice, { error: action.error }),
    isMissing ? h(Card, null, h(Empty, { title: 'This znode does not exist' },
      'It appears here when a client creates it. ', h('a', { href: linkTo(parentPath(path)) }, 'Go to its parent')))
      : h(ErrorNotice, { error }, time && ` The data below is from ${clock(time)}.`),
    !znode && !error && h(Loading, null),
    shown && h('div', { class: 'columns' },
      znode && h(ChildrenCard, { path, search, page: error ? { data: page.data } : page }),
      h('div', { class: 'stack' },
        h(DataCard, { znode: shown, isDeleted: isMissing }),
        znode && h(StatCard, { znode }),
        znode && h(AclCard, { znode, onEdit: () => setDialog('acl') }))),
    dialog === 'create' && h(CreateDialog, { path, parent: znode, onClose }),
    dialog === 'acl' && shown && h(AclDialog, { znode: shown, onClose }));
}

/** @param {string} [typed] */
const goTo = typed => typed && navigate('znodes', { path: `/${typed.split('/').filter(Boolean).join('/')}` });

/** @param {string} path */
function headingOf(path) {
  const names = path.split('/').filter(Boolean), name = names.pop();
  if (name === undefined) return { title: 'Znodes', description: 'The tree that ZooKeeper clients use.' };
  const ancestors = names.map((text, index) => ({ label: h(Name, { text }), href: linkTo(`/${names.slice(0, index + 1).join('/')}`) }));
  return { title: h(Name, { text: name }), trail: [{ label: 'Root', href: linkTo('/') }, ...ancestors] };
}
