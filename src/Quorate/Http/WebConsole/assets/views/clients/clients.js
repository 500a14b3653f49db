import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Clients = ({ status }) => h(PageHeader, { title: 'Clients', description: status.summary });
