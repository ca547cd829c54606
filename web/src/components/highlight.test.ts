import { expect, test } from 'vitest';
import { highlightYaml } from './highlight.ts';

const yaml = `# A comment.
metadata:
  "a: b": <b>text</b>
  url: http://example.com:80
  script: |
    key: no key

    - 1
ports:
- port: 80
  open: true
- plain
`;

test('the tokens are exactly the text', () => {
  for (const text of [yaml, '', 'a', 'a:\r\n\t- "unclosed\n\u2028']) {
    expect(highlightYaml(text).reduce((all, token) => all + token.text, '')).toBe(text);
  }
});

test.each([
  ['key', ['metadata', '"a: b"', 'url', 'script', 'ports', 'port', 'open']],
  ['literal', ['80', 'true']],
  ['comment', ['# A comment.']],
])('finds each %s, but none in a block of text', (kind, want) => {
  expect(highlightYaml(yaml).flatMap((token) => (token.kind === kind ? token.text : []))).toEqual(want);
});
