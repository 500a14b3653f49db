import { h } from 'preact';

/** @import { ComponentChildren as Content } from 'preact' */
/** @typedef {'ok' | 'warning' | 'error' | 'accent' | 'neutral'} Tone */

/**
 * Shows the title of a view. The children are its actions.
 * @param {{title: Content, description?: Content, trail?: {label: Content, href: string}[], children?: Content}} props
 */
export const PageHeader = ({ title, description, trail, children }) => h('div', { class: 'page-header' },
  h('div', null,
    trail && h('nav', { class: 'trail', 'aria-label': 'Breadcrumbs' },
      trail.map(({ label, href }) => h('span', null, h('a', { href }, label)))),
    h('h1', null, title),
    description && h('p', { class: 'muted' }, description)),
  h('div', { class: 'row' }, children));

/** @param {{title?: Content, actions?: Content, children?: Content}} props */
export const Card = ({ title, actions, children }) => h('section', { class: 'card' },
  (title || actions) && h('div', { class: 'card-header' }, title && h('h2', null, title), h('div', { class: 'row' }, actions)),
  children);

/** @param {{tone?: Tone, children?: Content}} props */
export const Badge = ({ tone = 'neutral', children }) => h('span', { class: `badge ${tone}` }, children);

/** @param {{items: [string, Content][]}} props */
export const Facts = ({ items }) => h('dl', { class: 'facts' },
  items.map(([name, value]) => h('div', { key: name }, h('dt', null, name), h('dd', null, value))));

/** @param {{title: Content, children?: Content}} props */
export const Empty = ({ title, children }) => h('div', { class: 'empty' }, h('strong', null, title), children && h('p', null, children));

/**
 * Shows a name or key from the cluster. Invisible characters and outer spaces are spelled out, so that they cannot disguise it.
 * @param {{text: string}} props
 */
export const Name = ({ text }) => h('bdi', { class: 'name' }, text === '' ? h('span', { class: 'escape' }, 'empty')
  : text.split(/([\p{Cc}\p{Cf}\p{Zl}\p{Zp}]|^\s|\s$)/u).map((part, index) => index % 2 === 0 ? part
    : h('span', { class: 'escape' }, `U+${part.codePointAt(0)?.toString(16).toUpperCase().padStart(4, '0')}`)));
