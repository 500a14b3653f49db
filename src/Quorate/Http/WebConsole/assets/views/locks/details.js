import { Fragment, h } from 'preact';
import { count, dateTime, duration, number } from '../../lib/format.js';
import { href } from '../../lib/route.js';
import { Button } from '../../ui/controls.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Badge, Card, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { kindText, kindTitle, ownerCell } from '../coordination/links.js';
import { Nothing, Paged, useCoordination } from '../coordination/listing.js';
import { confirmBreak } from './break.js';

/** @import { LockRequest, Responses } from '../coordination/types.js' */

/** @param {import('../../lib/types.js').ViewProps} props */
export function LockDetails({ params: { group = 'default', kind = 'lock', name = '', from }, identity }) {
  const poll = useCoordination('lock', { group, kind, name, from }), mayBreak = identity?.mayAdminister ?? false;
  return h(Fragment, null,
    h(PageHeader, {
      title: h(Name, { text: name }), trail: [{ label: 'Locks', href: href('locks') }],
      description: [`${kindTitle(kind)} in group `, h(Name, { text: group })],
    }),
    loaded(poll, lock => h(Fragment, null,
      advice(lock),
      h(Card, {
        title: `${count(lock.holders, kind === 'election' ? 'leader' : 'holder')}, ${number(lock.waiters)} waiting`,
        actions: lock.permits ? h(Badge, null, count(lock.permits, 'permit')) : null,
      }, h(Paged, { page: lock }, requests(lock, mayBreak))),
      !mayBreak && h('p', { class: 'muted' }, 'Only an administrator can see the addresses of clients and break a lock.'))));
}

/** @param {Responses['lock']} lock */
function advice(lock) {
  const revoked = lock.requests.find(one => one.token && one.revoked);
  if (revoked) {
    return h(Notice, { tone: 'accent', title: 'Waiting for the release' }, 'The grant of ', h(Name, { text: revoked.name }),
      ` is revoked. It is released about ${duration(revoked.releaseSeconds)} after the revocation, so that there are never two owners.`);
  }
  if (lock.successor) return h(Notice, { title: 'A transfer is pending' }, h(Name, { text: lock.successor }), ' leads next, out of turn.');
  return lock.stuck && h(Notice, { tone: 'warning', title: 'Possibly stuck' },
    `This ${kindText(lock.kind)} has waiters and a longtime holder. A client whose work hangs keeps its locks. `,
    'If the holder makes no progress, restart it or choose Break.');
}

/** @type {(lock: Responses['lock'], mayBreak: boolean) => import('preact').ComponentChildren} */
const requests = (lock, mayBreak) => table({
  label: 'Holders and waiters', rows: lock.requests, key: one => one.id,
  empty: h(Nothing, { page: lock, title: 'Not in use' }, 'It has no holder and no waiters.'),
  columns: [
    { title: 'State', cell: one => state(lock.kind, one) },
    { title: 'Client', cell: ownerCell },
    { title: 'Access', cell: one => lock.kind === 'semaphore' ? count(one.permits, 'permit') : one.shared ? 'Shared' : 'Exclusive' },
    { title: 'Token', cell: one => one.token },
    {
      title: 'Held for',
      cell: one => one.since && [duration(one.heldSeconds), h('small', { class: 'coordination-detail' }, `since ${dateTime(one.since)}`)],
    },
    {
      title: 'Actions', kind: 'actions',
      cell: one => one.token && h(Button, {
        disabled: !mayBreak || one.revoked, label: `Break the grant of ${one.name}`, onClick: () => confirmBreak(lock, one),
      }, 'Break'),
    },
  ],
});

/** @type {(kind: string, request: LockRequest) => import('preact').ComponentChildren} */
const state = (kind, { token, place, revoked }) => !token ? h(Badge, null, `Waiter ${number(place)}${revoked ? ', ending' : ''}`)
  : revoked ? h(Badge, { tone: 'accent' }, 'Releasing') : h(Badge, { tone: 'ok' }, kind === 'election' ? 'Leader' : 'Holder');
