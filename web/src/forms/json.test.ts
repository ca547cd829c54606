import { expect, test } from 'vitest';
import { formatJson, parseJson } from './json.ts';
import { Generator } from './testdata.ts';

test('formatted values are parsed without a change', () => {
  const random = new Generator(1);
  for (let i = 0; i < 500; i++) {
    const value = random.value();
    expect(parseJson(formatJson(value, i % 2 ? '  ' : ''))).toEqual(value);
  }
});

test('a byte order mark, comments, CRLF and multi-line strings are accepted', () => {
  const text = '\ufeff// one\r\n{ /* "two" */ "url": "a://b/*c*/",\r\n"lines": "x\ny", "n": 1.10 } // three';
  expect(formatJson(parseJson(text))).toBe('{"url":"a://b/*c*/","lines":"x\\ny","n":1.10}');
});

test.each([
  ['{"a": 1,\n "a": 2}', 'line 2, column 5: duplicate key'],
  ['{"a": secret}', 'line 1, column 7: expected a value'],
  ['["secret', 'line 1, column 2: the string is not closed'],
  ['["\\secret"]', 'line 1, column 2: the string has an invalid escape or a control character'],
  ['{} /* secret', 'line 1, column 4: the comment is not closed'],
  ['[01]', 'line 1, column 3: expected a comma or ]'],
])('the error for %j has the position and not the text', (text, message) => {
  expect(() => parseJson(text)).toThrow(new SyntaxError(`Invalid JSON at ${message}.`));
});

test('a long string is read, and deep nesting is refused', () => {
  expect(parseJson(JSON.stringify('"x'.repeat(500_000)))).toHaveLength(1_000_000);
  expect(() => parseJson('['.repeat(100_000))).toThrow('nested deeper');
});
