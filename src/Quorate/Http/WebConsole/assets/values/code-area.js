import { h } from 'preact';
import { useRef } from 'preact/hooks';
import { MAX_PRETTY_CHARS } from './formats.js';

/** Splits JSON, which may be unfinished, so that every second part is a token. A property's name includes its colon. */
const tokens = /("(?:[^"\\\n]|\\.)*"?(?:[ \t]*:)?|-?\d[\d.eE+-]*|\b(?:true|false|null)\b)/;

/** @param {string} token */
const kindOf = token => !token.startsWith('"') ? 'literal' : /"[ \t]*:$/.test(token.slice(1)) ? 'name' : 'string';

/** @param {string} text */
const highlight = text =>
  text.split(tokens).map((part, index) => index % 2 === 0 ? part : h('span', { class: `json-${kindOf(part)}` }, part));

/**
 * Shows a text area. To highlight JSON, it makes the text transparent and draws a colored copy behind it, so that selecting, undoing and
 * screen readers work as usual.
 * @param {{isJson: boolean, value: string} & Record<string, unknown>} props The other properties are those of the text area.
 */
export function CodeArea({ isJson, ...attributes }) {
  const copy = useRef(/** @type {HTMLPreElement | null} */ (null)), isColored = isJson && attributes.value.length <= MAX_PRETTY_CHARS;
  const onScroll = (/** @type {Event} */ event) => copy.current?.scrollTo(0, /** @type {Element} */ (event.currentTarget).scrollTop);
  return h('div', { class: isColored ? 'code-area colored' : 'code-area' },
    h('pre', { ref: copy, 'aria-hidden': true, inert: true }, isColored && [highlight(attributes.value), '\n']),
    h('textarea', { ...attributes, onScroll }));
}
