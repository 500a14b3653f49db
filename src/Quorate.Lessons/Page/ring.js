import { h } from 'preact';
import { messageName, t } from './text.js';

const width = 300;
const height = 280;
const radius = 21;

/** With more messages than this, their names would overlap. */
const maxNamed = 4;

/** @typedef {{x: number, y: number}} Point */

/** @param {number} i @param {number} count @returns {Point} */
function pointOf(i, count) {
  const angle = 2 * Math.PI * i / count - (count === 2 ? Math.PI : Math.PI / 2);
  return { x: width / 2 + 106 * Math.cos(angle), y: height / 2 + (count === 3 ? 24 : count === 5 ? 8 : 0) + 96 * Math.sin(angle) };
}

/** Returns a point on the way between two members. Each direction keeps to its own side. @param {Point} from @param {Point} to */
function between(from, to, share = 0.5) {
  const length = Math.hypot(to.x - from.x, to.y - from.y);
  const [dx, dy] = [(to.x - from.x) / length, (to.y - from.y) / length];
  const distance = radius + 7 + share * (length - 2 * radius - 14);
  return { x: from.x + dx * distance - dy * 6, y: from.y + dy * distance + dx * 6, angle: Math.atan2(dy, dx) * 180 / Math.PI };
}

/** Draws the members, their links and timers, and the messages between them. @param {{shown: Shown}} props */
export function Ring({ shown: { frames, at, journeys } }) {
  const { members, inFlight, delivered, lost, delayed, brokenLinks } = frames[at];
  const points = Object.fromEntries(members.map(({ name }, i) => [name, pointOf(i, members.length)]));
  const links = members.flatMap((a, i) => members.slice(i + 1).map(b => h('line', {
    class: brokenLinks.some(([x, y]) => x === a.name && y === b.name) ? 'link broken' : 'link',
    x1: points[a.name].x, y1: points[a.name].y, x2: points[b.name].x, y2: points[b.name].y,
  })));
  const moving = [delivered, ...inFlight, ...lost].flatMap(id => journeys.get(id)?.message ?? []);
  const named = moving.filter(({ id }) => inFlight.includes(id)).filter((message, i, all) =>
    all.findIndex(other => other.content.type === message.content.type || (other.from === message.from && other.to === message.to)) === i);
  const packets = moving.map(message => {
    const onLink = moving.filter(other => other.from === message.from && other.to === message.to && other.id !== delivered);
    const share = message.id === delivered ? 1 : 0.55 - 0.5 * onLink.indexOf(message) / Math.max(3, onLink.length);
    return h(Packet, {
      key: message.id, message, from: points[message.from], to: between(points[message.from], points[message.to], share),
      state: message.id === delivered ? 'arrived' : lost.includes(message.id) ? 'lost' : delayed.includes(message.id) ? 'delayed' : '',
      isNamed: inFlight.length <= maxNamed && named.includes(message),
    });
  });
  return h('svg', { class: 'ring', viewBox: `0 0 ${width} ${height}`, role: 'img', 'aria-label': t('ring') },
    links, members.map(member => h(Node, { member, ...points[member.name] })), h('g', null, packets));
}

/** @param {{member: Member} & Point} props */
function Node({ member: { name, state, isUp, timer }, x, y }) {
  const round = 2 * Math.PI * (radius + 4);
  return h('g', { class: `node ${isUp ? state.tone : 'down'}`, transform: `translate(${x} ${y})` },
    h('circle', { r: radius }),
    timer && h('circle', {
      class: 'timer', r: radius + 4, transform: 'rotate(-90)', 'stroke-dasharray': `${round * timer.millis / (timer.total || 1)} ${round}`,
    }),
    h('text', { class: name.length > 4 ? 'name long' : 'name', y: 4.5 }, name),
    h('text', { class: 'role', y: y < height / 2 - 60 ? -radius - 9 : radius + 17 }, t(`role.${state.role}`)));
}

/** @param {{message: Message, from: Point, to: Point & {angle: number}, state: string, isNamed: boolean}} props */
const Packet = ({ message, from, to, state, isNamed }) => h('g', {
  class: `packet ${message.content.tone} ${state}`,
  style: { transform: `translate(${to.x}px, ${to.y}px)`, '--from': `translate(${from.x}px, ${from.y}px)` },
},
h('title', null, `${message.from} → ${message.to}: ${messageName(message)}`),
h('path', { d: state === 'lost' ? 'M-4-4 4 4M4-4-4 4' : 'M7 0-5 5-2.5 0-5-5z', transform: `rotate(${state === 'lost' ? 0 : to.angle})` }),
isNamed && h('text', { y: Math.abs(to.angle) < 90 ? 17 : -10 }, message.content.type));
