/** @type {Record<string, string>} */
const chosen = {};

/** Returns a choice of the reader. Storage can be blocked, and a choice then lasts until the page is closed. @param {string} name */
export function preference(name) {
  try {
    return chosen[name] ?? localStorage.getItem(`learn.${name}`) ?? '';
  } catch {
    return '';
  }
}

/** @param {string} name @param {string} value */
export function prefer(name, value) {
  chosen[name] = value;
  try {
    localStorage.setItem(`learn.${name}`, value);
  } catch (error) {
    console.warn(`The choice of ${name} was not saved.`, error);
  }
}

/** @returns {Language} */
export const language = () =>
  (preference('language') || navigator.languages.find(tag => /^(zh|en)\b/.test(tag)) || '').startsWith('zh') ? 'zh' : 'en';

export const prefersStillness = () => matchMedia('(prefers-reduced-motion: reduce)').matches;

/** Adjusts a duration of the playback to the chosen speed. @param {number} millis */
export const paced = millis => millis * (preference('speed') === 'slow' ? 3 : preference('speed') === 'fast' ? 0.4 : 1);
