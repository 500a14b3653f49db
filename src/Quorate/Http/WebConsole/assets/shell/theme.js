import { h } from 'preact';
import { savedStore, useStore } from '../lib/store.js';
import { Select } from '../ui/controls.js';

const theme = savedStore('localStorage', 'theme');
const apply = () => document.documentElement.setAttribute('data-theme', theme.value);
theme.subscribe(apply);
apply();

export const ThemeSelect = () => h(Select, {
  label: 'Theme', inline: true, value: useStore(theme), options: [['', 'System'], ['light', 'Light'], ['dark', 'Dark']],
  onChange: value => theme.set(value),
});
