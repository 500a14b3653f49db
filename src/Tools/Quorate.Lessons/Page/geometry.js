// Points, boxes and routes, in pixels of the picture. A box is given by its center and its size, and a route is a list of points.

/** @param {Box} a @param {Box} b */
export const overlap = (a, b) => Math.abs(a.x - b.x) < (a.w + b.w) / 2 && Math.abs(a.y - b.y) < (a.h + b.h) / 2;

/** @param {Box} box @param {Point} point @param {number} margin */
const covers = (box, point, margin) => overlap(box, { ...point, w: 2 * margin, h: 2 * margin });

/** @param {Box} box @param {Size} area */
export const isInside = (box, area) => Math.abs(box.x - area.w / 2) <= (area.w - box.w) / 2
  && Math.abs(box.y - area.h / 2) <= (area.h - box.h) / 2;

/** Returns the style that puts an element on a box. @param {Box} box */
export const styleOf = ({ x, y, w, h }) => ({ left: `${x - w / 2}px`, top: `${y - h / 2}px`, width: `${w}px`, height: `${h}px` });

/** Returns the part of a curve that is visible between two boxes. @param {Box} from @param {Box} to @param {(t: number) => Point} curve */
export function trace(from, to, curve) {
  const points = Array.from({ length: 101 }, (_, i) => curve(i / 100));
  const visible = points.filter(point => !covers(from, point, 0) && !covers(to, point, 0));
  return visible.length > 1 ? visible : points;
}

/** Returns the route between two boxes that is drawn toward a point. @param {Box} from @param {Box} to @param {Point} pull */
export const bent = (from, to, pull) => trace(from, to, t => ({
  x: (1 - t) ** 2 * from.x + 2 * t * (1 - t) * pull.x + t ** 2 * to.x,
  y: (1 - t) ** 2 * from.y + 2 * t * (1 - t) * pull.y + t ** 2 * to.y,
}));

/**
 * Returns the straightest route that passes no other box, or else the straight one.
 * @param {Box} from @param {Box} to @param {Box[]} boxes @param {Size} area
 */
export function routeAround(from, to, boxes, area) {
  const length = Math.hypot(to.x - from.x, to.y - from.y) || 1;
  const others = boxes.filter(box => box !== from && box !== to);
  /** @param {number} bend */
  const routeOf = bend => bent(from, to, {
    x: (from.x + to.x) / 2 - bend * (to.y - from.y) / length, y: (from.y + to.y) / 2 + bend * (to.x - from.x) / length,
  });
  /** @param {Point} point */
  const isFree = point => isInside({ ...point, w: 0, h: 0 }, area) && !others.some(box => covers(box, point, 6));
  return routeOf([0, 50, -50, 100, -100, 150, -150, 210, -210].find(bend => routeOf(bend).every(isFree)) ?? 0);
}

/** Returns the point at a share of a route's length, and the direction there in degrees. @param {Point[]} route @param {number} share */
export function along(route, share) {
  const lengths = route.slice(1).map((point, i) => Math.hypot(point.x - route[i].x, point.y - route[i].y));
  let rest = share * lengths.reduce((sum, length) => sum + length);
  let i = 0;
  while (i < lengths.length - 1 && rest > lengths[i]) rest -= lengths[i++];
  const [dx, dy, part] = [route[i + 1].x - route[i].x, route[i + 1].y - route[i].y, rest / (lengths[i] || 1)];
  return { x: route[i].x + dx * part, y: route[i].y + dy * part, angle: Math.atan2(dy, dx) * 180 / Math.PI };
}

/** Returns a route as an SVG path. @param {Point[]} route */
export const pathOf = route => `M${route.map(({ x, y }) => `${x.toFixed(1)} ${y.toFixed(1)}`).join('L')}`;

const ruler = /** @type {CanvasRenderingContext2D} */ (document.createElement('canvas').getContext('2d'));
ruler.font = `600 100px ${getComputedStyle(document.body).fontFamily}`;

/** Returns the width of a bold text, in multiples of its font size. @param {string} text */
export const widthOf = text => ruler.measureText(text).width / 100;
