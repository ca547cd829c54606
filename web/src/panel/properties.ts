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

/** Returns properties as workloads get them: a value of the recipe or of an existing server replaces the schema's default. */
export function inEffect(properties: Record<string, unknown>): object {
  const { computedValues = {} } = (properties.status ?? {}) as { computedValues?: object };
  // A property that is null is hidden, and stays so.
  const replaced = Object.entries(computedValues).filter(
    ([name]) => Object.hasOwn(properties, name) && properties[name] !== null,
  );
  return { ...properties, ...Object.fromEntries(replaced) };
}
