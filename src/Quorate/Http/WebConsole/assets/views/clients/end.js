import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { duration } from '../../lib/format.js';
import { confirmAction } from '../../ui/dialog.js';
import { loaded, toast } from '../../ui/feedback.js';
import { useCoordination } from '../coordination/listing.js';
import { nameOf, resourceList } from './session.js';

/**
 * Explains the end of a session. The list stays current, because the session also loses what it acquires in the meantime.
 * @param {{session: string, releaseSeconds?: number}} props
 */
export function Consequences({ session, releaseSeconds }) {
  const poll = useCoordination('client', { session, limit: 8 });
  return h(Fragment, null,
    h('p', null, `This ends session ${session}. The client loses everything that it holds or waits for in that session:`),
    loaded(poll, page => page.session ? resourceList(page.session) : h('p', { class: 'muted' }, 'The session has already ended.')),
    h('p', null, h('strong', null, `The release takes about ${duration(releaseSeconds)},`),
      ' or longer if the cluster elects a new leader. The delay ensures that a lock never has two owners. ',
      'Then locks pass to the next waiters, items in progress count as failed attempts, and ephemeral data is deleted.'),
    h('p', null, 'This cannot be undone, but the client can open a new session.'));
}

/** @param {import('../coordination/types.js').Session} session */
export const confirmEnd = session => confirmAction({
  title: ['End the session of ', nameOf(session), '?'],
  action: 'End session',
  body: h(Consequences, { session: session.id, releaseSeconds: session.releaseSeconds }),
  run: async () => {
    const revocation = await requestJson('api/sessions/', { method: 'DELETE', query: { name: session.id } });
    toast(`The session is revoked. What it holds is released in about ${duration(revocation.releaseSeconds)}.`);
  },
});
