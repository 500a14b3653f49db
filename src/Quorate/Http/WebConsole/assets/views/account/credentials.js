import { Fragment, h } from 'preact';
import { useState } from 'preact/hooks';
import { token } from '../../lib/api.js';
import { sentence } from '../../lib/format.js';
import { Button, TextField } from '../../ui/controls.js';
import { Notice } from '../../ui/feedback.js';
import { signIn } from './session.js';

/**
 * Returns the fields of the sign-in form, and the function that submits them.
 * @param {import('../../lib/types.js').Identity} identity
 */
export function useCredentials({ methods, notice }) {
  const [user, setUser] = useState(''), [password, setPassword] = useState(''), [key, setKey] = useState('');
  const [prefersKey, setPrefersKey] = useState(false);
  const usesKey = prefersKey || !methods.includes('password');
  const fields = h(Fragment, null,
    token.value !== '' && h(Notice, { title: 'Your sign-in has ended' }, 'It expired or was revoked. Sign in again to continue.'),
    !isSecureContext && h(Notice, { tone: 'warning', title: 'This connection is not encrypted' },
      'Others on the network can read what you enter here. Use an https:// address or an SSH tunnel.'),
    notice && h(Notice, null, sentence(notice)),
    usesKey
      ? h(TextField, {
        label: 'Operator key', type: 'password', required: true, value: key, onChange: setKey,
        hint: ['Paste the content of ', h('code', null, 'operator.key'), ' from the data directory of this member.'],
      })
      : h(Fragment, null,
        h(TextField, { label: 'User', autocomplete: 'username', required: true, value: user, onChange: setUser }),
        h(TextField, {
          label: 'Password', type: 'password', autocomplete: 'current-password', required: true, value: password, onChange: setPassword,
          hint: 'Users with a certificate cannot sign in here. Ask an administrator for a user with a password.',
        })),
    methods.length > 1 && h('div', { class: 'sign-in-method' },
      h(Button, { onClick: () => setPrefersKey(!usesKey) }, usesKey ? 'Use a password' : 'Use the operator key')));
  return { fields, submit: () => signIn(usesKey ? { key } : { user: user.trim(), password }) };
}
