// The building blocks of a layout. A figure knows the least and the most room that it can use, and divides the room that it gets.

/** @typedef {{least: Size, most: Size, place: (box: Box, plan: Plan) => void}} Figure */

/** @param {number[]} numbers */
const sum = numbers => numbers.reduce((total, number) => total + number, 0);

/** @param {string} name @param {Size} size @returns {Figure} */
export const card = (name, size) => ({ least: size, most: size, place: ({ x, y }, plan) => plan.cards.set(name, { x, y, ...size }) });

/**
 * Puts figures side by side (`w`) or below each other (`h`). Spare room goes to the figures and to the gaps.
 * @param {'w' | 'h'} axis @param {(Figure | null)[]} optional @param {number} gap @param {number} maxGap @returns {Figure | null}
 */
export function line(axis, optional, gap, maxGap) {
  const figures = optional.filter(figure => figure !== null);
  if (figures.length < 2) return figures[0] ?? null;
  const [cross, coordinate] = /** @type {['w' | 'h', 'x' | 'y']} */ (axis === 'w' ? ['h', 'x'] : ['w', 'y']);
  /** @param {'least' | 'most'} limit @param {number} space */
  function sizeOf(limit, space) {
    const length = sum(figures.map(figure => figure[limit][axis] + space)) - space;
    const breadth = Math.max(...figures.map(figure => figure[limit][cross]));
    return axis === 'w' ? { w: length, h: breadth } : { w: breadth, h: length };
  }
  const [least, most] = [sizeOf('least', gap), sizeOf('most', Math.max(maxGap, gap + 1))];
  /** @type {Figure['place']} */
  function place(box, plan) {
    const share = Math.min(1, (box[axis] - least[axis]) / (most[axis] - least[axis]));
    const lengths = figures.map(figure => figure.least[axis] + share * (figure.most[axis] - figure.least[axis]));
    const total = Math.min(box[axis], most[axis]);
    const space = (total - sum(lengths)) / (figures.length - 1);
    figures.forEach((figure, i) => figure.place({
      ...box,
      [coordinate]: box[coordinate] - total / 2 + sum(lengths.slice(0, i)) + i * space + lengths[i] / 2,
      [axis]: lengths[i],
      [cross]: Math.min(box[cross], figure.most[cross]),
    }, plan));
  }
  return { least, most, place };
}

/** Draws a labeled box around a figure. @param {string} label @param {Figure} figure @returns {Figure} */
export function framed(label, figure) {
  /** @template {Size} T @param {T} size @param {number} sign */
  const padded = (size, sign) => ({ ...size, w: size.w + sign * 14, h: size.h + sign * 30 });
  return {
    least: padded(figure.least, 1),
    most: padded(figure.most, 1),
    place(box, plan) {
      plan.groups.push({ label, box });
      figure.place({ ...padded(box, -1), y: box.y + 7 }, plan);
    },
  };
}

/** Returns the angle of a corner of a regular polygon. @param {number} i @param {number} count */
export const angleOf = (i, count) => 2 * Math.PI * i / count - (count === 2 ? Math.PI : count === 4 ? 0.75 * Math.PI : Math.PI / 2);

/** Returns the corners of a polygon in a unit square. Those of a ring are on the inscribed circle; others fill the square. */
function cornersOf(count = 3, isRing = false) {
  /** @param {(angle: number) => number} project */
  function coordinates(project) {
    const values = Array.from({ length: count }, (_, i) => project(angleOf(i, count)));
    const [low, high] = isRing ? [-1, 1] : [Math.min(...values), Math.max(...values)];
    return values.map(value => (value - low) / (high - low));
  }
  const [xs, ys] = [coordinates(Math.cos), coordinates(Math.sin)];
  return xs.map((x, i) => ({ x, y: ys[i] }));
}

/** Returns the smallest extent, counted in cards, at which cards on these corners do not overlap. @param {Point[]} corners */
function spanOf(corners) {
  const distances = corners.flatMap((a, i) => corners.slice(i + 1).map(b => ({ x: Math.abs(a.x - b.x), y: Math.abs(a.y - b.y) })));
  return [1, 1.16, 1.42, 1.71, 2, 2.5, 3.3]
    .map(w => ({ w, h: Math.max(1, ...distances.filter(({ x }) => x * w < 0.99).map(({ y }) => 1 / y)) }))
    .reduce((best, span) => (span.w + 1) * (span.h + 1) < (best.w + 1) * (best.h + 1) ? span : best);
}

/**
 * Puts cards on the corners of a polygon, clockwise from the top.
 * @param {string[]} names @param {Size} size @param {number} gap @param {boolean} isRing @returns {Figure}
 */
export function polygon(names, size, gap, isRing) {
  const corners = cornersOf(names.length, isRing);
  const span = spanOf(corners);
  const least = { w: size.w + span.w * (size.w + gap), h: size.h + span.h * (size.h + gap) };
  return {
    least,
    most: { w: least.w + 380, h: least.h + 220 },
    place(box, plan) {
      const lowest = Math.max(...corners.map(({ y }) => y)); // below the lowest card, a ring needs only room for its token
      const h = Math.min((box.h - size.h) / lowest, isRing ? box.h - size.h / 2 - 22 : Infinity);
      const w = Math.min(box.w - size.w, isRing ? Math.max(1.3 * h, least.w - size.w) : Infinity);
      const center = { x: box.x, y: box.y + (size.h + h - box.h) / 2 };
      if (isRing) plan.ring = { ...center, w, h, names };
      corners.forEach(({ x, y }, i) => plan.cards.set(names[i], { x: center.x + (x - 0.5) * w, y: center.y + (y - 0.5) * h, ...size }));
    },
  };
}
