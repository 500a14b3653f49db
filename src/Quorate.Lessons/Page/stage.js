import { h } from 'preact';
import { Card } from './controls.js';
import { InFlight, Invariants, LastStep } from './happenings.js';
import { Legend, MemberTable } from './members.js';
import { Ring } from './ring.js';
import { TakeOver } from './take-over.js';
import { t } from './text.js';
import { Timeline } from './timeline.js';

/**
 * Shows one frame of a run.
 * @param {{shown: Shown, top: import('preact').ComponentChildren, comparison?: import('preact').ComponentChildren,
 *   actsFirst?: boolean}} props
 */
export const Stage = ({ shown, top, comparison, actsFirst }) => h('div', { class: 'stage' },
  top,
  h('section', { class: 'card cluster', 'aria-label': t('cluster') },
    h(Ring, { shown }),
    h('div', { class: 'members' },
      h(MemberTable, { frame: shown.frames[shown.at], before: shown.frames[Math.max(shown.first, shown.at - 1)], label: t('members') }),
      h(Legend, { frame: shown.frames[shown.at] }))),
  h('div', { class: 'panels' }, h(LastStep, { shown }), h(InFlight, { shown }), h(Invariants, { shown })),
  comparison,
  shown.act && actsFirst && h(TakeOver, { frame: shown.frames[shown.at], act: shown.act }),
  h(Card, { title: t('timeline'), aside: h('small', null, t('timeline.about')) }, h(Timeline, { shown })),
  shown.act && !actsFirst && h(TakeOver, { frame: shown.frames[shown.at], act: shown.act }),
  h('div', null, h('small', null, t('legend.ring')), h('small', null, t('keys'))));
