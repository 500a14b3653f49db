import { h } from 'preact';
import { Badge, Name } from '../ui/layout.js';
import { decodeText, toHex } from './bytes.js';
import { ValueEditor } from './editor.js';
import { isBinary } from './formats.js';

const TEXT_BYTES = 128, HEX_BYTES = 16;

/**
 * Shows the start of a value on one line.
 * @param {{bytes: Uint8Array, size?: number}} props The size is that of the whole value, if the bytes are only its start.
 */
export function ValuePreview({ bytes, size = bytes.length }) {
  const start = bytes.subarray(0, TEXT_BYTES), isTruncated = size > start.length, text = decodeText(start, isTruncated);
  return h('span', { class: 'value-preview mono' }, text === null || isBinary(text)
    ? [h(Badge, null, 'binary'), ` ${toHex(start.subarray(0, HEX_BYTES))}`, size > HEX_BYTES && ' …']
    : [h(Name, { text: text.trim().replace(/\s+/g, ' ') || text }), isTruncated && '…']);
}

/** Shows a whole value that cannot be edited. @param {{bytes: Uint8Array, label: string, fileName?: string}} props */
export const ValueView = ({ bytes, label, fileName }) =>
  h(ValueEditor, { initial: bytes, revision: bytes, label, fileName, readOnly: true });
