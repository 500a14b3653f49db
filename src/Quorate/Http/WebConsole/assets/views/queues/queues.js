import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Queues = ({ status }) => h(PageHeader, { title: 'Queues', description: status.summary });
