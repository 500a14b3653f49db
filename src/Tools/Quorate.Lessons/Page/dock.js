import { h } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Code, Rule } from './code.js';
import { Button } from './controls.js';
import { protocolOf } from './data.js';
import { InFlight, Invariants } from './happenings.js';
import { MemberTable } from './members.js';
import { t } from './text.js';
import { Timeline } from './timeline.js';

/** @typedef {{shown: Shown, lesson?: Lesson, comparison?: Frame}} Subject `comparison` is the same point without the planted bug. */
/** @typedef {{key: string, panel: PanelName, title: string, count?: import('preact').VNode<any>, body: import('preact').VNode<any>}} Tab */

/** Returns the tabs, each with the panel that introduces it. @param {Subject} subject @param {boolean} isLarge @returns {Tab[]} */
function tabsOf({ shown, lesson, comparison }, isLarge) {
  const frame = shown.frames[shown.at];
  const before = shown.frames[Math.max(shown.first, shown.at - 1)];
  const flying = h('span', { class: 'badge neutral', 'aria-hidden': true }, frame.inFlight.length);
  const isViolated = frame.violations.length > 0;
  const verdict = h('span', { class: `badge ${isViolated ? 'error' : 'ok'}`, 'aria-hidden': true }, isViolated ? '✗' : '✓');
  const isChecked = isViolated || Boolean(protocolOf(shown.header)?.invariants.length); // a green mark must stand for a real check
  /** @type {(Tab | undefined | false)[]} */
  const tabs = [
    { key: 'logs', panel: 'logs', title: t('panel.logs'), body: h(MemberTable, { frame, before }) },
    comparison && { key: 'intact', panel: 'logs', title: t('comparison'), body: h(MemberTable, { frame: comparison, before: comparison }) },
    { key: 'messages', panel: 'messages', title: t('panel.messages'), count: flying, body: h(InFlight, { shown }) },
    { key: 'timeline', panel: 'timeline', title: t('timeline'), body: h(Timeline, { shown, isLarge }) },
    isChecked && { key: 'invariants', panel: 'invariants', title: t('invariants'), count: verdict, body: h(Invariants, { shown }) },
    lesson && { key: 'rule', panel: 'code', title: t('theRule'), body: h(Rule, { lesson }) },
    lesson && { key: 'code', panel: 'code', title: t('theCode'), body: h(Code, { lesson }) },
    { key: 'help', panel: 'code', title: t('panel.help'), body: h(Help, { topic: lesson?.topic }) },
  ];
  return tabs.flatMap(tab => tab && shown.panels.visible.includes(tab.panel) ? [tab] : []);
}

/**
 * Shows one of the secondary panels. Until the reader chooses one, it is the invariants after a violation, or else the panel that the
 * lesson has introduced last.
 * @param {Subject} subject
 */
export function Dock(subject) {
  const { frames, at, panels } = subject.shown;
  const [chosen, setChosen] = useState('');
  const [isLarge, setLarge] = useState(false);
  const tabs = tabsOf(subject, isLarge);
  const fresh = panels.fresh.filter(panel => tabs.some(({ key }) => key === panel));
  useLayoutEffect(() => { if (fresh.length > 0) setChosen(''); }, [fresh.join()]);
  const preferred = [chosen, ...fresh, frames[at].violations.length > 0 ? 'invariants' : '', ...panels.visible];
  const [front] = preferred.flatMap(key => tabs.filter(tab => tab.key === key));
  if (!front) return null;
  return h('div', { class: `card dock ${isLarge ? 'large' : ''} ${fresh.includes(front.panel) ? 'introduced' : ''}` },
    h('div', { class: 'tabs', role: 'group', 'aria-label': t('panel.choice') },
      tabs.map(tab => h(Button, { key: tab.key, pressed: tab === front, onClick: () => setChosen(tab.key) }, tab.title, tab.count)),
      h(Button, { class: 'resize', onClick: () => setLarge(!isLarge) }, t(isLarge ? 'panel.shrink' : 'panel.enlarge'))),
    h('section', { key: `${front.key} ${isLarge}`, class: 'panel', tabIndex: 0, 'aria-label': front.title }, front.body));
}

/** Explains the terms of a chapter, the picture and the keys. @param {{topic?: string}} props */
const Help = ({ topic }) => h('div', { class: 'help' },
  topic && h('dl', null, t(`topic.${topic}.terms`).split('\n').map(line => {
    const [, term, meaning] = /^(.+?)(?:: |：)(.*)/.exec(line) ?? [];
    return h('div', null, h('dt', null, term), h('dd', null, meaning));
  })),
  h('p', { class: 'muted' }, t('picture.legend')),
  h('p', { class: 'muted' }, t('keys')));
