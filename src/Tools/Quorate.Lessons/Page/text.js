import { course } from './data.js';
import { language } from './preferences.js';

/** @param {Translated} text */
export const local = text => text[language()];

/** @param {string} key */
export const has = key => Object.hasOwn(course.texts, key);

/** Returns a text of the catalog, with {0}, {1} and so on replaced. @param {string} key @param {...(string | number)} values */
export const t = (key, ...values) => !has(key) ? key
  : course.texts[key][language() === 'zh' ? 1 : 0].replace(/\{(\d)\}/g, (_, i) => String(values[Number(i)]));

/** Translates the words of a value that start with @. @param {string} value */
export const valueText = value => value.replace(/@(\w+)/g, (word, key) => has(`value.${key}`) ? t(`value.${key}`) : word);

/** Some fields are named after a member or a path, and have no translation. @param {string} key */
export const fieldName = key => has(`field.${key}`) ? t(`field.${key}`) : key;

/** The value of a field that has none. */
const none = '–';

/** Describes how a field has changed. @param {string} key @param {string} previous @param {string} value */
export const changeText = (key, previous, value) =>
  t(previous === none ? 'change.set' : value === none ? 'change.cleared' : 'change', fieldName(key), valueText(previous), valueText(value));

/** @param {Message} message */
export const messageName = ({ content }) => `${content.type} ${valueText(content.label)}`.trim();

/** A rule that explains a refusal has its own key. @param {StepEvent} event */
export const isRefusal = event => has(event.key.replace(/^rule\./, 'refusal.')) && event.key.startsWith('rule.');

/** @param {StepEvent} event */
export const isNotable = event => event.tone !== 'neutral' || isRefusal(event);

/** Returns an event's sentence, or nothing for the many rules that are not worth mentioning. @param {StepEvent} event */
export function eventText(event) {
  if (event.key.startsWith('error.')) return t(event.key, ...event.arguments);
  const key = isRefusal(event) ? event.key.replace('rule.', 'refusal.') : event.key.startsWith('rule.') ? event.key : `event.${event.key}`;
  return has(key) ? t(key, ...event.arguments.map(valueText)) : '';
}

/** Describes the action that led to a frame. @param {Shown} shown @param {number} at */
export function actionText({ frames, journeys }, at) {
  const frame = frames[at];
  const [verb, ...words] = frame.action.split(' ');
  if (verb === '') return t('did.begin');
  const waited = frame.millis - frames[at - 1].millis;
  if (verb === 'wait') return waited > 0 ? t('did.wait', waited) : t('did.wait.none');
  if (!['deliver', 'drop', 'delay', 'duplicate'].includes(verb)) return t(`did.${verb}`, ...words);
  const ids = words[0].split(',');
  const { message } = /** @type {Journey} */ (journeys.get(Number(ids[0])));
  const outcome = verb === 'deliver' && !frame.delivered ? 'drop' : verb;
  return ids.length > 1 ? t(`did.${verb}.many`, ids.length) : t(`did.${outcome}`, message.from, message.to, messageName(message));
}
