import { h } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { ApiError, hasStatus } from '../lib/api.js';
import { sentence } from '../lib/format.js';
import { Button } from '../ui/controls.js';
import { confirmAction } from '../ui/dialog.js';
import { ErrorNotice, Notice, toast, useAction } from '../ui/feedback.js';
import { sameBytes } from './bytes.js';
import { ValueEditor } from './editor.js';
import { keepEdit, keptEdit } from './kept-edit.js';
import { ValuePreview, ValueView } from './preview.js';

/** @typedef {{bytes: Uint8Array, version: string}} Stored */
/** @typedef {(bytes: Uint8Array, version: string) => Promise<string | null>} Save Returns the new version, or null if canceled. */

/**
 * Edits a stored value. It follows the stored value until the user types, and then saves only over a version that the user has seen.
 * @param {{current: Stored | null, save: Save, noun: string, maxBytes?: number, fileName?: string, readOnly?: boolean,
 *   actions?: import('preact').ComponentChildren}} props The current value is null after a deletion.
 */
export function VersionedEditor({ current, save, noun, maxBytes, fileName, readOnly, actions }) {
  const [resumed] = useState(keptEdit), [input, setInput] = useState(resumed?.input);
  const { base, draft, setDraft, revision, isEdited, conflict, busy, error, submit, discard } = useEdit(current, save, resumed);
  const disabled = busy || !isEdited || !draft || !current;
  useLayoutEffect(() => keepEdit(isEdited ? { base, draft, input } : null));
  /** @type {(bytes: Uint8Array | null, typed: import('./formats.js').Draft) => void} */
  const onChange = (bytes, typed) => {
    setDraft(bytes);
    setInput(typed);
  };
  /** @param {Stored} other */
  const overwrite = other => confirmAction({
    title: 'Overwrite the other change?', action: 'Overwrite', run: () => void submit(other.version),
    body: [h('p', null, 'Your value replaces this one:'), h(ValuePreview, { bytes: other.bytes })],
  });
  const onSave = () => conflict ? overwrite(conflict) : submit(base.version);
  /** @param {KeyboardEvent} event */
  const onKeyDown = event => {
    if (event.key !== 'Enter' || !(event.ctrlKey || event.metaKey)) return;
    event.preventDefault();
    if (!readOnly && !disabled) onSave();
  };
  return h('div', { class: 'stack', onKeyDown },
    h(ValueEditor, { initial: base.bytes, resumed: resumed?.input, revision, onChange, maxBytes, fileName, readOnly }),
    !current && h(Notice, { tone: 'warning', title: `This ${noun} no longer exists` },
      'It was deleted or has expired. You can still copy or download the value above.'),
    isEdited && error && !(hasStatus(error, 412) && (conflict || !current)) && h(SaveError, { error }),
    conflict && h(Notice, { tone: 'warning', title: `This ${noun} was changed while you were editing it` },
      'Your text is kept above. Compare it with the current value, and then overwrite that value or discard your changes.'),
    conflict && h(ValueView, { bytes: conflict.bytes, label: 'Current value', fileName }),
    h('div', { class: 'row' },
      !readOnly && h(Button, { kind: 'primary', disabled, onClick: onSave }, conflict ? 'Overwrite' : 'Save'),
      (!readOnly || isEdited) && h(Button, { disabled: busy || !isEdited, onClick: discard }, 'Discard changes'),
      actions));
}

/** @param {Stored | null} current @param {Save} save @param {import('./kept-edit.js').Edit} [resumed] */
function useEdit(current, save, resumed) {
  const [base, setBase] = useState(resumed?.base ?? current ?? { bytes: new Uint8Array(), version: '' });
  const [draft, setDraft] = useState(resumed ? resumed.draft : base.bytes), [revision, setRevision] = useState(0);
  const { busy, error, run } = useAction();
  // Until the next poll, the current value is one that this editor has already replaced.
  const [replaced] = useState(() => /** @type {Set<string>} */ (new Set()));
  const newer = current && current.version !== base.version && !replaced.has(current.version) && !busy ? current : null;
  const isEdited = !draft || !sameBytes(draft, base.bytes);
  const follows = !!newer && (!isEdited || !!draft && sameBytes(draft, newer.bytes));
  const discard = () => {
    setBase(newer ?? base);
    setDraft((newer ?? base).bytes);
    setRevision(revision + 1);
    if (error) run(() => {}); // clears the error
  };
  useLayoutEffect(() => {
    if (follows && error) toast('The stored value now equals yours.');
    if (follows) discard();
  }, [follows, newer?.version]);
  /** @param {string} version */
  const submit = version => run(async () => {
    const saved = draft && await save(draft, version);
    if (!draft || saved === null) return;
    replaced.add(version);
    setBase({ bytes: draft, version: saved });
    toast('Saved.');
  });
  return { base, draft, setDraft, revision, isEdited, conflict: follows ? null : newer, busy, error, submit, discard };
}

/** @param {{error: Error}} props */
const SaveError = ({ error }) => error instanceof ApiError && ![0, 500, 502, 504].includes(error.status) ? h(ErrorNotice, { error })
  : h(Notice, { tone: 'error', title: 'The outcome is unknown' }, sentence(error.message),
    ' Saving again is safe, because each save checks the version.');
