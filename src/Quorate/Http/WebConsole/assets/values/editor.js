import { Fragment, h } from 'preact';
import { useId, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { download } from '../lib/download.js';
import { count, number } from '../lib/format.js';
import { Button, withValue } from '../ui/controls.js';
import { ErrorNotice, Notice, useAction } from '../ui/feedback.js';
import { decodeText, sameBytes, toBlob } from './bytes.js';
import { CodeArea } from './code-area.js';
import { MAX_HEX_BYTES, bytesOf, draftOf, hexDraft, indentJson, jsonDraft, jsonTypeOf, problemOf, textDraft, tooLarge } from './formats.js';

/** @import { Draft, Format } from './formats.js' */

/** @type {Format[]} */
const formats = ['JSON', 'Text', 'Hex'];

/**
 * Edits bytes as JSON, text or hexadecimal digits.
 * @param {object} props
 * @param {Uint8Array} props.initial
 * @param {Draft} [props.resumed] Earlier input to start with.
 * @param {(bytes: Uint8Array | null, draft: Draft) => void} [props.onChange] Receives null while the input cannot be saved.
 * @param {unknown} [props.revision] When this changes, the editor returns to the initial value.
 * @param {number} [props.maxBytes]
 * @param {string} [props.fileName]
 * @param {string} [props.label]
 * @param {boolean} [props.readOnly]
 * @param {boolean} [props.isNew] Whether the initial value is only a suggestion, whose type does not matter.
 */
export function ValueEditor({
  initial, resumed, onChange, revision, maxBytes = 1024 * 1024, fileName = 'value', label = 'Value', readOnly, isNew,
}) {
  const [draft, setDraft] = useState(() => resumed ?? draftOf(initial)), upload = useAction(), id = useId();
  const bytes = useMemo(() => bytesOf(draft), [draft]);
  const problem = useMemo(() => readOnly ? '' : problemOf(draft, maxBytes), [draft, readOnly, maxBytes]);
  const warning = useMemo(() => bytes && !problem && !isNew ? typeWarning(initial, bytes) : '', [bytes, initial, problem]);
  const shown = useRef(revision);
  useLayoutEffect(() => {
    if (shown.current === revision) return;
    shown.current = revision;
    const choseHex = draft.format === 'Hex' && bytes && textDraft(bytes);
    if (problem || !bytes || !sameBytes(bytes, initial)) setDraft(choseHex ? hexDraft(initial) : draftOf(initial));
  }, [revision]);
  /** @param {Draft} next */
  const change = next => {
    setDraft(next);
    if (!readOnly) onChange?.(problemOf(next, maxBytes) ? null : bytesOf(next), next);
  };
  /** @param {File} file */
  const onFile = file => upload.run(async () => {
    if (file.size > maxBytes) throw new Error(tooLarge(file.size, maxBytes));
    change(draftOf(new Uint8Array(await file.arrayBuffer())));
  });
  return h('div', { class: 'value-editor' },
    h('div', { class: 'card-header' },
      h('div', { class: 'row' }, h('label', { for: id }, label), h(FormatSwitch, { format: draft.format, bytes, onChange: change })),
      h('div', { class: 'row' },
        !readOnly && draft.format === 'JSON'
          && h(Button, { disabled: !!problem, onClick: () => change({ ...draft, text: indentJson(draft.text) }) }, 'Indent'),
        !readOnly && h(UploadButton, { onFile }),
        h(Button, { disabled: !bytes, onClick: () => bytes && download(fileName, toBlob(bytes)) }, 'Download'))),
    h(CodeArea, {
      isJson: draft.format === 'JSON',
      id, value: draft.text, rows: Math.max(readOnly ? 4 : 8, draft.text.split('\n', 20).length), readOnly: readOnly || !!draft.whole,
      spellcheck: false, autocapitalize: 'off', 'aria-invalid': !!problem, 'aria-describedby': `${id}-hint`,
      onInput: withValue(text => change({ ...draft, text })),
    }),
    h('small', { id: `${id}-hint` }, h('span', { role: 'status', class: 'value-problem' }, problem), !problem && describe(draft, bytes)),
    warning && h(Notice, { tone: 'warning' }, warning),
    h(ErrorNotice, { error: upload.error }));
}

/** Shows the same bytes in another format. @param {{format: Format, bytes: Uint8Array | null, onChange: (draft: Draft) => void}} props */
function FormatSwitch({ format: selected, bytes, onChange }) {
  const text = useMemo(() => bytes && textDraft(bytes), [bytes]);
  return h('div', { class: 'value-formats', role: 'group', 'aria-label': 'Format' }, formats.map(format => h('button', {
    type: 'button', 'aria-pressed': format === selected, 'aria-disabled': format !== selected && !(format === 'Hex' ? bytes : text),
    onClick: () => format === 'Hex' ? bytes && onChange(hexDraft(bytes)) : text && onChange(format === 'JSON' ? jsonDraft(text) : text),
  }, format)));
}

/** @param {{onFile: (file: File) => unknown}} props */
function UploadButton({ onFile }) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const onChange = () => {
    if (!input.current?.files?.length) return;
    onFile(input.current.files[0]);
    input.current.value = ''; // so that the same file can be chosen again
  };
  return h(Fragment, null,
    h(Button, { onClick: () => input.current?.click() }, 'Upload'), h('input', { ref: input, type: 'file', hidden: true, onChange }));
}

/** @param {Draft} draft @param {Uint8Array | null} bytes */
const describe = ({ hasBom, hasCrlf, isCompact, whole }, bytes) => [
  bytes && count(bytes.length, 'byte'),
  hasBom && 'starts with a byte order mark',
  hasCrlf && 'lines end with CRLF',
  isCompact && 'stored without white space',
  whole && `showing the first ${number(MAX_HEX_BYTES)}; download the value to see or edit all of it`,
].filter(Boolean).join(' · ');

/** @param {Uint8Array} stored @param {Uint8Array} edited */
function typeWarning(stored, edited) {
  const type = jsonTypeOf(decodeText(stored));
  return !type || type === 'null' || type === jsonTypeOf(decodeText(edited)) ? ''
    : `The stored value is a JSON ${type}, and this value is not. Applications may fail to read it.`;
}
