// Decides where each participant is in the picture (docs/internals/design/lessons.md §3).
import { densities, designOf } from './card-design.js';
import { card, framed, line, polygon } from './figures.js';

/** @typedef {import('./figures.js').Figure} Figure */
/** @typedef {import('./card-design.js').Cast} Cast */

/**
 * One way to arrange the participants.
 * @typedef {object} Arrangement
 * @property {'w' | 'h'} axis The direction from the clients to the members.
 * @property {'polygon' | 'w' | 'h'} shape How the members of one group are placed.
 * @property {'w' | 'h'} groups The direction in which several groups follow each other.
 */

/** Returns the arrangements to try, best first. @param {Cast} cast @param {Size} area @returns {Arrangement[]} */
function arrangementsOf({ members }, area) {
  const axis = area.w > 1.3 * area.h ? 'w' : 'h';
  const groups = new Set(members.filter(({ kind }) => kind === 'member').map(({ group }) => group)).size;
  /** @type {Arrangement[]} */
  const [corners, rows, columns] = [
    { axis, shape: 'polygon', groups: 'w' }, { axis, shape: 'w', groups: 'h' }, { axis, shape: 'h', groups: 'w' },
  ];
  if (groups > 1) return area.w > 280 * groups ? [{ ...corners, axis: 'h' }] : [corners, columns, rows];
  if (members.some(({ kind }) => kind === 'proposer')) return [axis === 'w' ? columns : rows];
  return members.some(({ kind }) => kind === 'coordinator') ? [rows, corners] : [corners];
}

/**
 * Returns the figure of all participants. Members are in the middle, coordinators above them, and the others on both sides.
 * @param {Cast} cast @param {Map<string, CardDesign>} designs @param {number} gap @param {Arrangement} arrangement
 */
function figureOf({ members, links, isRing }, designs, gap, { axis, shape, groups }) {
  const across = axis === 'w' ? 'h' : 'w';
  /** @param {string} name */
  const sizeOf = name => /** @type {CardDesign} */ (designs.get(name)).size;
  /** @param {'w' | 'h'} direction @param {number} space @returns {(names: string[]) => Figure | null} */
  const lineOf = (direction, space) => names =>
    line(direction, names.map(name => card(name, sizeOf(name))), space, direction === 'w' ? 150 : 110);
  /** @param {string[]} names */
  function groupOf(names) {
    if (isRing || (shape === 'polygon' && names.length > 2)) return polygon(names, sizeOf(names[0]), gap, isRing);
    if (shape === 'polygon') return lineOf(members.every(({ kind }) => kind === 'member') ? axis : across, gap)(names);
    return lineOf(shape, members.some(({ kind }) => kind === 'proposer') ? gap / 4 : gap)(names); // acceptors have no links
  }
  /** @param {(member: Member) => boolean} isIn @param {(names: string[]) => Figure | null} draw @param {'w' | 'h'} direction */
  const zone = (isIn, direction, draw = lineOf(direction, gap / 2)) => line(direction,
    [...new Set(members.filter(isIn).map(({ group }) => group))].map(label => {
      const figure = draw(members.filter(member => isIn(member) && member.group === label).map(({ name }) => name));
      return label && figure ? framed(label, figure) : figure;
    }), Math.max(4, gap / 2), 30);
  /** @param {Member} resource */
  const servesMembers = resource => links.some(ends => ends.includes(resource) && ends.some(({ kind }) => kind === 'member'));
  const center = line('h', [
    zone(({ kind }) => kind === 'coordinator', 'w'), zone(({ kind }) => kind === 'member', groups, groupOf),
  ], gap, 170);
  const maxGap = Math.max(170, 620 - (center?.most.w ?? 0)); // a narrow center leaves more room for the messages
  return /** @type {Figure} */ (line(axis, [
    zone(member => member.kind === 'resource' && !servesMembers(member), across),
    zone(({ kind }) => kind === 'client' || kind === 'proposer', across),
    center,
    zone(member => member.kind === 'observer' || (member.kind === 'resource' && servesMembers(member)), across),
  ], axis === 'w' ? 1.4 * gap : gap, axis === 'w' ? maxGap : 150));
}

/** Returns the most detailed layout that fits an area, or else the one that is closest to fitting. @param {Cast} cast @param {Size} area */
export function layOut(cast, area) {
  const room = { x: area.w / 2, y: area.h / 2, w: area.w - 12, h: area.h - 12 };
  const candidates = densities.flatMap(density => {
    const designs = designOf(cast, density);
    return arrangementsOf(cast, area).map(arrangement => {
      const figure = figureOf(cast, designs, density.gap, arrangement);
      return { designs, figure, font: density.font, excess: Math.max(1, figure.least.w / room.w, figure.least.h / room.h) };
    });
  });
  const { designs, figure, font } = candidates.reduce((best, candidate) => candidate.excess < best.excess ? candidate : best);
  /** @type {Plan} */
  const plan = { area, font, designs, cards: new Map(), groups: [], ring: null };
  figure.place({ ...room, w: Math.min(room.w, figure.most.w), h: Math.min(room.h, figure.most.h) }, plan);
  return plan;
}
