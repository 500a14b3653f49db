import { h } from 'preact';
import { useState } from 'preact/hooks';
import { clock } from '../../lib/format.js';
import { Card } from '../../ui/layout.js';

/** @import { Sample } from './types.js' */
/** @typedef {{name: string, field: keyof Sample}} Series */

/** Samples that are further apart, in milliseconds, are not joined: the member was down or stalled. */
const maxStep = 3500;

/** More points than this make a line too dense to read. */
const maxPoints = 60;

/**
 * Splits a series into runs of consecutive points.
 * @param {Sample[]} samples
 * @param {keyof Sample} field
 */
function runsOf(samples, field) {
  /** @type {{time: number, value: number}[][]} */
  const runs = [];
  let previous = -Infinity;
  for (const { time, [field]: value } of samples) {
    if (value == null) continue;
    if (time - previous > maxStep || time < previous) runs.push([]);
    runs.at(-1)?.push({ time, value });
    previous = time;
  }
  return runs;
}

/**
 * Averages a run over intervals. They are aligned with the clock, so that the line keeps its shape while it moves.
 * @param {{time: number, value: number}[]} run
 * @param {number} interval In milliseconds.
 */
const smooth = (run, interval) => [...Map.groupBy(run, ({ time }) => Math.floor(time / interval)).values()].map(points => ({
  time: points.reduce((sum, { time }) => sum + time, 0) / points.length,
  value: points.reduce((sum, { value }) => sum + value, 0) / points.length,
}));

/**
 * Creates an axis for values up to a peak: its evenly spaced labels from the top down, and the height of a value from 0 to 1.
 * @typedef {(peak: number) => {ticks: number[], height: (value: number) => number}} Scale
 */

/** @type {Scale} */
export function linear(peak) {
  const power = 10 ** Math.floor(Math.log10(Math.max(peak, 1)));
  const top = power * ([1, 2, 3, 4, 6, 8].find(step => step * power >= peak) ?? 10);
  return { ticks: [top, top / 2, 0], height: value => value / top };
}

/**
 * Starts at 0.1. One slow request does not flatten the rest of such a chart.
 * @type {Scale}
 */
export function logarithmic(peak) {
  const decades = Math.ceil(Math.log10(Math.max(peak, 10))) + 1;
  return {
    ticks: Array.from({ length: decades + 1 }, (_, index) => 10 ** (decades - 1 - index)),
    height: value => Math.max(0, Math.log10(value) + 1) / decades,
  };
}

/**
 * Draws series over time. The legend shows the latest values, or those under the pointer.
 * @param {{title: string, samples: Sample[], series: Series[], end: number, minutes: number, format: (value: number) => string,
 *   scale: Scale, empty: string}} props
 */
export function Chart({ title, samples, series, end, minutes, format, scale, empty }) {
  const [pointer, setPointer] = useState(/** @type {number | null} */ (null));
  const span = minutes * 60_000, start = end - span, at = start + (pointer ?? 1) * span;
  const shown = samples.filter(({ time }) => time >= start && time <= end);
  const lines = series.map(({ name, field }) => {
    const runs = runsOf(shown, field), points = runs.flat(), point = points.findLast(({ time }) => time <= at && at - time <= maxStep);
    const peak = Math.max(0, ...points.map(({ value }) => value));
    return { name, runs: runs.map(run => smooth(run, span / maxPoints)), peak, current: point && format(point.value) };
  });
  const drawn = lines.flatMap(line => line.runs.flat()), hasData = drawn.length > 0;
  const { ticks, height } = scale(Math.max(0, ...drawn.map(({ value }) => value)));
  const x = (/** @type {number} */ time) => ((time - start) / span * 100).toFixed(2);
  const text = hasData ? lines.map(({ name, current, peak }) => `${name}: ${current ?? 'no value'}, peak ${format(peak)}.`) : [empty];
  const legend = lines.map(({ name, current }, index) =>
    h('span', { class: `overview-legend overview-series-${index}` }, name, ' ', h('strong', null, current ?? '–')));
  /** @param {PointerEvent} event */
  const onPointerMove = event => setPointer(event.offsetX / /** @type {Element} */ (event.currentTarget).clientWidth);
  return h(Card, { title, actions: legend },
    h('div', { class: 'overview-chart', role: 'img', 'aria-label': `${title}, last ${minutes} min. ${text.join(' ')}` },
      h('div', { class: 'overview-y' }, ticks.map(value => h('span', null, format(value)))),
      h('div', { class: 'overview-plot', onPointerMove, onPointerLeave: () => setPointer(null) },
        h('svg', { viewBox: '0 0 100 100', preserveAspectRatio: 'none', 'aria-hidden': true },
          h('path', { class: 'overview-grid', d: ticks.map(value => `M0 ${height(value) * 100}H100`).join('') }),
          lines.map(({ runs }, index) => h('g', { class: `overview-series-${index}` }, runs.map(run => {
            const d = `M${run.map(({ time, value }) => `${x(time)} ${(100 - height(value) * 100).toFixed(1)}`).join('L')}h0.01`;
            return [h('path', { class: 'overview-area', d: `${d}V100H${x(run[0].time)}` }), h('path', { class: 'overview-line', d })];
          }))),
          pointer != null && h('path', { class: 'overview-cursor', d: `M${x(at)} 0V100` })),
        !hasData && h('p', null, empty)),
      h('div', { class: 'overview-x' }, pointer != null ? h('strong', null, clock(at))
        : [clock(start).slice(0, 8), clock(end - span / 2).slice(0, 8), clock(end)].map(label => h('span', null, label)))));
}
