/** A number that a JavaScript number would change, such as an integer beyond 2^53. */
export class ExactNumber {
  constructor(readonly text: string) {}

  toString() {
    return this.text;
  }

  toJSON() {
    const { rawJSON } = JSON as { rawJSON?: (text: string) => unknown };
    if (rawJSON) return rawJSON(this.text);
    if (Math.abs(Number(this.text)) <= Number.MAX_SAFE_INTEGER) return Number(this.text);
    throw new Error('This browser cannot send a number this large without rounding it. Use a newer browser.');
  }
}

export type JsonObject = Record<string, unknown>;

export function isObject(value: unknown): value is JsonObject {
  return typeof value === 'object' && value !== null && !Array.isArray(value) && !(value instanceof ExactNumber);
}

const SPACE = /\s+|\/\/[^\r\n]*|\/\*[^]*?\*\//y;
const STRING = /"[^"\\]*(?:\\[^][^"\\]*)*"/y;
const LITERAL = /true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][-+]?\d+)?/y;
const MAX_DEPTH = 700;

/**
 * Parses JSON as the server reads templates: with a byte order mark, comments and multi-line strings, without duplicate
 * keys, and without rounding numbers. An error gives the position but never the text, which may be a secret.
 */
export function parseJson(text: string): unknown {
  let at = 0;
  const fail = (problem: string): never => {
    const lines = text.slice(0, at).split('\n');
    throw new SyntaxError(`Invalid JSON at line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${problem}.`);
  };
  const match = (pattern: RegExp) => {
    pattern.lastIndex = at;
    const token = pattern.exec(text)?.[0];
    at += token?.length ?? 0;
    return token;
  };
  const peek = () => {
    while (match(SPACE));
    return text.startsWith('/*', at) ? fail('the comment is not closed') : text[at];
  };
  const take = (character: string) => peek() === character && Boolean(++at);

  function string(): string {
    const token = match(STRING) ?? fail('the string is not closed');
    try {
      return JSON.parse(token.replace(/[\t\r\n]/g, (space) => JSON.stringify(space).slice(1, -1)));
    } catch {
      at -= token.length;
      return fail('the string has an invalid escape or a control character');
    }
  }

  function list(end: string, item: () => unknown) {
    if (take(end)) return;
    do item();
    while (take(','));
    if (!take(end)) fail(`expected a comma or ${end}`);
  }

  function value(depth: number): unknown {
    if (depth > MAX_DEPTH) fail(`values are nested deeper than ${MAX_DEPTH} levels`);
    if (take('[')) {
      const items: unknown[] = [];
      list(']', () => items.push(value(depth + 1)));
      return items;
    }
    if (take('{')) {
      const entries = new Map<string, unknown>();
      list('}', () => {
        const key = peek() === '"' ? string() : fail('expected a key in double quotes');
        if (entries.has(key)) fail('duplicate key');
        if (!take(':')) fail('expected a colon');
        entries.set(key, value(depth + 1));
      });
      return Object.fromEntries(entries);
    }
    if (peek() === '"') return string();
    const token = match(LITERAL) ?? fail('expected a value');
    const parsed: unknown = JSON.parse(token);
    return String(parsed) === token ? parsed : new ExactNumber(token);
  }

  const result = value(0);
  if (peek() !== undefined) fail('unexpected text after the value');
  return result;
}

/** Reads the body of a response without rounding its numbers. */
export async function exactJson<T>(response: Response): Promise<T> {
  return parseJson(await response.text()) as T;
}

/** Formats a value as JSON with exact numbers. With an `indent`, each entry gets a line of its own. */
export function formatJson(value: unknown, indent = '', margin = '\n'): string {
  if (value instanceof ExactNumber) return value.text;
  if (typeof value !== 'object' || value === null) return JSON.stringify(value ?? null);
  const [inner, outer] = indent ? [margin + indent, margin] : ['', ''];
  const isList = Array.isArray(value);
  const entries = Object.entries(value).map(
    ([key, item]) =>
      inner + (isList ? '' : JSON.stringify(key) + (indent ? ': ' : ':')) + formatJson(item, indent, inner),
  );
  const body = entries.length ? entries.join(',') + outer : '';
  return isList ? `[${body}]` : `{${body}}`;
}

/** Returns the text that shows a value: a string that is not empty as it is, and anything else as JSON. */
export function display(value: unknown): string {
  return typeof value === 'string' && value ? value : formatJson(value, '  ');
}

/** Returns an entry of an object, ignoring the case of its name, as templates do. */
export function entryOf(object: unknown, name: string): unknown {
  if (!isObject(object)) return undefined;
  return Object.entries(object).find(([key]) => key.toLowerCase() === name.toLowerCase())?.[1];
}
