import { h } from 'preact';
import { useState } from 'preact/hooks';
import { token } from '../../lib/api.js';
import { Button, Form } from '../../ui/controls.js';
import { Dialog } from '../../ui/dialog.js';
import { ErrorNotice, useAction } from '../../ui/feedback.js';
import { Name, PageHeader } from '../../ui/layout.js';
import { useCredentials } from './credentials.js';
import { signOut } from './session.js';

/** @import { Identity } from '../../lib/types.js' */

/**
 * Shows in the header who is signed in. An application or a proxy that authenticates its callers also signs them out.
 * @param {{identity: Identity}} props
 */
export function Account({ identity }) {
  const [isSigningIn, setSigningIn] = useState(false);
  if (identity.kind === 'none') {
    return h('div', { class: 'account anonymous' },
      h(Button, { onClick: () => setSigningIn(true) }, 'Sign in'),
      isSigningIn && h(SignInDialog, { identity, onClose: () => setSigningIn(false) }));
  }
  return identity.user === null ? null : h('div', { class: 'account' },
    h(Name, { text: identity.user }),
    identity.kind !== 'application' && token.value !== '' && h(Button, { onClick: signOut }, 'Sign out'));
}

/**
 * Takes the place of a view that shows data. The address is unchanged, so a shared link opens after the sign-in.
 * @param {{identity: Identity}} props
 */
export function SignIn({ identity }) {
  const { fields, submit } = useCredentials(identity), { busy, error, run } = useAction();
  return h(Form, { class: 'stack sign-in', onSubmit: () => run(submit) },
    h(PageHeader, { title: 'Sign in', description: 'The data of this cluster is protected.' }),
    fields,
    h(ErrorNotice, { error }),
    h(Button, { submit: true, kind: 'primary', disabled: busy }, 'Sign in'));
}

/** @param {{identity: Identity, onClose: () => void}} props */
function SignInDialog({ identity, onClose }) {
  const { fields, submit } = useCredentials(identity);
  return h(Dialog, { title: 'Sign in', action: 'Sign in', onSubmit: submit, onClose }, fields);
}
