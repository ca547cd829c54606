import { expect, test } from 'vitest';
import { flatten, inEffect } from './properties.ts';

test('nested values get paths, and null, arrays and empty objects remain values', () => {
  expect(flatten({ a: { b: 1, secret: null }, list: [{ c: 2 }], empty: {} })).toEqual([
    ['a.b', 1],
    ['a.secret', null],
    ['list', [{ c: 2 }]],
    ['empty', {}],
  ]);
});

test('a wide or a deep object remains one value', () => {
  const wide = Object.fromEntries(Array.from({ length: 1000 }, (_, i) => [i, i]));
  expect(flatten({ wide, a: { b: { c: { d: { e: 1 } } } } })).toEqual([
    ['wide', wide],
    ['a.b.c.d', { e: 1 }],
  ]);
});

test("an existing database has its own name, and not the schema's default", () => {
  const status = { computedValues: { database: 'ledger', password: 'x', port: 1 } };
  expect(inEffect({ database: 'postgres_db', password: null, status })).toEqual({
    database: 'ledger',
    password: null,
    status,
  });
});
