import { expect, test } from 'vitest';
import { Field } from './field.svelte.ts';
import { ExactNumber, formatJson } from './json.ts';
import { formSchema, manifestProblems } from './resource.ts';
import { SENSITIVE, type Schema } from './schema.ts';
import { Generator } from './testdata.ts';

const secret: Schema = { type: 'string', [SENSITIVE]: true };
const formOf = (root: Schema) => new Field(formSchema(root), root);
const child = (field: Field, name: string) => field.properties!.find((property) => property.name === name)!;

/** Returns a schema, and a function that fills its field as a user would and returns the value that this means. */
function generate(random: Generator, definitions: Schema[], depth: number): [Schema, (field: Field) => unknown] {
  const simple = (schema: Schema, value: unknown, text = formatJson(value)): ReturnType<typeof generate> => [
    schema,
    (field) => ((field.text = text), value),
  ];
  const text = 'x' + random.text();
  const kind = random.below(depth ? 11 : 6);
  if (kind === 0) return simple({ type: 'string' }, text, text);
  if (kind === 1) return simple({ type: 'integer' }, random.largeInteger());
  if (kind === 2) return simple({ type: 'boolean' }, false);
  if (kind === 3) return simple({ type: 'string', enum: ['', text] }, random.below(2) ? text : '');
  if (kind === 4) return simple({ oneOf: [{ type: 'string' }, { type: 'array' }] }, random.value());
  if (kind === 5) return simple(secret, 'SECRET', 'SECRET');
  const [inner, fill] = generate(random, definitions, depth - 1);
  if (kind === 6) return [{ $ref: `#/definitions/${definitions.push(inner) - 1}` }, fill];
  if (kind === 7) return [{ allOf: [{ description: text }, inner] }, fill];
  if (kind === 8) return [{ type: 'array', items: inner }, (field) => [fill(field.addEntry()), fill(field.addEntry())]];
  if (kind === 9) {
    return [
      { additionalProperties: inner },
      (field) => ({ [text]: fill(Object.assign(field.addEntry(), { key: text })) }),
    ];
  }
  const properties = {
    [text]: inner,
    unset: { type: 'integer', default: 1 },
    output: { type: 'string', readOnly: true },
  };
  return [
    { properties, required: Object.keys(properties) },
    (field) => (field.open(), { [text]: fill(child(field, text)) }),
  ];
}

test('a filled form of a generated schema has the entered value, and its preview has no secret', () => {
  const random = new Generator(3);
  let secrets = 0;
  for (let i = 0; i < 200; i++) {
    const definitions: Schema[] = [];
    const [schema, fill] = generate(random, definitions, 4);
    const form = formOf({ properties: { a: schema }, definitions: Object.fromEntries(definitions.entries()) });
    const expected = { a: fill(child(form, 'a')) };
    expect(form.value()).toEqual(expected);
    expect(form.all().flatMap((field) => field.problem || [])).toEqual([]);
    expect(formatJson(form.value(false))).not.toContain('SECRET');
    form.clearSecrets();
    expect(formatJson(form.value())).not.toContain('SECRET');
    if (formatJson(expected).includes('SECRET')) secrets++;
  }
  expect(secrets).toBeGreaterThan(10);
});

test('a schema that requires itself gives a finite form', () => {
  const form = formOf({ allOf: [{ $ref: '#' }], properties: { next: { $ref: '#' } }, required: ['next'] });
  expect(form.all().map((field) => field.problem)).toEqual(['', '', '', '', 'Add this value.']);
});

test.each<[string, Schema]>([
  ['an alternative', { properties: { a: { oneOf: [{ type: 'integer' }, { properties: { key: secret } }] } } }],
  ['a part of allOf', { allOf: [{ properties: { a: { type: 'string' } } }, { properties: { a: secret } }] }],
  ['a top-level alternative', { properties: { a: { type: 'string' } }, oneOf: [{ properties: { a: secret } }] }],
  ['an escaped reference', { properties: { a: { $ref: '#/definitions/b~1c%20d' } }, definitions: { 'b/c d': secret } }],
])('a field is sensitive if %s is', (_, schema) => {
  expect(child(formOf(schema), 'a').sensitive).toBe(true);
});

test.each<[Schema, string, string]>([
  [{ type: 'integer' }, '', 'Enter a value.'],
  [{ type: 'integer' }, '1.5', 'Enter a whole number.'],
  [{ type: 'number' }, '1,5', 'Enter a number.'],
  [
    { type: 'integer', maximum: new ExactNumber('9007199254740992') },
    '9007199254740993',
    'Enter at most 9007199254740992.',
  ],
  [{ allOf: [{ type: 'integer', minimum: 1 }, { minimum: 5 }] }, '4', 'Enter at least 5.'],
  [{ type: 'string', maxLength: 2 }, '😀😀', ''],
  [{ type: 'object' }, '{a}', 'Invalid JSON at line 1, column 2: expected a key in double quotes.'],
])('case %#: the problem of a required field is reported', (schema, text, problem) => {
  const field = child(formOf({ properties: { a: schema }, required: ['a'] }), 'a');
  field.text = text;
  expect(field.problem).toBe(problem);
});

test('a map needs distinct keys, and a type without a schema accepts any property', () => {
  const form = formOf({});
  for (const text of ['1', '2']) Object.assign(form.addEntry(), { key: 'k', text });
  expect(form.problem).toBe('Use each key once.');
  form.removeEntry(form.entries[0]!);
  expect([form.problem, form.value()]).toEqual(['', { k: 2 }]);
});

test('the differences between a Recipe and the form are named', () => {
  const properties = { own: new ExactNumber('9223372036854775808'), inherited: 1 };
  const request = {
    name: 'Upper',
    type: 'A.B/c',
    environment: '',
    application: '',
    recipe: '',
    properties,
    recipeParameters: {},
  };
  expect(manifestProblems(request, { properties: { own: {} } }, true).join()).toMatch(
    /lowercase.*cannot set inherited in.*64 bits/,
  );
  const plain = { ...request, name: 'lower', properties: { own: '9223372036854775808' } };
  expect(manifestProblems(plain, { properties: { own: {} } }, true)).toEqual([]);
});
