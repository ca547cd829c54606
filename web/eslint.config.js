import js from '@eslint/js';
import svelte from 'eslint-plugin-svelte';
import ts from 'typescript-eslint';

export default [
  { ignores: ['test-results'] },
  js.configs.recommended,
  ...ts.configs.recommended,
  ...svelte.configs.recommended,
  { files: ['**/*.svelte', '**/*.svelte.ts'], languageOptions: { parserOptions: { parser: ts.parser } } },
  {
    rules: {
      // The type checker finds undefined names.
      'no-undef': 'off',
      // Collections are replaced as a whole, because reactive ones would track each of ten thousand nodes.
      'svelte/prefer-svelte-reactivity': 'off',
    },
  },
];
