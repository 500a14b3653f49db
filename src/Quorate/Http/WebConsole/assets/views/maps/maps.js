import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Maps = ({ status }) => h(PageHeader, { title: 'Maps', description: status.summary });
