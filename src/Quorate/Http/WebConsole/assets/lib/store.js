import { useLayoutEffect, useState } from 'preact/hooks';

/**
 * Holds a value that several components share.
 * @template T
 */
export class Store {
  /** @type {Set<() => void>} */
  #listeners = new Set();

  /** @param {T} value */
  constructor(value) {
    this.value = value;
  }

  /** @param {T} value */
  set(value) {
    this.value = value;
    for (const listener of [...this.#listeners]) listener();
  }

  /**
   * Calls the listener after each change, and returns a function that unsubscribes it.
   * @param {() => void} listener
   */
  subscribe(listener) {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }
}

/**
 * Returns the value of a store, and renders the component again when it changes.
 * @template T
 * @param {Store<T>} store
 */
export function useStore(store) {
  const [, setSeen] = useState(store.value);
  useLayoutEffect(() => store.subscribe(() => setSeen(store.value)), [store]);
  return store.value;
}

/**
 * Creates a store for a string that survives a reload. If the browser denies storage, the value lasts as long as the page.
 * @param {'localStorage' | 'sessionStorage'} area
 * @param {string} name
 */
export function savedStore(area, name) {
  const key = `quorate:${location.pathname}:${name}`;
  const store = new Store('');
  try {
    store.set(window[area].getItem(key) ?? '');
    store.subscribe(() => window[area].setItem(key, store.value));
  } catch (error) {
    console.warn(`The ${name} cannot be saved.`, error);
  }
  return store;
}
