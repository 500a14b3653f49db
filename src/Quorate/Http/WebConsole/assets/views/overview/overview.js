import { Fragment, h } from 'preact';
import { clock } from '../../lib/format.js';
import { healthOf } from '../../lib/health.js';
import { loaded } from '../../ui/feedback.js';
import { Card, PageHeader } from '../../ui/layout.js';
import { manualHref } from '../manual/markdown.js';
import { Autopilot } from './autopilot.js';
import { Details, Events, Groups } from './details.js';
import { Load, RangeSelect } from './load.js';
import { Members } from './members.js';
import { useReport } from './report.js';
import { Tiles } from './tiles.js';

const icons = { ok: 'M7 12.5l3.5 3.5 6.5-7.5', warning: 'M12 7v6M12 17v0', error: 'M8 8l8 8M16 8l-8 8' };

/** An instance that is no member has no report. @param {import('../../lib/types.js').Status} status */
const isCandidate = ({ role }) => role === 'joining' || role === 'standby';

/** @param {import('../../lib/types.js').ViewProps} props */
export function Overview({ status, params }) {
  const poll = useReport(), report = poll.data;
  const { level, headline, nextStep, details } = healthOf(status, poll.error ? null : report?.headline);
  return h(Fragment, null,
    h(PageHeader, { title: 'Overview' }, h(RangeSelect, { minutes: params.minutes })),
    h('div', { class: `overview-health ${level}` },
      h('svg', { viewBox: '0 0 24 24', 'aria-hidden': true }, h('path', { d: icons[level] })),
      h('p', { role: 'status' }, headline, nextStep && h('small', null, ' ', nextStep)),
      report && h('small', null, `${poll.error ? 'Last' : 'As'} reported by member ${status.id} at ${clock(report.time)}`),
      details && h('details', null, h('summary', null, 'Details'), details)),
    status.autopilotPaused != null && h(Autopilot, { status }),
    isCandidate(status) ? null : !report ? loaded(poll, () => null) : h(Fragment, null,
      report.advice.length > 0 && h(Card, { title: 'What to do' },
        report.advice.map(advice => h(Advice, { key: advice.title, ...advice }))),
      h(Tiles, { status, report }),
      h(Load, { status, report, minutes: params.minutes }),
      h(Members, { status, report }),
      h('div', { class: 'columns overview-pair' }, h(Events, { report }), h(Details, { status })),
      status.groups.length > 0 && h(Groups, { status })));
}

/** @param {import('./types.js').Advice} advice */
const Advice = ({ level, title, steps, manual }) => h('div', { class: `overview-advice ${level}` },
  h('h3', null, title),
  h('ol', null, steps.map(({ text, command, isLastResort }) => {
    const content = [text, command && h('pre', null, command)];
    return h('li', { key: text },
      isLastResort ? h('details', null, h('summary', null, 'If a machine or its data is permanently lost'), content) : content);
  })),
  h('a', { href: manualHref(manual) }, 'Read more in the manual'));
