import js from '@eslint/js';
import stylistic from '@stylistic/eslint-plugin';
import globals from 'globals';

export default [
  { ignores: ['assets/vendor/'] },
  js.configs.recommended,
  {
    languageOptions: { globals: globals.browser },
    plugins: { '@stylistic': stylistic },
    rules: {
      '@stylistic/max-len': ['error', 140],
      '@stylistic/semi': 'error',
      'eqeqeq': ['error', 'smart'],
      'max-lines': ['error', 200],
      'max-lines-per-function': ['error', 60],
      'no-eval': 'error',
      'no-restricted-syntax': ['error', {
        selector: 'Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML)$/]',
        message: 'Text from the cluster must stay text. Create elements with h().',
      }],
      'no-var': 'error',
      'prefer-const': 'error',
    },
  },
];
