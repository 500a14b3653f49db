import { Fragment, h } from 'preact';
import { duration } from '../../lib/format.js';
import { href } from '../../lib/route.js';
import { Button } from '../../ui/controls.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Badge, Card, Empty, Facts, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { kindTitle, primitiveLink, processOf } from '../coordination/links.js';
import { Nothing, Paged, useCoordination } from '../coordination/listing.js';
import { confirmEnd } from './end.js';
import { keyOf, protocolOf, stateOf } from './session.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export function ClientDetails({ params: { session: id, from } }) {
  const poll = useCoordination('client', { session: id, from }), session = poll.data?.session;
  return h(Fragment, null,
    h(PageHeader, {
      title: h(Name, { text: session?.client || 'Client' }), trail: [{ label: 'Clients', href: href('clients') }],
      description: [`Session ${id}`, session && [' in group ', h(Name, { text: session.group })]],
    }, session && h(Button, { kind: 'danger', disabled: session.revoked, onClick: () => confirmEnd(session) }, 'End session')),
    loaded(poll, page => session ? details(session, page)
      : h(Card, null, h(Empty, { title: 'This session has ended' }, 'It holds nothing. Its client may have opened a new session.'))));
}

/**
 * @param {import('../coordination/types.js').Session} session
 * @param {import('../coordination/types.js').Page} page
 */
const details = (session, page) => h(Fragment, null,
  session.revoked && h(Notice, { tone: 'accent', title: 'Waiting for the release' },
    `The session is revoked. What it holds is released about ${duration(session.releaseSeconds)} after the revocation.`),
  h(Card, null, h(Facts, {
    items: [
      ['State', stateOf(session)], ['Protocol', protocolOf(session)], ['Address', session.address || '–'],
      ['Application', session.process ? h(Name, { text: processOf(session) }) : '–'],
      ['User', session.user ? h(Name, { text: session.user }) : '–'],
      ['Secret', session.credential],
      ['Member', session.member || '–'], ['Timeout', duration(session.timeoutSeconds)],
    ],
  })),
  h(Card, { title: 'Holds or waits for' }, h(Paged, { page }, table({
    label: 'Resources', rows: session.resources, key: one => JSON.stringify([one.kind, one.name, one.key]),
    empty: h(Nothing, { page, title: 'Nothing' }, 'This session has no locks, queue items or ephemeral data.'),
    columns: [
      { title: 'Name', cell: one => primitiveLink({ ...one, group: session.group }) },
      { title: 'Kind', cell: one => kindTitle(one.kind) },
      { title: 'State', cell: one => one.waiting ? h(Badge, null, 'Waits') : h(Badge, { tone: 'ok' }, 'Holds') },
      { title: 'Details', cell: one => one.token ? `token ${one.token}` : keyOf(one) ?? '–' },
    ],
  }))));
