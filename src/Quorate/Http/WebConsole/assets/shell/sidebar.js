import { h } from 'preact';
import { href } from '../lib/route.js';
import { pages } from './pages.js';

/** @param {{current: string}} props */
export const Sidebar = ({ current }) => h('nav', { class: 'sidebar', 'aria-label': 'Views' },
  h('p', { class: 'brand' }, 'Quorate'),
  [...new Set(pages.map(page => page.section))].map(section => h('div', { role: 'group', 'aria-label': `${section} views` },
    h('p', { class: 'section', 'aria-hidden': true }, section),
    pages.filter(page => page.section === section).map(({ id, title, icon }) =>
      h('a', { href: href(id), 'aria-current': id === current ? 'page' : undefined },
        h('svg', { viewBox: '0 0 16 16', 'aria-hidden': true }, h('path', { d: icon })), title)))));
