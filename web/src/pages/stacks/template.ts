import type { TypedValue } from '../../api/types.gen.ts';
import { Field } from '../../forms/field.svelte.ts';
import { entryOf, isObject, parseJson, type JsonObject } from '../../forms/json.ts';
import { parametersSchema } from '../../forms/parameters.ts';
import { containsSensitive, type Schema } from '../../forms/schema.ts';

/** The server accepts requests of up to 9 MiB. */
const MAX_BYTES = 9 << 20;
const TOO_LARGE = 'The template is larger than 9 MiB. Split it into linked templates.';
const BICEP = /^\s*(param|var|resource|module|output|extension|targetScope|metadata|using)\s/m;

/** Reads a file in UTF-8 or, if it has that byte order mark, in UTF-16. */
export async function readText(file: Blob): Promise<string> {
  if (file.size > MAX_BYTES) throw new Error(TOO_LARGE);
  const bytes = new Uint8Array(await file.arrayBuffer());
  const encoding = bytes[0] === 0xff ? 'utf-16le' : bytes[0] === 0xfe ? 'utf-16be' : 'utf-8';
  try {
    return new TextDecoder(encoding, { fatal: true }).decode(bytes);
  } catch {
    throw new Error('The file is not text in UTF-8 or UTF-16. Save it as UTF-8.');
  }
}

/** Parses an ARM JSON template. An error names the cause. */
export function parseTemplate(text: string): JsonObject {
  if (text.length > MAX_BYTES) throw new Error(TOO_LARGE);
  let template: unknown;
  try {
    template = parseJson(text);
  } catch (error) {
    if (/^\s*\{/.test(text) || !BICEP.test(text.slice(0, 10_000))) throw error;
    throw new Error('This is Bicep. Compile it with radial bicep build FILE, and use the JSON file that it writes.', {
      cause: error,
    });
  }
  if (!isObject(template) || entryOf(template, 'resources') === undefined) {
    throw new Error('This is not an ARM template: it has no "resources". A parameters file cannot be used here.');
  }
  return template;
}

/** Returns the form for a template's parameters, filled with the values of the stack's latest update. */
export function parametersForm(template: JsonObject, previous: Record<string, TypedValue> = {}): Field {
  const schema = parametersSchema(entryOf(template, 'parameters'), entryOf(template, 'definitions'));
  const previousOf = (name: string) => entryOf(previous, name) as TypedValue | undefined;
  // A secure value is not stored. Leaving its field empty must not replace it with the template's default.
  for (const [name, parameter] of Object.entries<Schema>(schema.properties!)) {
    const given = previousOf(name);
    if (!given || given.value !== undefined || !containsSensitive(parameter, schema)) continue;
    delete parameter.default;
    schema.required!.push(name);
  }
  const form = new Field(schema);
  for (const field of form.properties!) {
    const value = previousOf(field.name)?.value;
    if (value !== undefined && !field.sensitive) field.set(value);
  }
  return form;
}
