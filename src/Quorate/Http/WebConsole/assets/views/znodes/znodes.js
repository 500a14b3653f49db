import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Znodes = ({ status }) => h(PageHeader, { title: 'Znodes', description: status.summary });
