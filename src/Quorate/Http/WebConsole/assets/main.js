import { h, render } from 'preact';
import { App } from './shell/app.js';
import { keepFocus } from './shell/focus.js';

keepFocus();
render(h(App, null), /** @type {HTMLElement} */ (document.getElementById('app')));
