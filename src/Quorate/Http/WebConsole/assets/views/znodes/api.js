import { changes, requestJson, token } from '../../lib/api.js';
import { href } from '../../lib/route.js';
import { Store } from '../../lib/store.js';
import { encodeText, fromBase64, toBase64 } from '../../values/bytes.js';

/** @import { Credential, Znode } from './types.js' */

export const permissions = { Read: 1, Write: 2, Create: 4, Delete: 8, Admin: 16 };
export const allPermissions = 31;

/** The ZooKeeper identities that the user has added. They contain passwords, so they are never stored. */
export const credentials = new Store(/** @type {Credential[]} */ ([]));
credentials.subscribe(() => changes.set(changes.value + 1));
token.subscribe(() => credentials.value.length > 0 && credentials.set([]));

/**
 * Sends a request to a route below api/znodes.
 * @param {string} route
 * @param {import('../../lib/api.js').Options} options
 */
export function send(route, options, presented = credentials.value) {
  const header = presented.map(({ scheme, user, password }) => `${scheme} ${toBase64(encodeText(`${user}:${password}`))}`).join(', ');
  return requestJson(`api/znodes${route}`, { ...options, headers: header ? { 'Quorate-ZooKeeper-Auth': header } : {} });
}

/**
 * Reads a znode. Its data is not transferred again if the previous result has it.
 * @type {(path: string, previous?: Znode, signal?: AbortSignal) => Promise<Znode>}
 */
export const readZnode = async (path, previous, signal) => {
  const { base64, unchanged, ...znode } = await send('', { query: { path, known: previous?.bytes ? previous.stat.mzxid : null }, signal });
  return { ...znode, bytes: unchanged ? previous?.bytes : base64 === undefined ? null : fromBase64(base64) };
};

/** @type {(znode: Znode, permission: number) => boolean} */
export const may = (znode, permission) => (znode.perms & permission) !== 0 && (permission === permissions.Read || !znode.readOnly);

/** @type {(parent: string, name: string) => string} */
export const childPath = (parent, name) => parent === '/' ? `/${name}` : `${parent}/${name}`;

/** @param {string} path */
export const parentPath = path => path.slice(0, path.lastIndexOf('/')) || '/';

/** @param {string} path */
export const linkTo = path => href('znodes', { path });
