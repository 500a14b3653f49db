import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Groups = ({ status }) => h(PageHeader, { title: 'Groups', description: status.summary });
