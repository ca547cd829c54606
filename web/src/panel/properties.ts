const MAX_DEPTH = 4;
const MAX_KEYS = 50;

/**
 * Lists the values in nested objects with their paths. An array, a deep object and one with many keys remain one value,
 * so that a large property does not become thousands of rows.
 */
export function flatten(object: object, prefix = '', depth = 1): [string, unknown][] {
  return Object.entries(object).flatMap(([name, value]): [string, unknown][] => {
    const keys = value && typeof value === 'object' && !Array.isArray(value) ? Object.keys(value).length : 0;
    const expand = keys > 0 && keys <= MAX_KEYS && depth < MAX_DEPTH;
    return expand ? flatten(value, `${prefix}${name}.`, depth + 1) : [[prefix + name, value]];
  });
}
