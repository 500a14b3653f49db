import { h, render } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { Catalog } from './catalog.js';
import { Problems, Select } from './controls.js';
import { isExported, ownLesson, ShownError } from './data.js';
import { LessonPage } from './lesson.js';
import { homeLink } from './links.js';
import { OwnRunPage } from './own-run.js';
import { language, prefer, preference } from './preferences.js';
import { t } from './text.js';

/** @param {URLSearchParams} link @param {number} key A number that changes with each navigation. */
function pageFor(link, key) {
  const lesson = ownLesson?.name ?? link.get('lesson');
  if (!isExported && (link.has('run') || link.has('checks') || link.has('v'))) return h(OwnRunPage, { key, link });
  if (lesson !== null && (!isExported || ownLesson)) return h(LessonPage, { key, name: lesson, link });
  return h('main', { key, class: 'catalog' },
    h(Problems, { problems: link.size > 0 ? [new ShownError('error.linkCut').event] : [] }), h(Catalog, null));
}

function App() {
  const read = () => new URLSearchParams(location.hash.slice(1));
  const [{ link, visit }, setPlace] = useState(() => ({ link: read(), visit: 0 }));
  const [, refresh] = useState(0);
  useLayoutEffect(() => {
    addEventListener('hashchange', () => {
      setPlace(place => ({ link: read(), visit: place.visit + 1 }));
      scrollTo(0, 0);
    });
  }, []);
  /** @param {string} name @returns {(value: string) => void} */
  const choose = name => value => {
    prefer(name, value);
    refresh(count => count + 1);
  };
  document.documentElement.lang = language() === 'zh' ? 'zh-CN' : 'en';
  document.documentElement.dataset.theme = preference('theme');
  return [
    h('header', { class: 'top' },
      h('a', { class: 'brand', href: homeLink }, h('b', null, 'Quorate '), h('span', null, t('allLessons'))),
      h(Select, {
        label: t('speed'), value: preference('speed'), onChange: choose('speed'),
        options: [['slow', t('speed.slow')], ['', t('speed.normal')], ['fast', t('speed.fast')]],
      }),
      h(Select, { label: t('language'), value: language(), options: [['en', 'English'], ['zh', '简体中文']], onChange: choose('language') }),
      h(Select, {
        label: t('theme'), value: preference('theme'), onChange: choose('theme'),
        options: [['', t('theme.system')], ['light', t('theme.light')], ['dark', t('theme.dark')]],
      })),
    pageFor(link, visit),
  ];
}

render(h(App, null), /** @type {HTMLElement} */ (document.getElementById('app')));
