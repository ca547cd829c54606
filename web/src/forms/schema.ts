import { formatJson, isObject, type ExactNumber } from './json.ts';

type Limit = number | ExactNumber;

/** The keywords of an OpenAPI schema that forms use. See docs/reference/types.md. */
export interface Schema {
  $ref?: string;
  allOf?: Schema[];
  anyOf?: Schema[];
  oneOf?: Schema[];
  type?: string;
  title?: string;
  description?: string;
  enum?: unknown[];
  default?: unknown;
  nullable?: boolean;
  readOnly?: boolean;
  deprecated?: boolean;
  'x-radius-sensitive'?: boolean;
  format?: string;
  pattern?: string;
  minLength?: Limit;
  maxLength?: Limit;
  minimum?: Limit;
  maximum?: Limit;
  exclusiveMinimum?: Limit | boolean;
  exclusiveMaximum?: Limit | boolean;
  multipleOf?: Limit;
  items?: Schema;
  minItems?: Limit;
  maxItems?: Limit;
  uniqueItems?: boolean;
  properties?: Record<string, Schema>;
  required?: string[];
  additionalProperties?: Schema | boolean;
  minProperties?: Limit;
  maxProperties?: Limit;
  definitions?: Record<string, Schema>;
}

export const SENSITIVE = 'x-radius-sensitive';

/** Returns the schema that a reference such as #/$defs/node names. */
function target(reference: string, root: Schema): Schema | undefined {
  let found: unknown = root;
  for (const segment of reference.split('/').slice(1)) {
    const decoded = segment.replace(/(%[\da-f]{2})+/gi, (bytes) => new URLSearchParams('v=' + bytes).get('v')!);
    const key = decoded.replaceAll('~1', '/').replaceAll('~0', '~');
    found = found && Object.hasOwn(found, key) ? (found as Record<string, unknown>)[key] : undefined;
  }
  return isObject(found) ? found : undefined;
}

/** Compares two numbers, exactly if both are integers. */
export function compare(a: Limit, b: Limit): number {
  const areIntegers = [a, b].every((limit) => /^-?\d+$/.test(String(limit)));
  return areIntegers ? Number(BigInt(String(a)) - BigInt(String(b))) : Number(String(a)) - Number(String(b));
}

/** Returns the value of a keyword that two schemas of one value both have. */
function combine(keyword: string, a: unknown, b: unknown): unknown {
  if (keyword === 'required' || keyword === 'anyOf' || keyword === 'oneOf') return [a, b].flat();
  if (keyword === SENSITIVE || keyword === 'readOnly') return a || b;
  if (keyword === 'type') return b === 'integer' ? b : a;
  if (keyword === 'enum')
    return (a as unknown[]).filter((x) => (b as unknown[]).some((y) => formatJson(x) === formatJson(y)));
  if (keyword.startsWith('min')) return compare(a as Limit, b as Limit) > 0 ? a : b;
  if (keyword.startsWith('max')) return compare(a as Limit, b as Limit) < 0 ? a : b;
  if (keyword === 'additionalProperties' && !(a && b)) return false;
  if (keyword === 'items' || keyword === 'additionalProperties') return { allOf: [a, b].filter(isObject) };
  if (keyword !== 'properties') return a;
  const merged = new Map(Object.entries(a as object));
  for (const [name, schema] of Object.entries(b as object)) {
    merged.set(name, merged.has(name) ? { allOf: [merged.get(name), schema] } : schema);
  }
  return Object.fromEntries(merged);
}

/** Merges a schema with its $ref and allOf. Nested schemas remain as they are, so that a recursive one is finite. */
export function resolve(schema: Schema, root: Schema): Schema {
  const keywords = new Map<string, unknown>();
  // A set also yields the parts that are added during the loop, and each of them only once.
  const parts = new Set([schema]);
  for (const { $ref, allOf = [], ...own } of parts) {
    for (const [keyword, value] of Object.entries(own)) {
      keywords.set(keyword, keywords.has(keyword) ? combine(keyword, keywords.get(keyword), value) : value);
    }
    for (const part of [$ref && target($ref, root), ...allOf]) if (part) parts.add(part);
  }
  return Object.fromEntries(keywords);
}

export function alternativesOf(schema: Schema): Schema[] {
  return [...(schema.oneOf ?? []), ...(schema.anyOf ?? [])];
}

/** Reports whether a value of the schema can contain a secret at any depth. */
export function containsSensitive(schema: Schema, root: Schema): boolean {
  const parts = new Set([schema]);
  for (const s of parts) {
    if (s[SENSITIVE]) return true;
    const nested = [
      s.$ref && target(s.$ref, root),
      s.items,
      s.additionalProperties,
      ...Object.values(s.properties ?? {}),
    ];
    for (const part of [...nested, ...(s.allOf ?? []), ...alternativesOf(s)]) if (isObject(part)) parts.add(part);
  }
  return false;
}

/** Returns the type of a resolved schema, which may be implied by its keywords. */
export function typeOf(schema: Schema): string {
  return schema.type ?? (schema.properties || schema.additionalProperties ? 'object' : schema.items ? 'array' : 'any');
}

/** Describes the limits and the default of a resolved schema. It gives no values for a sensitive one. */
export function describeRules(s: Schema, sensitive: boolean): string {
  const bound = (words: string, limit: unknown, unit = '') =>
    limit !== undefined && typeof limit !== 'boolean' && `${words} ${limit}${unit}`;
  const rules = [
    bound(s.exclusiveMinimum === true ? 'more than' : 'at least', s.minimum),
    bound('more than', s.exclusiveMinimum),
    bound(s.exclusiveMaximum === true ? 'less than' : 'at most', s.maximum),
    bound('less than', s.exclusiveMaximum),
    bound('a multiple of', s.multipleOf),
    bound('at least', s.minLength, s.minLength === 1 ? ' character' : ' characters'),
    bound('at most', s.maxLength, ' characters'),
    bound('entries: at least', s.minItems ?? s.minProperties),
    bound('entries: at most', s.maxItems ?? s.maxProperties),
    s.uniqueItems && 'no duplicates',
    bound('format', s.format),
    bound('pattern', s.pattern),
    !sensitive && s.default !== undefined && s.default !== '' && `default ${formatJson(s.default)}`,
    s.deprecated && 'deprecated',
  ];
  return rules.filter(Boolean).join(' · ');
}
