import { withQuery } from './route.js';
import { Store, savedStore } from './store.js';

/** The token from the last sign-in, or an empty string. It is private to this tab. */
export const token = savedStore('sessionStorage', 'token');

/** Counts the changes that this page has requested, so that polls can refresh at once. */
export const changes = new Store(0);

/** A failed request. The status is 0 if there was no response. */
export class ApiError extends Error {
  /**
   * @param {number} status
   * @param {string} message
   * @param {Record<string, unknown>} body
   */
  constructor(status, message, body = {}) {
    super(message);
    this.status = status;
    this.body = body;
  }
}

/**
 * @typedef {object} Options
 * @property {string} [method]
 * @property {import('./route.js').Query} [query]
 * @property {Record<string, string>} [headers]
 * @property {BodyInit} [body]
 * @property {unknown} [json] A body to send as JSON.
 * @property {AbortSignal} [signal]
 * @property {number} [timeout] In milliseconds.
 */

/**
 * Sends a request to the member that served the page. Throws an ApiError unless it succeeds.
 * @param {string} path A path without a leading slash, such as api/status.
 * @param {Options} options
 */
export async function request(path, { method = 'GET', query, headers, body, json, signal, timeout = 30_000 } = {}) {
  const isChange = method !== 'GET';
  const response = await fetch(withQuery(path, query), {
    method,
    cache: 'no-store',
    redirect: 'manual',
    body: json === undefined ? body : JSON.stringify(json),
    headers: {
      ...token.value && { 'Quorate-Token': token.value }, ...json !== undefined && { 'Content-Type': 'application/json' }, ...headers,
    },
    signal: AbortSignal.any([AbortSignal.timeout(timeout), ...signal ? [signal] : []]),
  }).catch(error => {
    const reason = error.name === 'TimeoutError' ? 'The request timed out.' : 'The member cannot be reached.';
    throw new ApiError(0, isChange ? `${reason} The change may have been applied, so check before you try again.` : reason);
  });
  if (isChange) changes.set(changes.value + 1);
  if (response.ok) return response;
  if (response.type === 'opaqueredirect') throw new ApiError(302, 'The request was redirected, probably because your sign-in has ended.');
  const details = response.headers.get('Content-Type')?.includes('json') ? await response.json() : {};
  throw new ApiError(response.status, details.error ?? `The server returned ${response.status} ${response.statusText}`, details);
}

/**
 * Sends a request, and parses the response. The caller declares the type of the result.
 * @type {(path: string, options?: Options) => Promise<any>}
 */
export const requestJson = async (path, options) => (await request(path, options)).json();

/** @type {(error: unknown, status: number) => boolean} */
export const hasStatus = (error, status) => error instanceof ApiError && error.status === status;

/** @param {unknown} thrown */
export const toError = thrown => thrown instanceof Error ? thrown : new Error(String(thrown));
