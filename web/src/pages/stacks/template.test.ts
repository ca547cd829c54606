import { expect, test } from 'vitest';
import { parametersForm, parseTemplate, readText } from './template.ts';

test('files in UTF-8 and UTF-16 are read, and other encodings are refused', async () => {
  const text = '\ufeff{"resources": ["é"]}';
  const utf16 = () => Buffer.from(text, 'utf16le');
  for (const bytes of [Buffer.from(text), utf16(), utf16().swap16()]) {
    expect(parseTemplate(await readText(new Blob([bytes])))).toEqual({ resources: ['é'] });
  }
  await expect(readText(new Blob([Buffer.from('"é"', 'latin1')]))).rejects.toThrow('Save it as UTF-8');
});

test.each([
  ['// A shop.\nparam name string', 'radial bicep build'],
  ['{"parameters": {}}', 'not an ARM template'],
  ['', 'expected a value'],
])('the error for %j names the cause', (text, message) => {
  expect(() => parseTemplate(text)).toThrow(message);
});

test('the values of the latest update are preserved, even an empty one that replaces a default', () => {
  const parameters = {
    Suffix: { Type: 'String', defaultValue: 'x' },
    size: { type: 'string', allowedValues: ['S', 'M'] },
    tags: { type: 'object' },
    added: { type: 'int', defaultValue: '[add(1, 2)]' },
  };
  const previous = {
    suffix: { type: 'string', value: '' },
    size: { type: 'string', value: 'M' },
    tags: { type: 'object', value: { a: [1] } },
    removed: { type: 'int', value: 1 },
  };
  expect(parametersForm({ parameters }, previous).value()).toEqual({ Suffix: '', size: 'M', tags: { a: [1] } });
});

test('a parameter whose type contains a secret is sensitive, and must be entered again', () => {
  const definitions = { Login: { type: 'object', properties: { password: { type: 'secureString' } } } };
  const parameters = { login: { $ref: '#/definitions/Login', defaultValue: { password: 'default' } } };
  const [login] = parametersForm({ parameters, definitions }, { login: { type: 'object' } }).properties!;
  expect([login!.sensitive, login!.problem]).toEqual([true, 'Enter a value.']);
});
