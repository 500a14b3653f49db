import { ApiError, request, requestJson, toError, token } from '../../lib/api.js';
import { toast } from '../../ui/feedback.js';
import { keepEdit } from '../../values/kept-edit.js';

/** @param {{user: string, password: string} | {key: string}} credentials */
export async function signIn(credentials) {
  try {
    token.set((await requestJson('api/login', { method: 'POST', json: credentials })).token);
  } catch (cause) {
    // The usual wording for a change, about permissions and unknown outcomes, would be misleading here.
    const isUnreachable = cause instanceof ApiError && cause.status === 0;
    throw new Error(isUnreachable ? 'The member cannot be reached. Try again.' : toError(cause).message, { cause });
  }
}

/** Discards the token at once, so that a member that does not respond cannot keep the tab signed in. */
export async function signOut() {
  const headers = { 'Quorate-Token': token.value };
  keepEdit(null);
  token.set('');
  await request('api/login', { method: 'DELETE', headers }).then(
    () => toast('You are signed out.'),
    () => toast('This tab is signed out, but the member could not record it. A duplicate of this tab may still be signed in.'));
}
