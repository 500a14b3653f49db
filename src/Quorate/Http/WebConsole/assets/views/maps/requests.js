import { request, requestJson } from '../../lib/api.js';
import { toBlob } from '../../values/bytes.js';

/** @typedef {{group?: string, name: string}} MapId */
/** @typedef {MapId & {key: string, keyType?: string}} EntryId */
/**
 * @typedef {{key: string, keyType: string, version: string, size: number, ttlMs?: number, remainingMs?: number, ephemeral?: true}} Entry
 */
/** @typedef {Entry & {preview: string}} ListedEntry */
/** @typedef {Entry & {keyBase64: string, base64?: string}} WholeEntry */
/**
 * @template T
 * @typedef {{rows: T[], next?: string, keyType?: string, refreshSeconds: number,
 *   unavailable?: import('../../lib/responses.js').UnavailablePartition[]}} Page
 */

export const PAGE_SIZE = 50;

/** How fast the polls of a page may read whole values. */
export const BYTES_PER_SECOND = 100_000;

/** The cost after which a search pauses. A request costs 1, and 1 more for every 16 partitions that it reaches. */
const MAX_COST = 30;

/**
 * Reads a page of primitives or entries, with several requests if few of them match. A costly page is refreshed less often.
 * @param {string} path
 * @param {string} field The response's field with the rows.
 * @param {import('../../lib/route.js').Query} query
 * @param {AbortSignal} signal
 * @param {number} [partitions] How many partitions a request reaches, unless the response reports it.
 * @returns {Promise<Page<any>>}
 */
export async function readPage(path, field, query, signal, partitions = 1) {
  const rows = [];
  for (let cost = 0, from = query.from; ;) {
    const page = await requestJson(path, { query: { ...query, from, limit: PAGE_SIZE - rows.length, partial: true }, signal });
    rows.push(...page[field]);
    cost += 1 + Math.floor((page.partitions ?? partitions) / 16);
    from = page.next;
    if (!from || rows.length === PAGE_SIZE || cost >= MAX_COST || page.unavailable?.length) {
      return { rows, next: page.next, keyType: page.keyType, unavailable: page.unavailable, refreshSeconds: 2 * cost };
    }
  }
}

/**
 * Reads an entry. The value is left out if it has the known version.
 * @type {(id: EntryId, known?: string, signal?: AbortSignal) => Promise<WholeEntry>}
 */
export const readEntry = (id, known, signal) => requestJson('api/entries/', { query: { ...id, known }, signal });

/**
 * Replaces one version of an entry, or creates the entry if the version is null. Returns the new version.
 * @type {(id: EntryId, bytes: Uint8Array, version: string | null, ttl?: string) => Promise<string>}
 */
export const writeEntry = async (id, bytes, version, ttl) => (await requestJson('api/maps/', {
  method: 'PUT', query: { ...id, ttl }, body: toBlob(bytes),
  headers: version === null ? { 'If-None-Match': '*' } : { 'If-Match': `"${version}"` },
})).version;

/** @param {EntryId} id @param {string} version @param {string} ttl A duration, or "none". */
export const setTimeToLive = (id, version, ttl) =>
  request('api/entries/', { method: 'PUT', query: { ...id, ttl }, headers: { 'If-Match': `"${version}"` } });

/** @param {EntryId} id @param {string} version */
export const deleteEntry = (id, version) => request('api/maps/', { method: 'DELETE', query: id, headers: { 'If-Match': `"${version}"` } });
