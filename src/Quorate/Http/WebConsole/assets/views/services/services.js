import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { usePoll } from '../../lib/poll.js';
import { SearchBox, Select } from '../../ui/controls.js';
import { loaded } from '../../ui/feedback.js';
import { Badge, Card, Empty, Name, PageHeader } from '../../ui/layout.js';
import { table } from '../../ui/table.js';
import { setFilter } from '../coordination/listing.js';

/** @import { ServiceInstance, Services as ServiceList } from '../../lib/responses.js' */

/** @param {import('../../lib/types.js').ViewProps} props */
export function Services({ params: { group = 'default', search = '' }, status }) {
  const poll = usePoll(signal => /** @type {Promise<ServiceList>} */ (requestJson('api/services', { query: { group }, signal })), [group]);
  const groups = [...new Set(['default', ...status.groups.filter(one => one.protocol !== 'gossip').map(one => one.name), group])];
  return h(Fragment, null,
    h(PageHeader, { title: 'Services', description: 'The registered instances of your services. Callers use those that are ready.' }),
    h(Card, null,
      h('div', { class: 'row coordination-filters' },
        h(SearchBox, { label: 'Search by name', value: search, onSearch: setFilter('search') }),
        groups.length > 1 && h(Select, {
          label: 'Group', inline: true, value: group, options: groups.map(name => [name, name]), onChange: setFilter('group'),
        })),
      loaded(poll, ({ instances }) => table({
        label: 'Services', rows: instances.filter(one => one.service.includes(search.toLowerCase())), key: one => `${one.scope}/${one.key}`,
        empty: h(Empty, { title: 'No services to show' }, 'An application that calls AddQuorateServiceRegistration is listed here.'),
        columns: [
          { title: 'Service', cell: one => h(Name, { text: one.service }) },
          { title: 'Scope', cell: one => h(Name, { text: one.scope }) },
          { title: 'State', cell: stateBadge },
          { title: 'Machine', cell: one => one.machine && h(Name, { text: one.machine }) },
          { title: 'Endpoints', cell: endpointList },
        ],
      }))));
}

/** @param {ServiceInstance} instance */
const stateBadge = ({ state }) =>
  h(Badge, { tone: state === 'ready' ? 'ok' : state === 'stopping' ? 'warning' : 'error' }, state.charAt(0).toUpperCase() + state.slice(1));

/** @param {ServiceInstance} instance */
const endpointList = ({ endpoints }) =>
  endpoints.map(({ name, url }) => h('div', null, h(Name, { text: url.startsWith(`${name}:`) ? url : `${url} (${name})` })));
