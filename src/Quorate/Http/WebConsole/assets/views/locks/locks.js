import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Locks = ({ status }) => h(PageHeader, { title: 'Locks', description: status.summary });
