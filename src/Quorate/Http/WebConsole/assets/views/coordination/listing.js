// The parts that the lists of locks, queues and clients share.
import { Fragment, h } from 'preact';
import { requestJson } from '../../lib/api.js';
import { count, duration, sentence } from '../../lib/format.js';
import { usePoll } from '../../lib/poll.js';
import { href, route, setParams } from '../../lib/route.js';
import { SearchBox, Select } from '../../ui/controls.js';
import { Notice } from '../../ui/feedback.js';
import { Empty, Name } from '../../ui/layout.js';
import { Pager } from '../../ui/table.js';

/** @import { ComponentChildren as Content } from 'preact' */
/** @import { Listing, Page, Responses } from './types.js' */

/**
 * @template {keyof Responses} R
 * @param {R} name
 * @param {import('../../lib/route.js').Query} query
 * @returns {import('../../lib/poll.js').Poll<Responses[R]>}
 */
export const useCoordination = (name, query) =>
  usePoll(signal => requestJson(`api/coordination/${name}`, { query, signal }), [name, query]);

/** @type {(name: string) => (value?: string) => void} */
export const setFilter = name => value => setParams({ [name]: value || undefined, from: undefined });

/** @param {{label: string, status: import('../../lib/types.js').Status, children?: Content}} props */
export function Filters({ label, status, children }) {
  const { search, group = '' } = route.value.params;
  const groups = new Set(['', 'default', ...status.groups.filter(one => one.protocol !== 'gossip').map(one => one.name), group]);
  return h('div', { class: 'row coordination-filters' },
    h(SearchBox, { label, value: search, onSearch: setFilter('search') }),
    children,
    groups.size > 2 && h(Select, {
      label: 'Group', inline: true, value: group, options: [...groups].map(name => [name, name || 'All']), onChange: setFilter('group'),
    }));
}

/**
 * Links to the values of the parameter "show". Each option is a value and its text.
 * @param {{value: string, options: string[][]}} props
 */
export const Tabs = ({ value, options }) => h('nav', { class: 'coordination-tabs', 'aria-label': 'Show' }, options.map(([show, text]) =>
  h('a', { key: show, href: href(route.value.page, { ...route.value.params, show, from: undefined }), 'aria-current': show === value },
    text)));

/** Names the groups whose partitions are missing from a list. @param {{partitions?: Listing['unavailable']}} props */
export const Unavailable = ({ partitions = [] }) => partitions.length === 0 ? null
  : h(Notice, { tone: 'warning', title: `This list lacks ${count(partitions.length, 'partition')}` },
    [...new Map(partitions.map(one => [one.group, one.reason]))].map(([group, reason]) =>
      h('p', { key: group }, 'Group ', h('a', { href: href('groups', { group }) }, h(Name, { text: group })), ': ', sentence(reason))));

/** @param {{page: Page & Partial<Listing>, children?: Content}} props */
export const Paged = ({ page: { unavailable, next, refreshSeconds }, children }) => h(Fragment, null,
  h(Unavailable, { partitions: unavailable }),
  children,
  h(Pager, { next }, refreshSeconds > 5 && `This page is costly to read, so it refreshes every ${duration(refreshSeconds)}.`));

/**
 * Explains an empty page. The title and the children are shown only if the whole list is known to be empty.
 * @param {{page: Page & Partial<Listing>, title: string, children?: Content}} props
 */
export function Nothing({ page, title, children }) {
  const { from, search } = route.value.params;
  if (page.next) return h(Empty, { title: 'Nothing found so far' }, 'Choose Next to continue the search.');
  if (from) return h(Empty, { title: 'Nothing more' }, 'Choose First to return to the start of the list.');
  if (page.unavailable?.length) return h(Empty, { title: 'Nothing found in the partitions that responded' });
  return search ? h(Empty, { title: 'No matches' }, 'Change the search text or the filters.') : h(Empty, { title }, children);
}
