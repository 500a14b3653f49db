import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { count } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href } from '../../lib/route.js';
import { Notice, loaded } from '../../ui/feedback.js';
import { Card, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { processOf } from '../coordination/links.js';
import { Filters, Nothing, Paged } from '../coordination/listing.js';
import { ClientDetails } from './details.js';
import { nameOf, protocolOf, resourceList, stateOf } from './session.js';

/** @import { ViewProps } from '../../lib/types.js' */
/** @import { Responses, Session } from '../coordination/types.js' */

/** The sessions of one client are listed by partition, so a page joins several responses to bring them together. */
const LIMIT = 200, MAX_REQUESTS = 5;

/** @param {ViewProps} props */
export function Clients(props) {
  if (props.identity?.mayAdminister !== false) return h(props.params.session ? ClientDetails : ClientList, props);
  return h(Fragment, null, h(PageHeader, { title: 'Clients' }), h(Notice, { tone: 'warning', title: 'Permission denied' },
    'Only an administrator can see clients. Sign in as a user with ', h('code', null, "--manage '*'"), '.'));
}

/** @param {ViewProps} props */
function ClientList({ params: { group, search, from }, status }) {
  const query = { group, search, from }, poll = usePoll(signal => readSessions(query, signal), [query]);
  return h(Fragment, null,
    h(PageHeader, { title: 'Clients', description: 'The programs that have sessions, and what they hold.' }),
    h(Card, null,
      h(Filters, { label: 'Search by name, application, user or address', status }),
      loaded(poll, page => h(Paged, { page }, table({
        label: 'Clients', rows: byClient(page.clients), key: ([first]) => first.instance ?? first.id,
        empty: h(Nothing, { page, title: 'No clients' }, '.NET and ZooKeeper clients are listed while they have a session.'),
        columns: [
          { title: 'Client', cell: clientCell },
          { title: 'Protocol', cell: ([first]) => protocolOf(first) },
          { title: 'State', cell: sessions => stateOf(sessions.find(one => one.revoked) ?? sessions[0]) },
          { title: 'Holds or waits for', cell: sessions => resourceList(...sessions) },
          { title: 'Sessions', cell: sessionList },
        ],
      })))));
}

/** @param {import('../../lib/route.js').Query} query @param {AbortSignal} signal */
async function readSessions(query, signal) {
  /** @type {Responses['clients'][]} */
  const pages = [];
  for (let from = query.from; pages.length === 0 || (from && pages.length < MAX_REQUESTS); from = pages.at(-1)?.next) {
    pages.push(await requestJson('api/coordination/clients', { query: { ...query, from, limit: LIMIT }, signal }));
  }
  return {
    ...pages[pages.length - 1],
    clients: pages.flatMap(page => page.clients),
    refreshSeconds: pages.reduce((sum, page) => sum + page.refreshSeconds, 0),
  };
}

/** Returns the sessions of each client, sorted by its name. @param {Session[]} sessions */
const byClient = sessions => [...Map.groupBy(sessions, one => one.instance ?? one.id).values()]
  .sort(([a], [b]) => Number(!a.client) - Number(!b.client) || a.client.localeCompare(b.client, 'en', { numeric: true }));

/** @param {Session[]} sessions */
function clientCell(sessions) {
  const secret = sessions.some(one => one.credential === 'previous') ? 'previous secret' : '';
  const [first] = sessions, details = [processOf(first), first.address, first.user, secret].filter(Boolean);
  const main = sessions.find(one => one.resources.length > 0) ?? first;
  return [
    h('a', { href: href('clients', { session: main.id }) }, nameOf(first)),
    details.length > 0 && h('small', { class: 'coordination-detail' }, h(Name, { text: details.join(' · ') })),
  ];
}

/** @param {Session[]} sessions */
const sessionList = sessions => h('details', { class: 'client-sessions' },
  h('summary', null, count(sessions.length, 'session')),
  h('ul', { class: 'client-resources' }, sessions.map(({ id, group, partition }) => h('li', { key: id },
    h('a', { href: href('clients', { session: id }) }, h(Name, { text: group }), partition !== 0 && `, partition ${partition}`)))));
