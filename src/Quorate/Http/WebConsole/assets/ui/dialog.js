import { h } from 'preact';
import { useId, useLayoutEffect, useRef } from 'preact/hooks';
import { route } from '../lib/route.js';
import { Store, useStore } from '../lib/store.js';
import { Button, Form } from './controls.js';
import { ErrorNotice, useAction } from './feedback.js';

/** @import { ComponentChildren as Content } from 'preact' */

/**
 * Shows a modal form for as long as it is rendered. It closes when onSubmit succeeds, and shows the error if onSubmit throws.
 * @param {{title: Content, action?: string, danger?: boolean, wide?: boolean, onSubmit?: () => unknown, onClose: () => void,
 *   children?: Content}} props
 */
export function Dialog({ title, action, danger, wide, onSubmit, onClose, children }) {
  const element = useRef(/** @type {HTMLDialogElement | null} */ (null)), id = useId();
  const { busy, error, run } = useAction();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    dialog?.addEventListener('close', onClose);
    return () => {
      dialog?.removeEventListener('close', onClose);
      dialog?.close(); // returns the focus to the control that opened the dialog
    };
  }, []);
  const submit = () => run(async () => {
    await onSubmit?.();
    onClose();
  });
  // A request cannot be taken back, so the dialog stays open to show its outcome.
  const onCancel = (/** @type {Event} */ event) => busy && event.preventDefault();
  return h('dialog', { ref: element, class: wide ? 'wide' : undefined, 'aria-labelledby': id, onCancel },
    h(Form, { onSubmit: submit },
      h('h2', { id }, title),
      children,
      h(ErrorNotice, { error }),
      h('div', { class: 'row end' },
        h(Button, { disabled: busy, onClick: onClose }, action ? 'Cancel' : 'Close'),
        action && h(Button, { submit: true, disabled: busy, kind: danger ? 'danger' : 'primary' }, action))));
}

/** @typedef {{title: Content, body: Content, action: string, run: () => unknown}} Question */
const question = new Store(/** @type {Question | null} */ (null));
route.subscribe(() => question.set(null));

/**
 * Asks before a destructive action. The question is fixed when it is asked, so a refresh cannot change what the user confirms.
 * @param {Question} asked
 */
export const confirmAction = asked => question.set(asked);

export function Confirmation() {
  const asked = useStore(question);
  const onClose = () => question.set(null);
  return asked && h(Dialog, { title: asked.title, action: asked.action, danger: true, onSubmit: asked.run, onClose }, asked.body);
}
