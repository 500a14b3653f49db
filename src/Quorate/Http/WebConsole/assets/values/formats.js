// Converts between a value and the text in an editor. A format is offered only if it reproduces the value byte for byte.
import { decodeText, encodeText, toHex } from './bytes.js';

/** @typedef {'JSON' | 'Text' | 'Hex'} Format */

/**
 * @typedef {object} Draft
 * @property {Format} format
 * @property {string} text
 * @property {boolean} [hasBom] Whether a byte order mark precedes the text.
 * @property {boolean} [hasCrlf] Whether lines end with CRLF, which a text area turns into LF.
 * @property {boolean} [isCompact] Whether the value is JSON without white space, which the text shows indented.
 * @property {Uint8Array} [whole] The value, if it is too large to edit and the text shows only its start.
 */

export const MAX_HEX_BYTES = 32 * 1024;
/** Longer JSON is neither indented nor highlighted, which would slow down typing. */
export const MAX_PRETTY_CHARS = 64 * 1024;
const BOM = '\ufeff';
const MAX_INDENT = 64;

/** Determines whether a string has control characters other than tabs and line breaks. @param {string} text */
export const isBinary = text => /[^\P{Cc}\t\r\n]/u.test(text);

/** Returns the type of a JSON value, or null if the text is not JSON. @param {string | null} text */
export function jsonTypeOf(text) {
  try {
    const value = JSON.parse(text ?? '');
    if (value === null) return 'null';
    return Array.isArray(value) ? 'array' : typeof value;
  } catch {
    return null;
  }
}

/** Returns null for bytes that a text area would change. @param {Uint8Array} bytes @returns {Draft | null} */
export function textDraft(bytes) {
  const stored = decodeText(bytes);
  if (stored === null || isBinary(stored)) return null;
  const hasCrlf = stored.includes('\r');
  if (hasCrlf && /[\r\n]/.test(stored.replaceAll('\r\n', ''))) return null;
  const hasBom = stored.startsWith(BOM);
  return { format: 'Text', text: stored.slice(hasBom ? 1 : 0).replaceAll('\r\n', '\n'), hasBom, hasCrlf };
}

/** @param {Uint8Array} bytes @returns {Draft} */
export function hexDraft(bytes) {
  const text = toHex(bytes.subarray(0, MAX_HEX_BYTES)).replace(/(.{47}) /g, '$1\n');
  return bytes.length > MAX_HEX_BYTES ? { format: 'Hex', text, whole: bytes } : { format: 'Hex', text };
}

/** Chooses the format that suits a value. @param {Uint8Array} bytes @returns {Draft} */
export function draftOf(bytes) {
  const draft = textDraft(bytes);
  if (!draft) return hexDraft(bytes);
  return jsonTypeOf(draft.text) ? jsonDraft(draft) : draft;
}

/** Shows text as JSON. It is indented only if removing the white space restores the value. @param {Draft} draft @returns {Draft} */
export function jsonDraft(draft) {
  const { text } = draft;
  const shown = text.length <= MAX_PRETTY_CHARS && jsonTypeOf(text) && compactJson(text) === text ? indentJson(text) : text;
  return { ...draft, format: 'JSON', text: shown, isCompact: shown !== text };
}

/** @param {string} text Valid JSON. */
const compactJson = text => text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\s+/g, token => token.trim());

/** Returns null if the text does not describe any bytes. It does not check JSON. @param {Draft} draft @returns {Uint8Array | null} */
export function bytesOf({ format, text: shown, hasBom, hasCrlf, isCompact, whole }) {
  if (whole) return whole;
  const text = isCompact && jsonTypeOf(shown) ? compactJson(shown) : shown;
  if (format !== 'Hex') {
    return /\p{Cs}/u.test(text) ? null : encodeText((hasBom ? BOM : '') + (hasCrlf ? text.replaceAll('\n', '\r\n') : text));
  }
  if (text.split(/\s+/).some(digits => digits.length % 2 !== 0 || /[^0-9a-f]/i.test(digits))) return null;
  return Uint8Array.from(text.match(/\S\S/g) ?? [], pair => parseInt(pair, 16));
}

/** Returns why a draft cannot be saved, or an empty string. @param {Draft} draft @param {number} maxBytes */
export function problemOf(draft, maxBytes) {
  const bytes = bytesOf(draft);
  if (!bytes) return draft.format === 'Hex' ? 'Enter two hexadecimal digits for each byte.' : 'The text has half of a surrogate pair.';
  if (bytes.length > maxBytes) return tooLarge(bytes.length, maxBytes);
  return draft.format === 'JSON' && !jsonTypeOf(draft.text) ? 'This is not valid JSON. Strings need double quotes.' : '';
}

/** @param {number} size @param {number} maxBytes */
export const tooLarge = (size, maxBytes) =>
  `The value has ${size.toLocaleString('en-US')} bytes. The console can save ${maxBytes.toLocaleString('en-US')}.`;

/**
 * Indents valid JSON. It changes only white space, whereas JSON.stringify would round numbers, and drop or reorder properties.
 * @param {string} text
 */
export function indentJson(text) {
  let depth = 0;
  const newLine = () => `\n${'  '.repeat(Math.min(depth, MAX_INDENT))}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, token => {
    if (token === '{' || token === '[') {
      depth++;
      return token + newLine();
    }
    if (token === '}' || token === ']') {
      depth--;
      return newLine() + token;
    }
    if (token === ',') return token + newLine();
    return token === ':' ? ': ' : token.trim();
  });
}
