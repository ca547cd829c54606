import { Field } from '../../forms/field.svelte.ts';
import { formatJson } from '../../forms/json.ts';
import { formSchema } from '../../forms/resource.ts';
import type { Schema } from '../../forms/schema.ts';

/** What the user has entered in the form of a type. It may hold secrets, so it exists only in memory. */
class Draft {
  name = $state('');
  chosen: { group?: string; environment?: string; application?: string; recipe?: string } = $state({});
  readonly fields: Field;
  /** The latest field of each parameter, of whichever recipe. */
  private readonly parameters = new Map<string, Field>();

  constructor(schema: Schema) {
    this.fields = new Field(formSchema(schema), schema);
  }

  /** Gives the fields of a recipe's parameters what was typed for another recipe or environment. */
  carryOver(fields: Field[]) {
    for (const field of fields) {
      const earlier = this.parameters.get(field.name);
      // A secret must not appear in a field that shows its text.
      if (earlier && (field.sensitive || !earlier.sensitive)) field.text = earlier.text;
      this.parameters.set(field.name, field);
    }
  }

  /** Names the parameters with a value that are not among some fields. */
  leftOutOf(fields: Field[]): string[] {
    return [...this.parameters.values()].filter((f) => f.text && !fields.includes(f)).map(({ name }) => name);
  }

  clearSecrets() {
    for (const field of [this.fields, ...this.parameters.values()]) field.clearSecrets();
  }
}

const drafts = new Map<string, Draft>();

/** Returns the draft for a version of a type, which outlasts a visit to another page. */
export function draftOf(type: string, version: string, schema: Schema): Draft {
  const key = formatJson([type, version, schema]);
  if (!drafts.has(key)) drafts.set(key, new Draft(schema));
  return drafts.get(key)!;
}
