// The URL's fragment, as in #/maps?name=settings, holds everything that a shared link needs.
import { Store } from './store.js';

/** @typedef {Record<string, string | number | boolean | null | undefined>} Query Null and undefined values are left out. */
/** @typedef {Record<string, string | undefined>} Params */

function read() {
  const [, page, query] = /^#?\/?([^?]*)(.*)$/.exec(location.hash) ?? [];
  return { page: page || 'overview', params: /** @type {Params} */ (Object.fromEntries(new URLSearchParams(query))) };
}

export const route = new Store(read());

/** Whether an editor has unsaved changes, which the user must agree to lose. */
export const unsaved = new Store(false);

/**
 * Identifies the entry or znode of a route. Paging and searching beside its editor discard nothing.
 * @param {ReturnType<typeof read>} route
 */
export const subjectOf = ({ page, params: { group, name, key, keyType, path = '/' } }) =>
  JSON.stringify([page, group, name, key, keyType, path]);

addEventListener('beforeunload', event => unsaved.value && event.preventDefault());
addEventListener('hashchange', ({ oldURL }) => {
  const stays = unsaved.value && subjectOf(read()) !== subjectOf(route.value) && !confirm('Discard your unsaved changes?');
  if (stays) history.pushState(null, '', oldURL);
  else route.set(read());
});

/** @type {(path: string, query?: Query) => string} */
export const withQuery = (path, query = {}) => {
  const pairs = Object.entries(query).filter(([, value]) => value != null).map(([name, value]) => [name, String(value)]);
  return pairs.length === 0 ? path : `${path}?${new URLSearchParams(pairs)}`;
};

/** @type {(page: string, params?: Query) => string} */
export const href = (page, params) => withQuery(`#/${page}`, params).replaceAll('%2F', '/');

/** @type {(page: string, params?: Query) => void} */
export const navigate = (page, params) => location.assign(href(page, params));

/**
 * Changes some parameters of the current page.
 * @param {Query} changes
 */
export const setParams = changes => navigate(read().page, { ...read().params, ...changes });

/**
 * Returns the URL of another member's console.
 * @param {string} http The HTTP address from the status.
 */
export const consoleUrl = http => `${http.startsWith('https://') ? '' : 'http://'}${http}/`;
