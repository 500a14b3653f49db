import { h } from 'preact';
import { hasStatus } from '../lib/api.js';
import { clock, sentence } from '../lib/format.js';
import { healthOf } from '../lib/health.js';
import { consoleUrl, href } from '../lib/route.js';
import { Notice } from '../ui/feedback.js';
import { Badge } from '../ui/layout.js';

/** @typedef {import('../lib/poll.js').Poll<import('../lib/types.js').Status>} StatusPoll */

/**
 * A member serves its status to every caller, so a redirect or a refusal comes from an application or a proxy in front of it.
 * @param {Error} [error]
 */
const needsSignIn = error => [302, 401, 403].some(status => hasStatus(error, status));

/** @param {{status: StatusPoll}} props */
export function ConnectionState({ status: { data, error } }) {
  const health = data && healthOf(data);
  return h('div', { class: 'row', role: 'status' },
    error ? h(Badge, { tone: 'error' }, needsSignIn(error) ? 'Sign-in needed' : 'Disconnected')
      : health && h(Badge, { tone: health.level }, health.label),
    data && h('span', { class: 'muted' }, `Member ${data.id}`));
}

/**
 * Explains why a view may be out of date: the sign-in has ended, or the member does not respond or serve.
 * @param {{status: StatusPoll, page: string}} props
 */
export function ConnectionNotice({ status: { data, error, time }, page }) {
  if (needsSignIn(error)) {
    return h(Notice, { tone: 'error', title: 'The application that hosts this console no longer accepts your sign-in' },
      h('a', { href: location.href, target: '_blank' }, 'Sign in again in a new tab'), '. This page then continues automatically.');
  }
  if (error) {
    const others = data?.members.filter(member => member.id !== data.id && member.http) ?? [];
    const title = data && time ? `No response from member ${data.id} since ${clock(time)}` : 'No response from this member';
    return h(Notice, { tone: 'error', title },
      `${sentence(error.message)} The console shows what it last received, and reconnects automatically.`,
      others.length > 0 && h('p', { class: 'row' }, 'Open this page on:',
        others.map(member => h('a', { href: consoleUrl(member.http) + location.hash }, `member ${member.id}`))));
  }
  if (!data || data.serving || page === 'overview') return null;
  return h(Notice, { tone: 'warning', title: 'This member is not serving, so this page may be out of date' },
    sentence(data.summary), ' ', h('a', { href: href('overview') }, 'See what to do'));
}
