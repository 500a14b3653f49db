import { h } from 'preact';
import { along, pathOf, routeAround } from './geometry.js';
import { isToken, Ring, ringRoute } from './ring.js';
import { t } from './text.js';

/** @param {Frame} frame @param {string[]} ends */
export const isBroken = (frame, ends) => frame.brokenLinks.some(link => link.every(name => ends.includes(name)));

/** Finds and remembers the routes of a layout. Both directions of a link have the same one. @param {Plan} plan */
export function routesOf(plan) {
  /** @type {Map<string, Point[]>} */
  const known = new Map();
  /** @param {string} from @param {string} to @returns {Point[]} */
  function between(from, to) {
    if (from > to) return between(to, from).toReversed();
    const [start, end] = [from, to].map(name => /** @type {Box} */ (plan.cards.get(name)));
    const route = known.get(`${from} ${to}`) ?? routeAround(start, end, [...plan.cards.values()], plan.area);
    known.set(`${from} ${to}`, route);
    return route;
  }
  /** @param {Message} message */
  const of = message => plan.ring && isToken(message) ? ringRoute(plan, message.from, message.to) : between(message.from, message.to);
  return { between, of };
}

/** @typedef {ReturnType<typeof routesOf>} Routes */

/**
 * Draws the links, and an arrow on each one that carries a message.
 * @param {{shown: Shown, plan: Plan, routes: Routes, links: Member[][], targetOf: (target: Target) => TargetProps}} props
 */
export function Wires({ shown: { frames, at, journeys }, plan, routes, links, targetOf }) {
  const frame = frames[at];
  const flying = frame.inFlight.flatMap(id => journeys.get(id)?.message ?? []);
  const arrived = journeys.get(frame.delivered)?.message;
  const isAnswered = flying.some(({ from, to }) => from === arrived?.to && to === arrived.from);
  const moving = arrived && !isAnswered ? [arrived, ...flying] : flying;
  return h('svg', { class: 'wires', width: plan.area.w, height: plan.area.h },
    h(Ring, { plan, frame }),
    links.map(([a, b]) => h(Link, {
      key: `${a.name} ${b.name}`, ends: [a.name, b.name], frame, route: routes.between(a.name, b.name),
      target: targetOf({ link: [a.name, b.name] }),
    })),
    moving.filter(message => !isToken(message)).map(message => {
      const route = routes.of(message);
      const { x, y, angle } = along(route, 1);
      return h('g', { key: message.id, class: `course ${message.content.tone} ${message === arrived ? 'arrived' : ''}` },
        h('path', { d: pathOf(route) }),
        h('path', { class: 'tip', d: 'M0 0-10 4.5-10-4.5z', transform: `translate(${x} ${y}) rotate(${angle})` }));
    }));
}

/** @param {{ends: string[], frame: Frame, route: Point[], target: TargetProps}} props */
function Link({ ends, frame, route, target }) {
  const broken = isBroken(frame, ends);
  const { x, y } = along(route, 0.5);
  /** @param {KeyboardEvent} event */
  function onKeyDown(event) {
    if (event.key !== 'Enter' && event.key !== ' ') return;
    event.preventDefault();
    target.onClick(event);
  }
  return h('g', {
    ...target, class: broken ? 'wire cut' : 'wire', role: 'button', tabindex: 0, onKeyDown,
    'aria-label': t(broken ? 'picture.brokenLink' : 'picture.link', ...ends),
  },
  h('path', { class: 'reach', d: pathOf(route) }),
  h('path', { d: pathOf(route) }),
  broken && h('path', { class: 'cross', d: 'M-5-5 5 5M5-5-5 5', transform: `translate(${x} ${y})` }));
}
