import { h } from 'preact';
import { along, isInside, overlap, pathOf, widthOf } from './geometry.js';
import { isToken } from './ring.js';
import { messageName, t } from './text.js';

/** The places on its route at which a message can rest, best first. */
const shares = [0.42, 0.55, 0.3, 0.68, 0.2, 0.8, 0.1, 0.9];

/** How far a message may rest below or above its route, in multiples of its font size. */
const lifts = [0, -1.9, 1.9];

/** @typedef {{message: Message, route: Point[], share: number, lift: number, text: string}} Spot */

/**
 * Finds a free place for each message, with the longest name that fits. Older messages choose first, so they rarely move.
 * @param {Message[]} messages @param {Plan} plan @param {import('./wires.js').Routes} routes @returns {Spot[]}
 */
function spotsOf(messages, plan, routes) {
  const font = Math.max(11, 0.92 * plan.font);
  const taken = [...plan.cards.values()].map(card => ({ ...card, w: card.w - 8, h: card.h - 8 }));
  const isCrowded = messages.length > plan.area.w / 60;
  return messages.map((message, i) => {
    const route = routes.of(message);
    if (isToken(message)) return { message, route, share: shares[0], lift: 0, text: '' };
    const names = isCrowded && i > 2 ? [''] : [messageName(message), message.content.type, ''];
    const stops = shares.map(share => ({ share, ...along(route, share) }));
    const candidates = names.flatMap(text => {
      const size = { w: font * (text ? widthOf(text) + 2.6 : 1.8), h: font * 1.8 };
      return lifts.flatMap(lift => stops.map(({ share, x, y }) => ({ share, lift, text, box: { x, y: y + lift * font, ...size } })));
    });
    const { box, ...spot } = candidates.find(({ box }) => isInside(box, plan.area) && !taken.some(other => overlap(box, other)))
      ?? candidates[candidates.length - lifts.length * shares.length + i % 4];
    taken.push(box);
    return { message, route, ...spot };
  });
}

/**
 * Draws the messages in flight, and those that have just arrived or been lost. Each one moves along its route.
 * @param {{shown: Shown, plan: Plan, routes: import('./wires.js').Routes, targetOf: (target: Target) => TargetProps}} props
 */
export function Packets({ shown: { frames, at, journeys }, plan, routes, targetOf }) {
  const { inFlight, lost, delayed, delivered } = frames[at];
  const spots = spotsOf([...inFlight, ...lost].flatMap(id => journeys.get(id)?.message ?? []), plan, routes);
  const arrived = journeys.get(delivered)?.message;
  if (arrived) spots.push({ message: arrived, route: routes.of(arrived), share: 1, lift: 0, text: messageName(arrived) });
  return h('div', null, spots.sort((a, b) => a.message.id - b.message.id).map(spot => {
    const { id } = spot.message;
    const state = id === delivered ? 'arrived' : lost.includes(id) ? 'lost' : delayed.includes(id) ? 'delayed' : '';
    return h(Packet, { key: id, spot, state, target: targetOf({ message: id }) });
  }));
}

/** @param {{spot: Spot, state: string, target: TargetProps}} props */
function Packet({ spot: { message, route, share, lift, text }, state, target }) {
  const name = `${message.from} → ${message.to} ${isToken(message) ? t('picture.token') : messageName(message)}`;
  const icon = state === 'lost' ? 'M-4-4 4 4M4-4-4 4' : state === 'delayed' ? 'M-2.5-4v8M2.5-4v8' : 'M-4.5 0h9M1-3.5 4.5 0 1 3.5';
  return h('button', {
    ...target, type: 'button', title: name, 'aria-label': name, inert: state === 'arrived',
    class: `packet ${state === 'lost' ? 'error' : message.content.tone} ${state} ${isToken(message) ? 'token' : ''}`,
    style: { offsetPath: `path("${pathOf(route)}")`, offsetDistance: `${100 * share}%`, translate: `0 ${lift}em` },
  }, isToken(message) ? t('picture.token') : [
    h('svg', { viewBox: '-6 -6 12 12', 'aria-hidden': true },
      h('path', { d: icon, transform: `rotate(${state === 'lost' || state === 'delayed' ? 0 : along(route, share).angle})` })),
    text && h('span', null, text),
  ]);
}
