// An unsaved edit outlives its editor, which disappears when a sign-in ends. It may contain secrets, so it is never stored.
import { route, subjectOf, unsaved } from '../lib/route.js';

/** @typedef {{base: import('./versioned.js').Stored, draft: Uint8Array | null, input?: import('./formats.js').Draft}} Edit */

/** @type {{edit: Edit, author: string, subject: string} | null} */
let kept = null;
let author = '';

/** Keeps the edit of the current page, or forgets it. @param {Edit | null} edit */
export function keepEdit(edit) {
  kept = edit && { edit, author, subject: subjectOf(route.value) };
  unsaved.set(!!edit);
}

export const keptEdit = () => kept?.author === author ? kept.edit : undefined;

/** Records the signed-in user, and forgets the edit of any other user. @param {import('../lib/types.js').Identity} [identity] */
export function setAuthor(identity) {
  author = identity && identity.kind !== 'none' ? `${identity.kind}:${identity.user}` : '';
  if (author && !keptEdit()) keepEdit(null);
}

route.subscribe(() => kept?.subject !== subjectOf(route.value) && keepEdit(null));
