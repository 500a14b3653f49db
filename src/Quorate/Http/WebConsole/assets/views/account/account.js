import { h } from 'preact';
import { PageHeader } from '../../ui/layout.js';

/** @param {{identity: import('../../lib/types.js').Identity}} props */
export const Account = ({ identity }) => h('span', null, identity.user);

/** @param {{identity: import('../../lib/types.js').Identity}} props */
export const SignIn = ({ identity }) => h(PageHeader, { title: 'Sign in', description: identity.methods.join() });
