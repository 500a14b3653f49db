import { h } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { eventText } from './text.js';

/** @typedef {import('preact').ComponentChildren} Children */

/**
 * A button that keeps the keyboard focus when it becomes unavailable.
 * @param {{onClick: () => void, disabled?: boolean, class?: string, label?: string, pressed?: boolean,
 *   children?: Children}} props
 */
export const Button = ({ onClick, disabled, label, pressed, children, class: style }) => h('button', {
  type: 'button', class: style, title: label, 'aria-label': label, 'aria-pressed': pressed, 'aria-disabled': disabled || undefined,
  onClick: () => disabled || onClick(),
}, children);

/** @param {{label: string, value: string, options: string[][], onChange: (value: string) => void}} props */
export function Select({ label, value, options, onChange }) {
  const id = useId();
  return h('div', { class: 'field inline' },
    h('label', { for: id }, label),
    h('select', { id, value, onChange: (/** @type {Event} */ event) => onChange(/** @type {HTMLSelectElement} */ (event.target).value) },
      options.map(([key, text]) => h('option', { value: key }, text))));
}

/** @param {{title: string, class?: string, children?: Children}} props */
export const Card = ({ title, children, class: style = '' }) => h('section', { class: `card ${style}`, 'aria-label': title },
  h('h2', null, title), children);

/** @param {{problems: StepEvent[]}} props */
export const Problems = ({ problems }) => problems.length === 0 ? null
  : h('div', { class: 'notice error', role: 'alert' }, problems.map(problem => h('p', null, eventText(problem))));

/** The heading of a page. It names the tab, and takes the focus after a navigation. @param {{text: string}} props */
export function Title({ text }) {
  const heading = useRef(/** @type {HTMLHeadingElement | null} */ (null));
  useLayoutEffect(() => heading.current?.focus({ preventScroll: true }), []);
  document.title = `${text} · Quorate`;
  return h('h1', { ref: heading, tabIndex: -1 }, text);
}

/** Runs an action when its key is pressed, unless the focused control uses that key. @param {Record<string, () => void>} actions */
export function useKeys(actions) {
  const latest = useRef(actions);
  latest.current = actions;
  useLayoutEffect(() => {
    /** @param {KeyboardEvent} event */
    const onKey = event => {
      const users = event.key === ' ' ? 'input, select, button, [role=button]' : 'input:not([type=checkbox]), select, .panel';
      const isTaken = /** @type {Element} */ (event.target).closest(users) || document.querySelector('[role=dialog]');
      if (isTaken || event.ctrlKey || event.metaKey || event.altKey || !latest.current[event.key]) return;
      event.preventDefault();
      latest.current[event.key]();
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
}
