import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {import('../../lib/types.js').ViewProps} props */
export const Overview = ({ status }) => h(PageHeader, { title: 'Overview', description: status.summary });
