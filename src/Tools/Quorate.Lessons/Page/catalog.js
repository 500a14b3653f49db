import { h } from 'preact';
import { useState } from 'preact/hooks';
import { Button, Card, Problems, Select, Title } from './controls.js';
import { course, eventOf, isExported, protocolOf } from './data.js';
import { lessonLink, openRun } from './links.js';
import { local, t } from './text.js';

const topics = [...new Set(course.lessons.map(lesson => lesson.topic))];

export const Catalog = () => h('div', { class: 'stack' },
  h('div', { class: 'welcome' },
    h(Title, { text: t('catalog.title') }),
    h('p', { class: 'lead' }, t('catalog.lead')),
    h('a', { class: 'start', href: lessonLink(course.lessons[0].name) }, t('catalog.start', local(course.lessons[0].title)))),
  h('div', { class: 'card topics' }, topics.map(topic => h('section', null,
    h('div', null, h('h2', null, t(`topic.${topic}`)), h('p', { class: 'muted' }, t(`topic.${topic}.about`))),
    h('ul', null, course.lessons.filter(lesson => lesson.topic === topic).map(lesson =>
      h('li', null, h('a', { href: lessonLink(lesson.name) }, local(lesson.title)))))))),
  isExported ? h('p', { class: 'muted' }, t('catalog.exported')) : h(NewRun, null),
  h('p', { class: 'muted' }, t('catalog.translation')));

/** Lets the reader start any protocol without a lesson. */
function NewRun() {
  /** @param {string} name */
  const defaultsOf = name => ({ name, members: String(protocolOf(name)?.defaultMembers), variant: '', bug: '' });
  const [choice, setChoice] = useState(defaultsOf(course.protocols[0].name));
  const [problems, setProblems] = useState(/** @type {StepEvent[]} */ ([]));
  const { minMembers, maxMembers, variants, bugs } = /** @type {Protocol} */ (protocolOf(choice.name));
  const sizes = Array.from({ length: maxMembers - minMembers + 1 }, (_, i) => String(minMembers + i));
  const header = [choice.name, choice.members, choice.variant && `variant=${choice.variant}`, choice.bug && `bug=${choice.bug}`];
  return h(Card, { title: t('new.title') },
    h('p', { class: 'muted' }, t('new.about')),
    h('div', { class: 'row' },
      h(Select, {
        label: t('new.protocol'), value: choice.name, onChange: name => setChoice(defaultsOf(name)),
        options: course.protocols.filter(protocol => protocol.isInteractive).map(({ name }) => [name, t(`protocol.${name}`)]),
      }),
      h(Select, {
        label: t('new.members'), value: choice.members, options: sizes.map(size => [size, size]),
        onChange: members => setChoice({ ...choice, members }),
      }),
      variants.length > 0 && h(Select, {
        label: t('new.variant'), value: choice.variant || variants[0], options: variants.map(name => [name, t(`variant.${name}`)]),
        onChange: variant => setChoice({ ...choice, variant }),
      }),
      bugs.length > 0 && h(Select, {
        label: t('new.bug'), value: choice.bug, options: [['', t('new.noBug')], ...bugs.map(name => [name, t(`bug.${name}`)])],
        onChange: bug => setChoice({ ...choice, bug }),
      }),
      h(Button, {
        class: 'primary', onClick: () => openRun([header.filter(Boolean).join(' ')]).catch(error => setProblems([eventOf(error)])),
      }, t('new.start'))),
    h(Problems, { problems }));
}
