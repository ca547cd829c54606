import { formatJson, isObject, parseJson, type ExactNumber } from './json.ts';
import { alternativesOf, compare, containsSensitive, resolve, SENSITIVE, typeOf, type Schema } from './schema.ts';

type Kind = 'object' | 'array' | 'choice' | 'string' | 'integer' | 'number' | 'json';

/** Required objects below this depth wait for the user to add them, because a schema can require itself. */
const MAX_OPEN_DEPTH = 3;

function kindOf(schema: Schema, sensitive: boolean): Kind {
  const type = typeOf(schema);
  if (schema.enum || type === 'boolean') return !sensitive ? 'choice' : type === 'string' ? 'string' : 'json';
  if (type === 'string' || type === 'integer' || type === 'number') return type;
  if (alternativesOf(schema).length) return 'json';
  if (type === 'array') return schema.items ? 'array' : 'json';
  return type === 'object' && (schema.properties || schema.additionalProperties) ? 'object' : 'json';
}

/** The state of one field of a form, or of the whole form. */
export class Field {
  readonly schema: Schema;
  readonly kind: Kind;
  readonly sensitive: boolean;
  readonly required: boolean;
  /** The text of a simple field. For a choice, it is the JSON of the chosen value. */
  text = $state('');
  /** The key that the user gave to an entry of a map. */
  key = $state('');
  /** The declared properties of an object. They are undefined for an object or an array that is left out. */
  properties: Field[] | undefined = $state.raw();
  /** The items of an array, or the entries of a map. */
  entries: Field[] = $state.raw([]);
  /** The server's objections to the value. */
  rejection = $state('');
  /** Says where the default comes from, or who has locked the value. */
  note = '';
  /** Whether the server refuses any value. A text that was typed before remains editable, so that it can be removed. */
  locked = false;
  /** Whether an empty text is the empty string, and not a value that is left out. */
  private emptyIsValue = false;
  private readonly depth: number;

  constructor(
    declared: Schema,
    private readonly root = declared,
    readonly name = '',
    required = true,
    parent?: Field,
  ) {
    this.schema = resolve(declared, root);
    const marked = Boolean(parent?.sensitive || this.schema[SENSITIVE]);
    this.kind = kindOf(this.schema, marked);
    const isGroup = this.kind === 'object' || this.kind === 'array';
    this.sensitive = marked || (!isGroup && containsSensitive(declared, root));
    this.required = required && this.schema.default === undefined;
    this.depth = parent ? parent.depth + 1 : 0;
    if (isGroup && (!parent || (this.required && this.depth <= MAX_OPEN_DEPTH))) this.open();
  }

  get choices(): unknown[] {
    return this.schema.enum ?? [true, false];
  }

  /** Whether the user has entered anything here or below. */
  get edited(): boolean {
    return this.all().some(({ text, entries }) => text || entries.length);
  }

  get acceptsEntries(): boolean {
    return this.kind === 'array' || Boolean(this.schema.additionalProperties);
  }

  /** Includes an object or an array in the value. */
  open() {
    const { properties = {}, required = [] } = this.schema;
    this.properties ??= Object.entries(properties)
      .filter(([, schema]) => !resolve(schema, this.root).readOnly)
      .map(([name, schema]) => new Field(schema, this.root, name, required.includes(name), this))
      .sort((a, b) => Number(b.required) - Number(a.required));
  }

  close() {
    [this.properties, this.entries] = [undefined, []];
  }

  addEntry(): Field {
    const schema = this.kind === 'array' ? this.schema.items : this.schema.additionalProperties;
    // A default does not stand in for an entry that the user has added.
    const entry = new Field({ default: undefined, allOf: [schema].filter(isObject) }, this.root, '', true, this);
    entry.emptyIsValue = !entry.sensitive;
    this.open();
    this.entries = [...this.entries, entry];
    return entry;
  }

  removeEntry(entry: Field) {
    this.entries = this.entries.filter((other) => other !== entry);
  }

  /** Fills a simple field with a value. */
  set(value: unknown) {
    this.emptyIsValue = value === '';
    this.text = this.kind === 'string' ? String(value ?? '') : formatJson(value, this.kind === 'json' ? '  ' : '');
  }

  /** Returns this field and all fields below it. */
  all(): Field[] {
    return [this, ...[...(this.properties ?? []), ...this.entries].flatMap((field) => field.all())];
  }

  clearSecrets() {
    for (const field of this.all()) if (field.sensitive) field.text = '';
  }

  /**
   * Returns the value, or undefined if it is left out or unreadable. Defaults are left to the server. With
   * `secrets` false, sensitive values are left out too.
   */
  value(secrets = true): unknown {
    if (this.sensitive && !secrets) return undefined;
    if (this.kind !== 'object' && this.kind !== 'array') return this.read().value;
    if (!this.properties) return undefined;
    const entries = [...this.properties, ...this.entries]
      .map((field) => [field.name || field.key, field.value(secrets)] as const)
      .filter(([, value]) => value !== undefined);
    return this.kind === 'array' ? entries.map(([, value]) => value) : Object.fromEntries(entries);
  }

  /** Says what is wrong with this field itself, without quoting its value. The server checks the remaining rules. */
  get problem(): string {
    const s = this.schema;
    if (this.kind === 'object' || this.kind === 'array') {
      if (!this.properties) return this.required ? 'Add this value.' : '';
      if (this.kind === 'array') return outside(this.entries.length, s.minItems, s.maxItems, ' items');
      const keys = [...Object.keys(s.properties ?? {}), ...this.entries.map(({ key }) => key)];
      return keys.includes('')
        ? 'Enter a key for each entry.'
        : new Set(keys).size < keys.length
          ? 'Use each key once.'
          : '';
    }
    const { value, problem } = this.read();
    if (value === undefined) return problem ?? (this.required ? 'Enter a value.' : '');
    if (this.kind === 'string') return outside([...this.text].length, s.minLength, s.maxLength, ' characters');
    return this.kind === 'integer' || this.kind === 'number' ? outside(value as number, s.minimum, s.maximum) : '';
  }

  private read(): { value?: unknown; problem?: string } {
    if (this.kind === 'string') return { value: this.text || (this.emptyIsValue ? '' : undefined) };
    const text = this.text.trim();
    if (!text) return {};
    if (this.kind === 'integer' && !/^-?(0|[1-9]\d*)$/.test(text)) return { problem: 'Enter a whole number.' };
    if (this.kind === 'number' && !/^-?(0|[1-9]\d*)(\.\d+)?(e[-+]?\d+)?$/i.test(text))
      return { problem: 'Enter a number.' };
    try {
      return { value: parseJson(text) };
    } catch (error) {
      return { problem: (error as Error).message };
    }
  }
}

function outside(value: number, min?: number | ExactNumber, max?: number | ExactNumber, unit = ''): string {
  if (min !== undefined && compare(value, min) < 0) return `Enter at least ${min}${unit}.`;
  return max !== undefined && compare(value, max) > 0 ? `Enter at most ${max}${unit}.` : '';
}

/** Reports whether all fields are valid. If not, it moves the focus to the first problem. */
export function validate(form: HTMLFormElement, ...roots: (Field | undefined)[]): boolean {
  if (!form.reportValidity()) return false;
  const valid = roots.every((root) => !root?.all().some((field) => field.problem || field.rejection));
  if (!valid) focusProblem(form);
  return valid;
}

/** Moves the focus to the first problem, once it is rendered and a dialog has closed. */
export function focusProblem(form: HTMLFormElement) {
  setTimeout(() => form.querySelector<HTMLElement>('[aria-invalid=true], .invalid button')?.focus());
}
