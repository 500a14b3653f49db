import { h } from 'preact';
import { Problems, Title } from './controls.js';
import { Dock } from './dock.js';
import { LastStep } from './happenings.js';
import { Picture } from './picture.js';

/** @typedef {import('preact').ComponentChildren} Children */

/**
 * Lays out the page of a run. Its children tell the reader what happens, and offer the ways to continue.
 * @param {import('./dock.js').Subject & {chapter: string, title: string, problems: StepEvent[], transport: Children,
 *   children?: Children}} props
 */
export const Stage = ({ shown, lesson, comparison, chapter, title, problems, transport, children }) => h('main', { class: 'lesson' },
  h('div', { class: 'side' },
    h('div', { class: 'title' }, h('p', { class: 'muted' }, chapter), h(Title, { text: title })),
    h(Problems, { problems }),
    children,
    shown.panels.visible.includes('events') && h(LastStep, { shown })),
  h('div', { class: 'stage' },
    h(Picture, { shown }),
    shown.panels.visible.includes('controls') && transport,
    h(Dock, { shown, lesson, comparison })));
