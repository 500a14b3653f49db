import { h } from 'preact';
import { useState } from 'preact/hooks';
import { Button, useKeys } from './controls.js';
import { highlightOf } from './panels.js';
import { t } from './text.js';

const icons = {
  rewind: 'M3 3h2v10H3zM13 3v10L6 8z',
  stepBack: 'M10.5 2.5 5 8l5.5 5.5 1.4-1.4L7.8 8l4.1-4.1z',
  play: 'M4.5 2.5v11L13.5 8z',
  pause: 'M4 3h3v10H4zM9 3h3v10H9z',
  stepForward: 'M5.5 2.5 11 8l-5.5 5.5-1.4-1.4L8.2 8 4.1 3.9z',
};

/** @param {keyof typeof icons} name @param {() => void} onClick @param {boolean} [disabled] */
const iconButton = (name, onClick, disabled) => h(Button, { label: t(name), class: 'icon', onClick, disabled },
  h('svg', { viewBox: '0 0 16 16', 'aria-hidden': true }, h('path', { d: icons[name] })));

/**
 * The controls that move through the frames of a run.
 * @param {{shown: Shown, link: string, isPlaying: boolean, onPlay: (isPlaying: boolean) => void, isOpenEnded?: boolean}} props
 *   With `isOpenEnded`, a step past the last frame continues the run.
 */
export function Transport({ shown, link, isPlaying, onPlay, isOpenEnded }) {
  const { frames, first, at, act, panels } = shown;
  const [copied, setCopied] = useState({ link: '', key: '' });
  /** @param {number} frame */
  const seek = frame => {
    if (isOpenEnded) onPlay(false);
    shown.seek(frame);
  };
  useKeys({ ' ': () => onPlay(!isPlaying), '.': () => seek(at + 1), ',': () => seek(at - 1), Home: () => seek(first) });
  const copy = async () => navigator.clipboard.writeText(new URL(link, location.href).href);
  return h('div', { class: `transport ${highlightOf(panels, 'controls')}`, role: 'group', 'aria-label': t('transport') },
    iconButton('rewind', () => seek(first), at === first),
    iconButton('stepBack', () => seek(at - 1), at === first),
    iconButton(isPlaying ? 'pause' : 'play', () => onPlay(!isPlaying)),
    iconButton('stepForward', () => seek(at + 1), !isOpenEnded && at === frames.length - 1),
    h('input', {
      type: 'range', min: first, max: frames.length - 1, value: at, 'aria-label': t('position'),
      onInput: event => seek(Number(/** @type {HTMLInputElement} */ (event.target).value)),
    }),
    h('span', { class: 'clock' }, t('clock', at - first, frames.length - 1 - first, frames[at].millis)),
    act && h(Button, { onClick: () => act('wait 1000') }, t('do.wait')),
    act && h(Button, { onClick: () => act('heal'), disabled: frames[at].brokenLinks.length === 0 }, t('do.heal')),
    h(Button, { onClick: () => copy().then(() => setCopied({ link, key: 'copied' }), () => setCopied({ link, key: 'notCopied' })) },
      t(copied.link === link ? copied.key : 'copyLink')));
}
