import { h } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Button, Card } from './controls.js';
import { protocolOf } from './data.js';
import { highlightOf } from './panels.js';
import { actionText, changeText, eventText, fieldName, has, isNotable, isRefusal, messageName, t, valueText } from './text.js';

/** Red is reserved for harm, and a refusal is the protocol at work. @param {StepEvent} event */
const toneOf = event => isRefusal(event) ? 'warning' : event.tone;

/** @param {string[][]} sentences Each with its tone. */
const listOf = sentences => sentences.length === 0 ? null
  : h('ul', { class: 'events' }, sentences.map(([text, tone]) => h('li', { class: tone }, text)));

/** Lists the sentences of events, each once. @param {{events: StepEvent[]}} props */
const Events = ({ events }) => listOf([...new Map(events.map(event => [eventText(event), toneOf(event)]))].filter(([text]) => text !== ''));

/** Lists the last notable events from frame `start` until before the shown one. @param {{shown: Shown, start: number}} props */
export const Highlights = ({ shown: { frames, first, at }, start }) => listOf(frames.slice(start, at).flatMap((frame, i) =>
  frame.events.filter(isNotable).map(event => [t('atStep', start + i - first, eventText(event)), toneOf(event)])).slice(-2));

/** @param {Message} message */
const fieldsText = ({ content }) => content.fields.map(({ key, value }) => `${fieldName(key)} ${valueText(value)}`).join(' · ');

/** Returns the reasons for which a member has sent a refusal. @param {Frame[]} frames @param {Journey} journey */
const reasonsOf = (frames, { message, sentAt }) => message.content.tone !== 'error' ? []
  : frames[sentAt].events.filter(event => isRefusal(event) && event.arguments[0] === message.from);

/** Lists the roles and fields that differ between two frames. @param {Frame} before @param {Frame} frame */
const changesOf = (before, frame) => frame.members.flatMap(({ name, state }, i) => {
  const old = before.members[i].state;
  const changes = state.fields.flatMap(({ key, value }) => {
    const previous = old.fields.find(field => field.key === key)?.value ?? value;
    return previous === value ? [] : changeText(key, previous, value);
  });
  if (old.role !== state.role) changes.unshift(`${t(`role.${old.role}`)} → ${t(`role.${state.role}`)}`);
  return changes.length === 0 ? [] : h('li', null, h('strong', null, name), ' ', changes.join(' · '));
});

/** Describes the last action, why the members reacted as they did, and what changed. @param {{shown: Shown}} props */
export function LastStep({ shown }) {
  const { at, first, panels } = shown;
  const earlier = Array.from({ length: Math.min(20, at - first - 1) }, (_, i) => at - 1 - i);
  return h(Card, { title: t('lastStep'), class: `last-step ${highlightOf(panels, 'events')}` },
    h('div', { class: 'panel', tabIndex: 0, role: 'group', 'aria-label': t('contentOf', t('lastStep')) },
      at === first ? h('p', { class: 'muted' }, t('did.begin')) : h(StepDetails, { shown }),
      earlier.length > 0 && h('ul', { class: 'earlier muted' },
        earlier.map(number => h('li', null, t('atStep', number - first, actionText(shown, number)))))));
}

/** @param {{shown: Shown}} props */
function StepDetails({ shown }) {
  const { frames, at, journeys } = shown;
  const frame = frames[at];
  const arrived = journeys.get(frame.delivered);
  const changes = changesOf(frames[at - 1], frame);
  const lost = frame.action.startsWith('drop') ? 0 : frame.lost.length;
  return [
    h('p', null, h('strong', null, actionText(shown, at))),
    h(Events, { events: frame.events }),
    arrived && h(MessageDetails, { frames, journey: arrived, explains: true }),
    changes.length > 0 && h('ul', { class: 'changes' }, changes),
    lost > 0 && h('small', null, t('undeliverable', lost)),
  ];
}

/** Shows a message's fields, and why it is a refusal. @param {{frames: Frame[], journey: Journey, explains?: boolean}} props */
export function MessageDetails({ frames, journey, explains }) {
  const purpose = `message.${journey.message.content.type}`;
  return h('div', null,
    explains && has(purpose) && h('small', null, t(purpose)),
    h('small', null, fieldsText(journey.message)),
    h(Events, { events: reasonsOf(frames, journey) }));
}

/** @param {{frame: Frame, message: Message, act: (action: string) => void}} props */
export const MessageActions = ({ frame, message, act }) => h('div', { class: 'row small' },
  ['deliver', 'drop', 'delay', 'duplicate'].map(verb => h(Button, {
    label: `${t(`do.${verb}`)}: ${message.from} → ${message.to} ${messageName(message)}`,
    disabled: verb === 'delay' && frame.delayed.includes(message.id), onClick: () => act(`${verb} ${message.id}`),
  }, t(`do.${verb}`))));

/** Lists the messages in flight, with what the reader can do to each. @param {{shown: Shown}} props */
export function InFlight({ shown: { frames, at, journeys, act } }) {
  const frame = frames[at];
  const list = useRef(/** @type {HTMLDivElement | null} */ (null));
  const hasActed = useRef(false);
  useEffect(() => { // the button that had the focus leaves with its message
    if (hasActed.current && document.activeElement === document.body) (list.current?.querySelector('button') ?? list.current)?.focus();
    hasActed.current = false;
  }, [frames]);
  const rows = frame.inFlight.flatMap(id => journeys.get(id) ?? []).map(journey => {
    const { message } = journey;
    return h('li', { key: message.id },
      h('p', null, `${message.from} → ${message.to} `, h('span', { class: `badge ${message.content.tone}` }, messageName(message)),
        frame.delayed.includes(message.id) && h('span', { class: 'muted' }, ` ${t('delayed')}`)),
      h(MessageDetails, { frames, journey, explains: frame.inFlight.length < 4 }),
      act && h(MessageActions, { frame, message, act: action => { hasActed.current = true; act(action); } }));
  });
  return h('div', { class: 'flight', ref: list, tabIndex: -1 },
    rows.length > 0 ? h('ul', null, rows) : h('p', { class: 'muted' }, t('inFlight.none')));
}

/** Lists the protocol's main invariants, and any other one that is violated. @param {{shown: Shown}} props */
export function Invariants({ shown: { header, frames, at, first, seek } }) {
  const { violations } = frames[at];
  const named = [...new Set([...violations.map(({ name }) => name), ...protocolOf(header)?.invariants ?? []])]
    .filter(name => has(`invariant.${name}`));
  const others = violations.filter(({ name }) => !named.includes(name));
  /** @param {string} text @param {Frame['violations']} found */
  const row = (text, found) => h('li', { class: found.length > 0 ? 'error' : 'ok', title: found.map(({ detail }) => detail).join('\n') },
    h('span', { class: 'mark', role: 'img', 'aria-label': t(found.length > 0 ? 'violated' : 'holds') }, found.length > 0 ? '✗' : '✓'),
    h('span', null, text, found.length > 0 && [' ', h(Button, { class: 'link', onClick: () => seek(found[0].step) },
      t('violatedAt', Math.max(0, found[0].step - first)))]));
  return h('ul', { class: 'invariants' },
    named.map(name => row(t(`invariant.${name}`), violations.filter(violation => violation.name === name))),
    row(others.length > 0 ? t('otherChecks.named', others.length) : t('otherChecks'), others));
}
