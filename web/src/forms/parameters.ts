import { entryOf, isObject } from './json.ts';
import { SENSITIVE, type Schema } from './schema.ts';

/** The types of ARM templates and the simple types of Terraform. Values of other types are entered as JSON. */
const TYPES = new Map([
  ['string', 'string'],
  ['securestring', 'string'],
  ['int', 'integer'],
  ['number', 'number'],
  ['bool', 'boolean'],
  ['object', 'object'],
  ['secureobject', 'object'],
  ['array', 'array'],
]);

function convertAll(declarations: unknown): Record<string, Schema> {
  return Object.fromEntries(
    Object.entries(isObject(declarations) ? declarations : {}).map(([n, d]) => [n, convert(d)]),
  );
}

/** Converts the declaration of a parameter or a type. A malformed field is left to the server to report. */
function convert(declaration: unknown): Schema {
  const get = (name: string) => entryOf(declaration, name);
  const text = (value: unknown) => (typeof value === 'string' ? value : undefined);
  const declaredType = text(get('type'))?.toLowerCase() ?? '';
  const type = TYPES.get(declaredType);
  const sensitive = declaredType.startsWith('secure') || get('secure') === true;
  const unit = type === 'array' ? 'Items' : 'Length';
  // Any nested declaration makes the value a JSON field, which is sensitive if one of them is.
  const nested = [
    ...Object.values(convertAll(get('properties'))),
    ...Object.values(convertAll(entryOf(get('discriminator'), 'mapping'))),
    ...[get('items'), get('additionalProperties'), get('prefixItems')].flat().filter(isObject).map(convert),
  ];
  const schema = {
    type,
    $ref: text(get('$ref'))?.toLowerCase().split('/').slice(0, 3).join('/'),
    anyOf: nested.length ? nested : undefined,
    description: text(entryOf(get('metadata'), 'description') ?? get('description')),
    default: sensitive && get('defaultValue') !== undefined ? null : get('defaultValue'),
    enum: !sensitive && type !== 'array' && Array.isArray(get('allowedValues')) ? get('allowedValues') : undefined,
    nullable: get('nullable'),
    minimum: get('minValue'),
    maximum: get('maxValue'),
    ['min' + unit]: get('minLength'),
    ['max' + unit]: get('maxLength'),
    [SENSITIVE]: sensitive,
  };
  return Object.fromEntries(Object.entries(schema).filter(([, value]) => value !== undefined));
}

/** Returns the schema of a form for the parameters and definitions of a template, or for a recipe's parameters. */
export function parametersSchema(parameters: unknown, definitions?: unknown): Schema {
  const properties = convertAll(parameters);
  const types = Object.entries(convertAll(definitions)).map(([name, schema]) => [name.toLowerCase(), schema]);
  const required = Object.keys(properties).filter((name) => !properties[name]!.nullable);
  return { type: 'object', properties, required, definitions: Object.fromEntries(types) };
}
