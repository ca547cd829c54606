import { formatJson, isObject } from './json.ts';

/** YAML 1.1, which kubectl reads, takes these words for booleans and null. */
const KEYWORD = /^(y|n|yes|no|on|off|true|false|null)$/i;
const PLAIN = /^[A-Za-z/][\w./-]*$/;
/** JSON allows these characters in a string, but YAML rejects them or takes them for line breaks. */
const UNPRINTABLE = /[\x7f-\x9f\u2028\u2029\ufeff\ufffe\uffff]/g;
const MAX_SIMPLE_KEY = 1_000;

function scalar(value: unknown): string {
  if (typeof value === 'string' && PLAIN.test(value) && !KEYWORD.test(value)) return value;
  return formatJson(value).replace(UNPRINTABLE, (c) => '\\u' + c.charCodeAt(0).toString(16).padStart(4, '0'));
}

function isBlock(value: unknown): value is object {
  return (Array.isArray(value) || isObject(value)) && Object.keys(value).length > 0;
}

/** Formats a JSON value as YAML that means the same in versions 1.1 and 1.2. It omits undefined entries. */
export function formatYaml(value: unknown, margin = '\n'): string {
  if (!isBlock(value)) return scalar(value);
  const inner = margin + '  ';
  if (Array.isArray(value)) return value.map((item) => '- ' + formatYaml(item, inner)).join(margin);
  const entries = Object.entries(value).filter(([, item]) => item !== undefined);
  const lines = entries.map(([name, item]) => {
    const key = scalar(name);
    const prefix = key.length > MAX_SIMPLE_KEY ? `? ${key}${margin}:` : `${key}:`;
    return prefix + (isBlock(item) ? inner : ' ') + formatYaml(item, inner);
  });
  return lines.join(margin) || '{}';
}
