import { Fragment, h } from 'preact';
import { useErrorBoundary, useLayoutEffect, useRef } from 'preact/hooks';
import { requestJson } from '../lib/api.js';
import { waitReasonOf } from '../lib/health.js';
import { useIdentity } from '../lib/identity.js';
import { usePoll } from '../lib/poll.js';
import { route } from '../lib/route.js';
import { useStore } from '../lib/store.js';
import { Confirmation } from '../ui/dialog.js';
import { Notice, Toast, WaitReason } from '../ui/feedback.js';
import { PageHeader } from '../ui/layout.js';
import { setAuthor } from '../values/kept-edit.js';
import { Account, SignIn } from '../views/account/account.js';
import { ConnectionNotice, ConnectionState } from './connection.js';
import { pages, showsData } from './pages.js';
import { Sidebar } from './sidebar.js';
import { ThemeSelect } from './theme.js';

/** @import { Identity, Status } from '../lib/types.js' */
/** @import { Poll } from '../lib/poll.js' */

const focusMain = () => document.querySelector('main')?.focus({ preventScroll: true });

export function App() {
  const { page: id, params } = useStore(route), page = pages.find(known => known.id === id);
  /** @type {Poll<Status>} */
  const status = usePoll(signal => requestJson('api/status?cached=true', { signal, timeout: 5000 }), []);
  const identity = useIdentity();
  useLayoutEffect(() => setAuthor(identity.data), [identity.data]);
  useLayoutEffect(() => void (document.title = `${page?.title ?? 'Page not found'} · Quorate`), [page]);
  useFocusAfterNavigation();
  return h(Fragment, null,
    h('button', { class: 'skip', onClick: focusMain }, 'Skip to content'),
    h(Sidebar, { current: id }),
    h('header', { class: 'topbar' },
      h(ConnectionState, { status }),
      h('div', { class: 'row' }, h(ThemeSelect, null), identity.data && h(Account, { identity: identity.data }))),
    h('main', { tabIndex: -1, class: status.error ? 'stack disconnected' : 'stack' },
      h(ConnectionNotice, { status, page: id }),
      status.data && h(View, { key: id, page, params, status: status.data, identity })),
    h(Confirmation, null),
    h(Toast, null));
}

/** @param {{page?: import('./pages.js').Page, params: import('../lib/route.js').Params, status: Status, identity: Poll<Identity>}} props */
function View({ page, params, status, identity }) {
  const [error, reset] = useErrorBoundary(thrown => reportError(thrown));
  useLayoutEffect(() => void (error && reset()), [params]);
  if (error) return h(Notice, { tone: 'error', title: 'This page cannot be shown' }, `${error} Reload the page to try again.`);
  if (!page) return h(PageHeader, { title: 'Page not found', description: 'Choose a view from the menu.' });
  if (showsData(page)) {
    if (!identity.data && !identity.error) return null;
    if (identity.data?.kind === 'none') return h(SignIn, { identity: identity.data });
  }
  const group = params.group ?? (page.id === 'znodes' || params.name ? 'default' : undefined);
  return h(WaitReason.Provider, { value: showsData(page) ? waitReasonOf(status, group) : '' },
    h(page.view, { params, status, identity: identity.data }));
}

/** Moves the focus to the top of the new content, unless the control that caused the navigation is still part of it. */
function useFocusAfterNavigation() {
  const first = useRef(route.value);
  useLayoutEffect(() => {
    if (route.value === first.current || document.activeElement?.matches('main *')) return;
    focusMain();
    scrollTo(0, 0);
  }, [route.value]);
}
