// The search controls that the lists of maps and of entries share. The URL holds the text in q, and the kind of search in match.
import { h } from 'preact';
import { count, duration } from '../../lib/format.js';
import { setParams } from '../../lib/route.js';
import { Button, SearchBox, Select } from '../../ui/controls.js';
import { Empty } from '../../ui/layout.js';
import { Pager } from '../../ui/table.js';
import { PAGE_SIZE } from './requests.js';

/** @import { Params } from '../../lib/route.js' */
/** @import { Page } from './requests.js' */

export const textMatches = [['prefix', 'Starts with'], ['contains', 'Contains']];
export const keyMatches = [['start', 'From key']];

/** Returns the API's parameters for the search in the URL. @param {Params} params */
export const searchOf = ({ q, match, from }) => ({ [match === 'contains' || match === 'start' ? match : 'prefix']: q, from });

/** @param {{label: string, params: Params, options: string[][]}} props */
export function Search({ label, params, options }) {
  const [selected] = options.find(([value]) => value === params.match) ?? options[0];
  return h('div', { class: 'row' },
    h(Select, { label: 'Match', inline: true, value: selected, options, onChange: match => setParams({ match, from: null }) }),
    h(SearchBox, { label, value: params.q, onSearch: q => setParams({ q, match: selected, from: null }) }));
}

/** Explains an empty page of a search. @param {{params: Params, next?: string}} props */
export const NoMatches = ({ params, next }) => next
  ? h(Empty, { title: 'No matches in this part of the data' }, h(Button, { onClick: () => setParams({ from: next }) }, 'Continue search'))
  : h(Empty, { title: params.from ? 'No further matches' : 'No matches' }, 'Searches are case-sensitive.');

/** @param {{page: Page<unknown>, one: string, many?: string}} props */
export const Footer = ({ page: { rows, next, refreshSeconds }, one, many }) => h(Pager, { next }, [
  rows.length > 0 && `${count(rows.length, one, many)} shown`,
  next && rows.length < PAGE_SIZE && 'The search is not finished',
  refreshSeconds > 5 && `Refreshes every ${duration(refreshSeconds)}`,
].filter(Boolean).join(' · '));
