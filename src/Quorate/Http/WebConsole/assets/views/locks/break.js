import { Fragment, h } from 'preact';
import { hasStatus, requestJson } from '../../lib/api.js';
import { duration } from '../../lib/format.js';
import { confirmAction } from '../../ui/dialog.js';
import { toast } from '../../ui/feedback.js';
import { Name } from '../../ui/layout.js';
import { Consequences } from '../clients/end.js';
import { kindText } from '../coordination/links.js';

/**
 * Asks whether to revoke one grant. The request names its token and its session, so it cannot affect a later holder.
 * @param {import('../coordination/types.js').Primitive} lock
 * @param {import('../coordination/types.js').LockRequest} holder
 * @param {() => void} onDone
 */
export const confirmBreak = ({ group, kind, name }, { name: holder, address, token, session, releaseSeconds }, onDone) => confirmAction({
  title: [`Break the ${kindText(kind)} `, h(Name, { text: name }), '?'],
  action: 'Break',
  body: h(Fragment, null,
    h('p', null, h('strong', null, h(Name, { text: holder })), address && ` at ${address}`, ` holds it with token ${token}. `,
      'If that grant has ended by now, nothing changes.'),
    session ? h(Consequences, { session, releaseSeconds })
      : h('p', null, `The holder can no longer renew its HTTP lease. The lease runs out in about ${duration(releaseSeconds)} or less, `,
        'and only then does the lock pass to the next waiter. This cannot be undone.')),
  run: async () => {
    const query = { name: kind, key: name, group, token, session };
    const revocation = await requestJson('api/break/', { method: 'POST', query }).catch(error => {
      throw hasStatus(error, 404) ? new Error('This grant has already ended, so nothing was broken. Check the new holder.') : error;
    });
    onDone();
    toast(`The grant is revoked. It is released in about ${duration(revocation.releaseSeconds)}.`);
  },
});
