import { Fragment, createContext, h } from 'preact';
import { useContext, useRef, useState } from 'preact/hooks';
import { hasStatus, toError } from '../lib/api.js';
import { clock, sentence } from '../lib/format.js';
import { Store, useStore } from '../lib/store.js';

/** @import { ComponentChildren as Content } from 'preact' */

/** @param {{tone?: import('./layout.js').Tone, title?: Content, children?: Content}} props */
export const Notice = ({ tone = 'neutral', title, children }) =>
  h('div', { class: `notice ${tone}`, role: tone === 'error' ? 'alert' : 'status' }, title && h('strong', null, title), children);

/** @param {{error?: Error, children?: Content}} props */
export function ErrorNotice({ error, children }) {
  if (!error) return null;
  const title = hasStatus(error, 403) ? 'Permission denied' : hasStatus(error, 504) ? 'The outcome is unknown' : null;
  return h(Notice, { tone: 'error', title }, sentence(error.message), children);
}

/** Why the requests of the current view may wait, or an empty string. */
export const WaitReason = createContext('');

export function Loading() {
  const reason = useContext(WaitReason);
  return h('p', { class: 'empty loading' }, reason ? `${reason} Waiting for the data…` : 'Loading…');
}

/**
 * Renders the data of a poll, with its loading and error states. The callback must not use hooks.
 * @template T
 * @param {import('../lib/poll.js').Poll<T>} poll
 * @param {(data: T) => Content} render
 */
export const loaded = ({ data, error, time }, render) => h(Fragment, null,
  h(ErrorNotice, { error }, time && ` The data below is from ${clock(time)}.`),
  data !== undefined ? render(data) : !error && h(Loading, null));

/** Runs a user's actions one at a time, and keeps the error of the last one. */
export function useAction() {
  const [state, setState] = useState(/** @type {{busy: boolean, error?: Error}} */ ({ busy: false }));
  const running = useRef(false);
  /** @param {() => unknown} action */
  const run = async action => {
    if (running.current) return;
    running.current = true;
    setState({ busy: true });
    try {
      await action();
      setState({ busy: false });
    } catch (thrown) {
      setState({ busy: false, error: toError(thrown) });
    } finally {
      running.current = false;
    }
  };
  return { ...state, run };
}

const message = new Store('');
let timer = 0;

/**
 * Briefly reports that an action succeeded.
 * @param {string} text
 */
export function toast(text) {
  message.set(text);
  clearTimeout(timer);
  timer = setTimeout(() => message.set(''), 8000);
}

export function Toast() {
  const text = useStore(message);
  return h('div', { role: 'status' }, text && h('p', { class: 'toast' }, text));
}
