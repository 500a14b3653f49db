import { Fragment, h } from 'preact';
import { duration, number } from '../../lib/format.js';
import { Select } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Badge, Card, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { kindTitle, lockKinds, ownerCell, primitiveKey, primitiveLink } from '../coordination/links.js';
import { Filters, Nothing, Paged, Tabs, setFilter, useCoordination } from '../coordination/listing.js';
import { LockDetails } from './details.js';

/** @import { ViewProps } from '../../lib/types.js' */

/** @param {ViewProps} props */
export const Locks = props => h(props.params.name ? LockDetails : LockList, props);

/** @param {ViewProps} props */
function LockList({ params: { group, kind, search, show = 'all', from }, status }) {
  const poll = useCoordination('locks', { group, kind, search, show, from });
  const kinds = [['', 'All'], ...lockKinds.map(one => [one, kindTitle(one)])];
  return h(Fragment, null,
    h(PageHeader, { title: 'Locks', description: 'Locks, semaphores and elections that are in use. Open one to see its waiters.' }),
    h(Card, null,
      h(Tabs, { value: show, options: [['all', 'All'], ['waiting', 'With waiters'], ['stuck', 'Possibly stuck']] }),
      h(Filters, { label: 'Search by name or holder', status },
        h(Select, { label: 'Kind', inline: true, value: kind ?? '', options: kinds, onChange: setFilter('kind') })),
      loaded(poll, page => h(Paged, { page }, table({
        label: 'Locks', rows: page.locks, key: primitiveKey,
        empty: h(Nothing, { page, title: 'No locks to show' }, show === 'all'
          ? 'A lock is listed while it is held, if you may read or hold it. The locks of ZooKeeper clients are under Znodes.'
          : `No lock or semaphore has waiters${show === 'stuck' ? ' and a longtime holder' : ''}. Elections are listed under All.`),
        columns: [
          { title: 'Name', cell: lock => [primitiveLink(lock), h('small', { class: 'coordination-detail' }, kindTitle(lock.kind))] },
          { title: 'Group', cell: lock => h(Name, { text: lock.group }) },
          { title: 'State', cell: state },
          { title: 'Holder', cell: lock => lock.holder ? ownerCell(lock.holder) : '–' },
          { title: 'Held for', kind: 'number', cell: lock => duration(lock.holder?.heldSeconds) },
          { title: 'Waiters', kind: 'number', cell: lock => number(lock.waiters) },
        ],
      })))));
}

/** @param {import('../coordination/types.js').Lock} lock */
function state({ holder, holders, stuck, kind }) {
  if (!holder || holder.revoked) return h(Badge, { tone: 'accent' }, 'Releasing');
  if (stuck) return h(Badge, { tone: 'warning' }, 'Possibly stuck');
  return h(Badge, null, kind === 'election' ? 'Has a leader' : holders > 1 ? `Held by ${number(holders)}` : 'Held');
}
