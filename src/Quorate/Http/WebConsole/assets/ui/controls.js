import { cloneElement, h } from 'preact';
import { useId, useLayoutEffect, useState } from 'preact/hooks';

/** @import { ComponentChildren as Content, VNode } from 'preact' */

/**
 * Shows a button. A disabled button keeps the keyboard focus. The label replaces the text for screen readers.
 * @param {{kind?: 'primary' | 'danger', submit?: boolean, disabled?: boolean, label?: string, onClick?: () => unknown,
 *   children?: Content}} props
 */
export const Button = ({ kind, submit, disabled, label, onClick, children }) => h('button', {
  type: submit ? 'submit' : 'button', class: kind, 'aria-disabled': disabled, 'aria-label': label,
  onClick: (/** @type {Event} */ event) => disabled ? event.preventDefault() : onClick?.(),
}, children);

/**
 * Adapts a function of a string to an input or change event.
 * @type {(handle: (value: string) => unknown) => (event: Event) => void}
 */
export const withValue = handle => event => handle(/** @type {HTMLInputElement} */ (event.currentTarget).value);

/** @param {{onSubmit: () => unknown, class?: string, children?: Content}} props */
export const Form = ({ onSubmit, class: name = 'stack', children }) => h('form', {
  class: name,
  onSubmit: (/** @type {Event} */ event) => {
    event.preventDefault();
    onSubmit();
  },
}, children);

/**
 * Labels its only child, which is an input, select or textarea element.
 * @param {{label: string, hint?: Content, inline?: boolean, children?: Content}} props
 */
export function Field({ label, hint, inline, children }) {
  const id = useId(), hintId = hint ? `${id}-hint` : undefined;
  return h('div', { class: inline ? 'field inline' : 'field' },
    h('label', { for: id }, label),
    cloneElement(/** @type {VNode} */ (children), { id, 'aria-describedby': hintId }),
    hint && h('small', { id: hintId }, hint));
}

/**
 * @param {{label: string, value: string, onChange: (value: string) => unknown, hint?: Content, type?: 'text' | 'password',
 *   required?: boolean, autocomplete?: string, placeholder?: string}} props
 */
export const TextField = ({ label, hint, onChange, ...attributes }) => h(Field, { label, hint },
  h('input', { autocomplete: 'off', spellcheck: false, ...attributes, onInput: withValue(onChange) }));

/**
 * Each option is a value and its text.
 * @param {{label: string, value: string, options: string[][], onChange: (value: string) => unknown, inline?: boolean}} props
 */
export const Select = ({ label, value, options, onChange, inline }) => h(Field, { label, inline },
  h('select', { value, onChange: withValue(onChange) }, options.map(([key, text]) => h('option', { key, value: key }, text))));

/**
 * Shows a search box. It reports its text when the user submits it, and undefined when the user clears it.
 * @param {{label: string, value?: string, action?: string, onSearch: (text: string | undefined) => unknown}} props
 */
export function SearchBox({ label, value = '', action = 'Search', onSearch }) {
  const [text, setText] = useState(value);
  useLayoutEffect(() => setText(value), [value]);
  const onInput = withValue(typed => {
    setText(typed);
    if (typed === '' && value !== '') onSearch(undefined);
  });
  return h(Form, { class: 'search', onSubmit: () => onSearch(text || undefined) },
    h('input', { type: 'search', 'aria-label': label, placeholder: label, spellcheck: false, value: text, onInput }),
    h(Button, { submit: true }, action));
}
