import { h } from 'preact';
import { useEffect, useRef } from 'preact/hooks';
import { Button, Panel } from './controls.js';
import { protocolOf } from './data.js';
import { actionText, eventText, fieldName, has, isNotable, isRefusal, messageName, t, valueText } from './text.js';

/** Red is reserved for harm, and a refusal is the protocol at work. @param {StepEvent} event */
const toneOf = event => isRefusal(event) ? 'warning' : event.tone;

/** @param {string[][]} sentences Each with its tone. */
const listOf = sentences => sentences.length === 0 ? null
  : h('ul', { class: 'events' }, sentences.map(([text, tone]) => h('li', { class: tone }, text)));

/** Lists the sentences of events, each once. @param {{events: StepEvent[]}} props */
const Events = ({ events }) => listOf([...new Map(events.map(event => [eventText(event), toneOf(event)]))].filter(([text]) => text !== ''));

/** Lists the last notable events of some frames, with their steps. @param {{frames: Frame[], firstStep: number}} props */
export const Highlights = ({ frames, firstStep }) => listOf(frames.flatMap((frame, i) =>
  frame.events.filter(isNotable).map(event => [t('atStep', firstStep + i, eventText(event)), toneOf(event)])).slice(-3));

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
    return previous === value ? [] : `${fieldName(key)} ${valueText(previous)} → ${valueText(value)}`;
  });
  if (old.role !== state.role) changes.unshift(`${t(`role.${old.role}`)} → ${t(`role.${state.role}`)}`);
  return changes.length === 0 ? [] : h('li', null, h('strong', null, name), ' ', changes.join(' · '));
});

/** Describes the last action, why the members reacted as they did, and what changed. @param {{shown: Shown}} props */
export function LastStep({ shown }) {
  const { frames, at, first, journeys } = shown;
  const frame = frames[at];
  if (at === first) return h(Panel, { title: t('lastStep') }, h('p', { class: 'muted' }, t('did.begin')));
  const arrived = journeys.get(frame.delivered);
  const about = `message.${arrived?.message.content.type}`;
  const changes = changesOf(frames[at - 1], frame);
  const lost = frame.action.startsWith('drop') ? 0 : frame.lost.length;
  return h(Panel, { title: t('lastStep'), class: 'last-step' },
    h('p', null, h('strong', null, actionText(shown, at))),
    arrived && h('div', null, has(about) && h('small', null, t(about)), h('small', null, fieldsText(arrived.message))),
    h(Events, { events: [...arrived ? reasonsOf(frames, arrived) : [], ...frame.events] }),
    changes.length > 0 && h('ul', { class: 'changes' }, changes),
    lost > 0 && h('small', null, t('undeliverable', lost)));
}

/** Lists the messages in flight, with what the reader can do to each. @param {{shown: Shown}} props */
export function InFlight({ shown: { frames, at, journeys, act } }) {
  const { inFlight, delayed } = frames[at];
  const list = useRef(/** @type {HTMLDivElement | null} */ (null));
  const hasActed = useRef(false);
  useEffect(() => { // the button that had the focus leaves with its message
    if (hasActed.current && document.activeElement === document.body) (list.current?.querySelector('button') ?? list.current)?.focus();
    hasActed.current = false;
  }, [frames]);
  const rows = inFlight.flatMap(id => journeys.get(id) ?? []).map(journey => {
    const { id, from, to, content } = journey.message;
    const name = `${from} → ${to} ${messageName(journey.message)}`;
    return h('li', { key: id },
      h('p', null, `${from} → ${to} `, h('span', { class: `badge ${content.tone}` }, messageName(journey.message)),
        delayed.includes(id) && h('span', { class: 'muted' }, ` ${t('delayed')}`)),
      h('small', null, fieldsText(journey.message)),
      h(Events, { events: reasonsOf(frames, journey) }),
      act && h('div', { class: 'row small' }, ['deliver', 'drop', 'delay', 'duplicate'].map(verb => h(Button, {
        label: `${t(`do.${verb}`)}: ${name}`, disabled: verb === 'delay' && delayed.includes(id),
        onClick: () => { hasActed.current = true; act(`${verb} ${id}`); },
      }, t(`do.${verb}`)))));
  });
  return h(Panel, { title: t('inFlight'), aside: h('span', { class: 'muted' }, inFlight.length) },
    h('div', { class: 'flight', ref: list, tabIndex: -1 },
      rows.length > 0 ? h('ul', null, rows) : h('p', { class: 'muted' }, t('inFlight.none'))));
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
  return h(Panel, { title: t('invariants'), class: violations.length > 0 ? 'broken' : '' }, h('ul', { class: 'invariants' },
    named.map(name => row(t(`invariant.${name}`), violations.filter(violation => violation.name === name))),
    row(others.length > 0 ? t('otherChecks.named', others.length) : t('otherChecks'), others)));
}
