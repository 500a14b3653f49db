import { h } from 'preact';
import { setParams } from '../../lib/route.js';
import { Select } from '../../ui/controls.js';
import { Chart, linear, logarithmic } from './chart.js';
import { kindOf } from './report.js';

const ranges = [['', 'Automatic'], ['1', 'Last minute'], ['5', 'Last 5 minutes'], ['15', 'Last 15 minutes']];
const titles = { log: 'Requests per second', registers: 'Register operations per second', ring: 'Messages delivered per second' };
const short = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 }).format;

/** @param {number} ms */
const latency = ms => ms < 995 ? `${Number(ms.toPrecision(2))} ms` : `${Number((ms / 1000).toPrecision(2))} s`;

/** @param {string} [minutes] */
const rangeOf = minutes => ranges.find(([value]) => value === minutes)?.[0] ?? '';

/** @param {{minutes?: string}} props */
export const RangeSelect = ({ minutes }) => h(Select, {
  label: 'Chart range', inline: true, value: rangeOf(minutes), options: ranges, onChange: value => setParams({ minutes: value || null }),
});

/** @param {import('./types.js').Props & {minutes?: string}} props */
export function Load({ status, report: { samples, time }, minutes }) {
  const kind = kindOf(status), end = samples.at(-1)?.time ?? time;
  const recorded = Math.floor((end - (samples.at(0)?.time ?? end)) / 60_000);
  const common = { samples, end, minutes: Number(rangeOf(minutes)) || Math.min(5, Math.max(1, recorded)) };
  /** @type {import('./chart.js').Series[]} */
  const rates = [{ name: 'This member', field: 'rate' }];
  if (kind === 'log' && status.members.length > 1)
    rates.unshift({ name: status.members.every(member => member.linked) ? 'Cluster' : 'Reachable', field: 'clusterRate' });
  return h('div', { class: 'columns overview-pair' },
    h(Chart, { ...common, title: titles[kind], series: rates, format: short, scale: linear, empty: 'No samples yet' }),
    kind === 'log' && h(Chart, {
      ...common, title: 'Latency at this member', format: latency, scale: logarithmic, empty: 'No reads or writes at this member',
      series: [{ name: 'p99', field: 'p99' }, { name: 'Median', field: 'p50' }],
    }));
}
