// Draws a ring and its token. The field `ring` names the members of a participant's ring (docs/internals/design/lessons.md §3).
import { h } from 'preact';
import { angleOf } from './figures.js';
import { along, bent, pathOf, trace } from './geometry.js';
import { t } from './text.js';

/** @param {Message} message */
export const isToken = message => message.content.type === 'Token';

/**
 * Returns the route of the token. It follows the circle, or crosses it to skip members.
 * @param {Plan} plan @param {string} from @param {string} to
 */
export function ringRoute({ ring, cards }, from, to) {
  const { x, y, w, h, names } = /** @type {NonNullable<Plan['ring']>} */ (ring);
  const [start, end] = [from, to].map(name => /** @type {Box} */ (cards.get(name)));
  const i = names.indexOf(from);
  if (names[(i + 1) % names.length] !== to) return bent(start, end, { x, y });
  return trace(start, end, share => {
    const angle = angleOf(i + share, names.length);
    return { x: x + w / 2 * Math.cos(angle), y: y + h / 2 * Math.sin(angle) };
  });
}

/** Returns the member to which one passes the token, if its ring has another. @param {Member} member */
function successorOf({ name, state }) {
  const names = [...state.fields.find(({ key }) => key === 'ring')?.value.match(/\w+/g) ?? []];
  return names.length > 1 ? names[(names.indexOf(name) + 1) % names.length] : undefined;
}

/** Draws the circle, and on it the way from each member to its successor. @param {{plan: Plan, frame: Frame}} props */
export const Ring = ({ plan, frame }) => plan.ring && h('g', { class: 'ring' },
  h('ellipse', { cx: plan.ring.x, cy: plan.ring.y, rx: plan.ring.w / 2, ry: plan.ring.h / 2 }),
  frame.members.map(member => {
    const successor = successorOf(member);
    if (!successor) return null;
    const route = ringRoute(plan, member.name, successor);
    const { x, y, angle } = along(route, 0.78);
    return [
      h('path', { d: pathOf(route) }),
      h('path', { class: 'direction', d: 'M-7-10 9 0-7 10z', transform: `translate(${x} ${y}) rotate(${angle})` }),
    ];
  }));

/** Draws the token where the ring leaves the member that holds it. @param {{plan: Plan, frame: Frame}} props */
export const HeldTokens = ({ plan, frame }) => frame.members.filter(({ state }) => plan.ring && state.role === 'hasToken').map(member => {
  const names = plan.ring?.names ?? [];
  const route = ringRoute(plan, member.name, successorOf(member) ?? names[(names.indexOf(member.name) + 1) % names.length]);
  const { x, y } = route.find(point => Math.hypot(point.x - route[0].x, point.y - route[0].y) > 16) ?? route[0];
  return h('span', { key: member.name, class: 'token held', style: { left: `${x}px`, top: `${y}px` } }, t('picture.token'));
});
