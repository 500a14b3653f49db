import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ApiError, changes, toError } from './api.js';

const interval = 2000;

/**
 * @template T
 * @typedef {object} Poll
 * @property {T} [data] The latest result. It is kept during an outage, and dropped when the member refuses the request.
 * @property {Error} [error] Why the latest attempt failed.
 * @property {number} [time] When the data was received.
 */

/**
 * Loads data now, then every two seconds while the tab is visible, and after each change that this page makes.
 * Data that is costly to load can set another interval in its field refreshSeconds.
 * @template T
 * @param {(signal: AbortSignal) => Promise<T>} load
 * @param {unknown[]} inputs What the data depends on. If their JSON changes, the old data is dropped.
 * @returns {Poll<T>}
 */
export function usePoll(load, inputs) {
  const key = JSON.stringify(inputs);
  const [state, setState] = useState(/** @type {Poll<T> & {key: string}} */ ({ key }));
  const latest = useRef(load);
  latest.current = load;
  useLayoutEffect(() => {
    setState({ key });
    return repeat(async signal => {
      try {
        const data = await latest.current(signal);
        if (!signal.aborted) setState({ key, data, time: Date.now() });
        return 1000 * Object(data).refreshSeconds || interval;
      } catch (thrown) {
        const status = thrown instanceof ApiError ? thrown.status : 0;
        if (!signal.aborted) setState(old => ({ ...status >= 400 && status < 500 ? { key } : old, error: toError(thrown) }));
        return status === 403 ? 0 : interval; // every refusal is audited, so it is repeated only when the user acts
      }
    });
  }, [key]);
  return state.key === key ? state : {};
}

/**
 * Runs one attempt at a time, and returns a function that stops them.
 * @param {(signal: AbortSignal) => Promise<number>} attempt Returns the milliseconds until the next attempt, or 0 for none.
 */
function repeat(attempt) {
  let current = new AbortController(), timer = 0;
  const cancel = () => {
    current.abort();
    clearTimeout(timer);
  };
  const run = async () => {
    cancel();
    const { signal } = current = new AbortController();
    const delay = await attempt(signal);
    if (delay > 0 && !signal.aborted) timer = setTimeout(runIfVisible, delay);
  };
  const runIfVisible = () => document.hidden || run();
  const unsubscribe = changes.subscribe(run);
  document.addEventListener('visibilitychange', runIfVisible);
  run();
  return () => {
    cancel();
    unsubscribe();
    document.removeEventListener('visibilitychange', runIfVisible);
  };
}
