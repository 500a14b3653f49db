import { h } from 'preact';
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Button } from './controls.js';
import { isExported, protocolOf } from './data.js';
import { MessageActions, MessageDetails } from './happenings.js';
import { Fields, timerText } from './members.js';
import { messageName, t } from './text.js';
import { isBroken } from './wires.js';

/** @typedef {{target: Target, opener: HTMLElement}} Opened */
/** @typedef {(action: string) => void} Act */

/** Shows the details and the actions of something in the picture. @param {{shown: Shown, opened: Opened, close: () => void}} props */
export function Menu({ shown, opened: { target, opener }, close }) {
  const menu = useRef(/** @type {HTMLDivElement | null} */ (null));
  /** @param {HTMLElement | null | undefined} next */
  const leaveFor = next => { next?.focus({ preventScroll: true }); close(); };
  const leave = () => leaveFor(opener);
  /** An action can remove a message from the picture, which then keeps the focus itself. @type {Act} */
  const act = action => { leaveFor('message' in target ? menu.current?.parentElement : opener); shown.act?.(action); };
  useLayoutEffect(() => {
    const element = /** @type {HTMLDivElement} */ (menu.current);
    placeBeside(element, opener);
    element.focus({ preventScroll: true });
    /** @param {Event} event */
    const closeIfOutside = event => element.contains(/** @type {Node} */ (event.target)) || close();
    const listening = new AbortController();
    for (const type of ['pointerdown', 'focusin']) addEventListener(type, closeIfOutside, { signal: listening.signal });
    return () => listening.abort();
  }, []);
  const { title, details, actions } = contentOf(shown, target, act);
  const reason = isExported ? 'menu.exported' : protocolOf(shown.header)?.isInteractive ? 'menu.later' : 'menu.recorded';
  return h('div', {
    class: 'menu', ref: menu, role: 'dialog', 'aria-label': title, tabIndex: -1,
    onKeyDown: (/** @type {KeyboardEvent} */ event) => event.key === 'Escape' && leave(),
  },
  h('div', { class: 'menu-head' }, h('h2', null, title), h(Button, { class: 'quiet', label: t('close'), onClick: leave }, '✕')),
  details,
  shown.act ? actions : h('p', { class: 'muted' }, t(reason)));
}

/** Puts a menu on the side of an element that has more room, inside the picture. @param {HTMLElement} menu @param {Element} opener */
function placeBeside(menu, opener) {
  const area = /** @type {Element} */ (menu.parentElement).getBoundingClientRect();
  const anchor = opener.getBoundingClientRect();
  const left = anchor.left - area.left > area.right - anchor.right ? anchor.left - menu.offsetWidth - 8 : anchor.right + 8;
  const top = (anchor.top + anchor.bottom - menu.offsetHeight) / 2;
  menu.style.left = `clamp(0px, ${left - area.left}px, 100% - ${menu.offsetWidth}px)`;
  menu.style.top = `clamp(0px, ${top - area.top}px, 100% - ${menu.offsetHeight}px)`;
}

/** @param {Shown} shown @param {Target} target @param {Act} act */
function contentOf({ frames, at, journeys }, target, act) {
  const frame = frames[at];
  if ('member' in target) {
    const member = frame.members[target.member];
    return {
      title: `${member?.name} · ${t(`role.${member?.state.role}`)}`,
      details: member && h('div', { class: 'fields' }, h(Fields, { member, before: member }), h('small', null, timerText(member))),
      actions: member && h(MemberActions, { frame, member, act }),
    };
  }
  if ('link' in target) {
    const broken = isBroken(frame, target.link);
    return {
      title: t('picture.link', ...target.link),
      details: h('p', null, t(broken ? 'menu.linkBroken' : 'menu.linkWorks')),
      actions: h('div', { class: 'actions' },
        !broken && h(Button, { onClick: () => act(`cut ${target.link.join(' ')}`) }, t('menu.cut')),
        frame.brokenLinks.length > 0 && h(Button, { onClick: () => act('heal') }, t('do.heal'))),
    };
  }
  const journey = /** @type {Journey} */ (journeys.get(target.message));
  const { message } = journey;
  return {
    title: `${message.from} → ${message.to} ${messageName(message)}`,
    details: h(MessageDetails, { frames, journey, explains: true }),
    actions: frame.inFlight.includes(message.id) ? h(MessageActions, { frame, message, act }) : h('p', null, t('menu.lost')),
  };
}

/** @param {{frame: Frame, member: Member, act: Act}} props */
function MemberActions({ frame, member, act }) {
  const [value, setValue] = useState('v');
  const id = useId();
  const isSplitOff = frame.splitOff.includes(member.name);
  const side = isSplitOff ? frame.splitOff.filter(name => name !== member.name) : [...frame.splitOff, member.name];
  return h('div', { class: 'actions' },
    member.actions.some(action => action.includes('?')) && h('div', { class: 'field inline' },
      h('label', { for: id }, t('menu.value')),
      h('input', {
        id, value, size: 8, maxLength: 8,
        onInput: event => setValue(/** @type {HTMLInputElement} */ (event.target).value.replace(/\s/g, '')),
      })),
    member.actions.map(action => {
      const [verb, ...words] = action.replace('?', () => value || '?').split(' ');
      return h(Button, {
        class: verb.startsWith('lie') ? 'danger' : '', disabled: value === '' && action.includes('?'),
        onClick: () => act([verb, ...words].join(' ')),
      }, t(`do.${verb}`, ...words));
    }),
    h(Button, { onClick: () => act(side.length > 0 ? `split ${side.join(',')}` : 'heal') },
      t(isSplitOff ? 'do.rejoin' : 'do.split', member.name)));
}
