import { Fragment, h } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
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
/** @typedef {{grant: LockRequest, before: LockRequest[]}} Broken A grant that this page broke, and the requests at that time. */

/** @param {import('../../lib/types.js').ViewProps} props */
export function LockDetails({ params: { group = 'default', kind = 'lock', name = '', from }, identity }) {
  const poll = useCoordination('lock', { group, kind, name, from }), mayBreak = identity?.mayAdminister ?? false;
  const [broken, setBroken] = useState(/** @type {Broken | null} */ (null));
  useLayoutEffect(() => setBroken(null), [group, kind, name, from]);
  return h(Fragment, null,
    h(PageHeader, {
      title: h(Name, { text: name }), trail: [{ label: 'Locks', href: href('locks') }],
      description: [`${kindTitle(kind)} in group `, h(Name, { text: group })],
    }),
    loaded(poll, lock => h(Fragment, null,
      broken && outcome(lock, broken),
      advice(lock),
      h(Card, {
        title: `${count(lock.holders, kind === 'election' ? 'leader' : 'holder')}, ${number(lock.waiters)} waiting`,
        actions: lock.permits ? h(Badge, null, count(lock.permits, 'permit')) : null,
      }, h(Paged, { page: lock }, requests(lock, mayBreak, setBroken))),
      !mayBreak && h('p', { class: 'muted' }, 'Only an administrator can see the addresses of clients and break a lock.'))));
}

/**
 * Reports what became of the waiters, once a broken grant has been released.
 * @param {Responses['lock']} lock
 * @param {Broken} broken
 */
function outcome(lock, { grant, before }) {
  if (lock.requests.some(one => one.token === grant.token)) return null;
  const granted = lock.requests.filter(one => one.token && !before.some(old => old.token === one.token));
  return h(Notice, { tone: 'ok', title: ['The grant of ', h(Name, { text: grant.name }), ' was released'] },
    granted.length > 0 && [`The ${lock.kind === 'election' ? 'leadership' : kindText(lock.kind)} has passed to `,
      granted.map((one, index) => [index > 0 && ', ', h(Name, { text: one.name })]), '. '],
    lock.waiters === 0 ? 'No client is waiting now.' : `${count(lock.waiters, 'request is', 'requests are')} waiting now.`);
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

/** @type {(lock: Responses['lock'], mayBreak: boolean, onBroken: (broken: Broken) => void) => import('preact').ComponentChildren} */
const requests = (lock, mayBreak, onBroken) => table({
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
        disabled: !mayBreak || one.revoked, label: `Break the grant of ${one.name}`,
        onClick: () => confirmBreak(lock, one, () => onBroken({ grant: one, before: lock.requests })),
      }, 'Break'),
    },
  ],
});

/** @type {(kind: string, request: LockRequest) => import('preact').ComponentChildren} */
const state = (kind, { token, place, revoked }) => !token ? h(Badge, null, `Waiter ${number(place)}${revoked ? ', ending' : ''}`)
  : revoked ? h(Badge, { tone: 'accent' }, 'Releasing') : h(Badge, { tone: 'ok' }, kind === 'election' ? 'Leader' : 'Holder');
