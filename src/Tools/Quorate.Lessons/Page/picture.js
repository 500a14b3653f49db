import { h } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { castOf } from './card-design.js';
import { styleOf } from './geometry.js';
import { layOut } from './layout.js';
import { Menu } from './menu.js';
import { Packets } from './packets.js';
import { Participant } from './participant.js';
import { language } from './preferences.js';
import { HeldTokens } from './ring.js';
import { t } from './text.js';
import { routesOf, Wires } from './wires.js';

/** Draws the participants, their links and their messages. Each of them opens a menu. @param {{shown: Shown}} props */
export function Picture({ shown }) {
  const [canvas, area] = useSize();
  const [opened, setOpened] = useState(/** @type {import('./menu.js').Opened | null} */ (null));
  useLayoutEffect(() => setOpened(null), [shown.frames, shown.at]);
  /** @param {Target} target @returns {TargetProps} */
  const targetOf = target => ({
    'aria-haspopup': 'dialog',
    'aria-expanded': JSON.stringify(opened?.target) === JSON.stringify(target),
    onClick(event) {
      shown.pause();
      setOpened({ target, opener: /** @type {HTMLElement} */ (event.currentTarget) });
    },
  });
  return h('section', { class: 'card picture', 'aria-label': t('cluster') },
    h('div', { class: 'canvas', ref: canvas, tabIndex: -1 },
      area.w > 0 && h(Drawing, { shown, area, targetOf }),
      opened && h(Menu, { key: JSON.stringify(opened.target), shown, opened, close: () => setOpened(null) })),
    shown.panels.visible.includes('controls') && h('small', { class: 'hint' }, t(shown.act ? 'picture.hint' : 'picture.hint.details')));
}

/** @param {{shown: Shown, area: Size, targetOf: (target: Target) => TargetProps}} props */
function Drawing({ shown, area, targetOf }) {
  const frame = shown.frames[shown.at];
  const before = shown.frames[Math.max(shown.first, shown.at - 1)];
  const showsState = shown.panels.visible.includes('logs');
  const kinds = frame.members.map(({ kind, group }) => `${kind} ${group}`).join();
  const { cast, plan, routes } = useMemo(() => {
    const cast = castOf(shown, showsState);
    const plan = layOut(cast, area);
    return { cast, plan, routes: routesOf(plan) };
  }, [shown.frames, kinds, showsState, area, language()]);
  return h('div', { key: shown.header, style: { fontSize: `${plan.font}px` } },
    plan.groups.map(({ label, box }) => h('div', { class: 'group', style: styleOf(box) }, h('span', null, label))),
    frame.members.map((member, i) => h(Participant, { member, before: before.members[i], plan, target: targetOf({ member: i }) })),
    h(Packets, { shown, plan, routes, targetOf }),
    h(HeldTokens, { plan, frame }),
    h(Wires, { shown, plan, routes, links: cast.links, targetOf }));
}

/** Returns a reference for an element, and the element's current size. */
function useSize() {
  const element = useRef(/** @type {HTMLDivElement | null} */ (null));
  const [size, setSize] = useState({ w: 0, h: 0 });
  useLayoutEffect(() => {
    const observed = /** @type {HTMLDivElement} */ (element.current);
    const measure = () => setSize({ w: observed.clientWidth, h: observed.clientHeight });
    const observer = new ResizeObserver(measure);
    observer.observe(observed);
    measure();
    return () => observer.disconnect();
  }, []);
  return /** @type {const} */ ([element, size]);
}
