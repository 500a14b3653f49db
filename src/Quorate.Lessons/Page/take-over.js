import { h } from 'preact';
import { useId, useState } from 'preact/hooks';
import { Button, Card } from './controls.js';
import { t } from './text.js';

/** Offers the actions on one member and on the network. @param {{frame: Frame, act: (action: string) => void}} props */
export function TakeOver({ frame, act }) {
  const [chosen, setChosen] = useState('');
  const [value, setValue] = useState('v');
  const id = useId();
  const member = frame.members.find(({ name }) => name === chosen) ?? frame.members[0];
  const isSplitOff = frame.splitOff.includes(member.name);
  const side = isSplitOff ? frame.splitOff.filter(name => name !== member.name) : [...frame.splitOff, member.name];
  const buttons = member.actions.map(action => {
    const [verb, ...words] = action.replace('?', () => value || '?').split(' ');
    const onClick = () => act([verb, ...words].join(' '));
    const key = action.replace(/^start/, 'crash').replace(/^sync/, 'hold'); // a button that undoes another one takes over its focus
    const disabled = value === '' && action.includes('?');
    return h(Button, { key, class: verb.startsWith('lie') ? 'danger' : '', onClick, disabled }, t(`do.${verb}`, ...words));
  });
  return h(Card, { title: t('takeOver'), class: 'take-over', aside: h('small', null, t('takeOver.about')) },
    h('div', { class: 'row' },
      h('div', { class: 'row small', role: 'group', 'aria-label': t('takeOver.member') },
        frame.members.map(({ name }) => h(Button, { pressed: name === member.name, onClick: () => setChosen(name) }, name))),
      h('div', { class: 'field inline' }, h('label', { for: id }, t('takeOver.value')), h('input', {
        id, value, size: 6, maxLength: 8,
        onInput: event => setValue(/** @type {HTMLInputElement} */ (event.target).value.replace(/\s/g, '')),
      })),
      h(Button, { onClick: () => act('wait 1000') }, t('do.wait')),
      h(Button, { onClick: () => act('heal'), disabled: frame.brokenLinks.length === 0 }, t('do.heal'))),
    h('div', { class: 'row' }, buttons,
      h(Button, { onClick: () => act(side.length > 0 ? `split ${side.join(',')}` : 'heal') },
        t(isSplitOff ? 'do.rejoin' : 'do.split', member.name))));
}
