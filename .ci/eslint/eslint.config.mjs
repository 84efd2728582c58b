import js from '@eslint/js';
import globals from 'globals';

// The page and the examples run in a browser as modules, without a build step.
export default [
  js.configs.recommended,
  {
    languageOptions: { sourceType: 'module', globals: globals.browser },
    rules: { eqeqeq: ['error', 'smart'], 'no-var': 'error', 'prefer-const': 'error' },
  },
];
