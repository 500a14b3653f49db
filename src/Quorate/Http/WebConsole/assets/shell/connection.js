import { h } from 'preact';
import { clock, sentence } from '../lib/format.js';
import { consoleUrl, href } from '../lib/route.js';
import { Notice } from '../ui/feedback.js';
import { Badge } from '../ui/layout.js';

/** @typedef {import('../lib/poll.js').Poll<import('../lib/types.js').Status>} StatusPoll */

const levels = { ok: 'Healthy', warning: 'Needs attention', error: 'Not serving' };

/** @param {{status: StatusPoll}} props */
export const ConnectionState = ({ status: { data, error } }) => h('div', { class: 'row', role: 'status' },
  error ? h(Badge, { tone: 'error' }, 'Disconnected') : data && h(Badge, { tone: data.level }, levels[data.level]),
  data && h('span', { class: 'muted' }, `Member ${data.id}`));

/**
 * Explains why a view may be out of date: the member does not respond, or does not serve.
 * @param {{status: StatusPoll, page: string}} props
 */
export function ConnectionNotice({ status: { data, error, time }, page }) {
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
