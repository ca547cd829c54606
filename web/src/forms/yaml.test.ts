import { parsers } from 'prettier/plugins/yaml';
import { expect, test } from 'vitest';
import { parseJson } from './json.ts';
import { Generator } from './testdata.ts';
import { formatYaml } from './yaml.ts';

interface Node {
  type: string;
  value: string;
  children: Node[];
}

/** Converts the syntax tree of Prettier's YAML parser to a value. A plain scalar must not be ambiguous. */
function valueOf(node: Node): unknown {
  const { type, value, children } = node;
  if (type === 'quoteDouble') return value;
  if (/^(mapping|flowMapping)$/.test(type))
    return Object.fromEntries(children.map((item) => item.children.map(valueOf)));
  if (/^(sequence|flowSequence)$/.test(type)) return children.map(valueOf);
  if (type !== 'plain') return valueOf(children.at(-1)!);
  if (/^(null|true|false|-?\d+(\.\d+)?)$/.test(value)) return parseJson(value);
  expect(value).not.toMatch(/^([-+.\d~=<].*|y|n|yes|no|on|off|true|false|null)$/i);
  return value;
}

async function parseYaml(text: string) {
  return valueOf(await parsers.yaml.parse(text, {} as never));
}

test('a YAML parser reads back every generated value', async () => {
  const random = new Generator(2);
  for (let i = 0; i < 200; i++) {
    const value = { spec: random.value() };
    const text = formatYaml(value);
    expect(text).not.toMatch(/[\t\r\x7f-\x9f\u2028\ufeff]/);
    expect(await parseYaml(text), text).toEqual(value);
  }
});

test('a key longer than YAML allows for a simple key is read back', async () => {
  const value = { ['k'.repeat(2000)]: { a: [1] } };
  expect(await parseYaml(formatYaml(value))).toEqual(value);
});

test('plain words are not quoted, and undefined entries are omitted', () => {
  const value = { type: 'A.B/c', recipe: undefined, list: [{ a: 'no', b: [] }] };
  expect(formatYaml(value)).toBe('type: A.B/c\nlist:\n  - a: "no"\n    b: []');
});
