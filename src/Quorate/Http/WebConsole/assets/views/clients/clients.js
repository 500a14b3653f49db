import { Fragment, h } from 'preact';
import { href } from '../../lib/route.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Card, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { Filters, Nothing, Paged, useCoordination } from '../coordination/listing.js';
import { ClientDetails } from './details.js';
import { nameOf, protocolOf, resourceList, stateOf } from './session.js';

/** @import { ViewProps } from '../../lib/types.js' */

/** @param {ViewProps} props */
export function Clients(props) {
  if (props.identity?.mayAdminister !== false) return h(props.params.session ? ClientDetails : ClientList, props);
  return h(Fragment, null, h(PageHeader, { title: 'Clients' }), h(Notice, { tone: 'warning', title: 'Permission denied' },
    'Only an administrator can see clients. Sign in as a user with ', h('code', null, "--manage '*'"), '.'));
}

/** @param {ViewProps} props */
function ClientList({ params: { group, search, from }, status }) {
  const poll = useCoordination('clients', { group, search, from });
  return h(Fragment, null,
    h(PageHeader, { title: 'Clients', description: 'A client has one session in each partition that it uses.' }),
    h(Card, null,
      h(Filters, { label: 'Search by name, user, address or session', status }),
      loaded(poll, page => h(Paged, { page }, table({
        label: 'Sessions', rows: page.clients, key: one => one.id,
        empty: h(Nothing, { page, title: 'No clients' }, '.NET and ZooKeeper clients are listed while they have a session.'),
        columns: [
          {
            title: 'Client',
            cell: one => [
              h('a', { href: href('clients', { session: one.id }) }, nameOf(one)),
              h('small', { class: 'coordination-detail' }, one.address, one.user && [' · ', h(Name, { text: one.user })]),
            ],
          },
          { title: 'Protocol', cell: protocolOf },
          { title: 'Group', cell: one => h(Name, { text: one.group }) },
          { title: 'State', cell: stateOf },
          { title: 'Holds or waits for', cell: resourceList },
        ],
      })))));
}
