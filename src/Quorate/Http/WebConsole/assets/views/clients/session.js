import { h } from 'preact';
import { href } from '../../lib/route.js';
import { Badge, Name } from '../../ui/layout.js';
import { kindText, primitiveLink } from '../coordination/links.js';

/** @import { Resource, Session } from '../coordination/types.js' */

/** @type {Record<string, string | undefined>} */
const protocols = { typed: '.NET', zookeeper: 'ZooKeeper', member: 'Member' };

/** @param {Session} session */
export const protocolOf = session => protocols[session.protocol] ?? 'Unknown';

/** @param {Session} session */
export const nameOf = session => h(Name, { text: session.client || session.id });

/** @param {Session} session */
export const stateOf = session => session.revoked ? h(Badge, { tone: 'accent' }, 'Ending')
  : session.protocol ? h(Badge, { tone: 'ok' }, 'Connected')
    : session.member === 0 ? h(Badge, null, 'No member') : h(Badge, { tone: 'warning' }, 'Not connected');

/** @param {Resource} resource */
export const keyOf = ({ kind, key }) => key && [kind.endsWith('queue') ? 'item ' : 'entry ', h(Name, { text: key })];

/** @param {Session[]} sessions */
export const resourceList = (...sessions) => h('ul', { class: 'client-resources' },
  sessions.map(({ id, resources, moreResources, group }) => [
    resources.map(one => h('li', null,
      one.waiting ? 'Waits for ' : 'Holds ', one.key && [keyOf(one), ' of '], kindText(one.kind), ' ', primitiveLink({ ...one, group }))),
    moreResources && h('li', null, 'There is more: ', h('a', { href: href('clients', { session: id }) }, 'show all')),
  ]),
  sessions.every(one => one.resources.length === 0) && h('li', { class: 'muted' }, 'Nothing'));
