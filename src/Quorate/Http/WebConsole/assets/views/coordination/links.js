import { Fragment, h } from 'preact';
import { href } from '../../lib/route.js';
import { Name } from '../../ui/layout.js';

export const lockKinds = ['lock', 'reader-writer-lock', 'semaphore', 'election'];

/** @param {string} kind */
export const kindText = kind => kind === 'znode' ? 'ephemeral znode' : kind.replace(/-(?=[a-z]+$)/, ' ');

/** @param {string} kind */
export const kindTitle = kind => kindText(kind).replace(/^./, first => first.toUpperCase());

/** @param {import('./types.js').Primitive} primitive */
export const primitiveKey = ({ group, kind, name }) => JSON.stringify([group, kind, name]);

/**
 * Links to the page of a primitive or a znode.
 * @param {import('./types.js').Primitive} primitive
 */
export function primitiveLink({ group, kind, name }) {
  const params = { group: group === 'default' ? undefined : group, name }, text = h(Name, { text: name });
  const target = lockKinds.includes(kind) ? href('locks', { kind, ...params })
    : kind.endsWith('queue') ? href('queues', { kind, ...params })
      : kind === 'map' || kind === 'map-history' ? href('maps', { ...params, show: kind === 'map' ? undefined : 'history' })
        : kind === 'znode' ? href('znodes', { path: name }) : href('data', { kind, ...params });
  return h('a', { href: target }, text);
}

/**
 * Describes the program of a client, or returns an empty string. It leaves out a process that the client's name already has.
 * @param {{client?: string, application?: string, process?: number}} client
 */
export function processOf({ client = '', application = '', process }) {
  const id = `, process ${process}`;
  return !process ? '' : client.endsWith(id) ? application : application + id;
}

/**
 * Shows a holder, a waiter or a worker. It links to the session if the member has described that to this user.
 * @param {import('./types.js').Owner & {name?: string}} owner
 */
export function ownerCell(owner) {
  const { name, client, session, address } = owner;
  const text = h(Name, { text: name || client || session || '' });
  return h(Fragment, null,
    client === undefined ? text : h('a', { href: href('clients', { session }) }, text),
    h('small', { class: 'coordination-detail' },
      name && client && name !== client && [h(Name, { text: client }), ' · '],
      owner.process && [h(Name, { text: processOf(owner) }), ' · '],
      !session ? 'HTTP lease' : address === '' ? 'Not connected' : address));
}
