import { formatJson, type JsonObject } from './json.ts';
import { alternativesOf, containsSensitive, resolve, SENSITIVE, type Schema } from './schema.ts';
import { formatYaml } from './yaml.ts';

/** The form has pickers for these properties, or the server sets them. */
const NOT_FIELDS = ['environment', 'application', 'recipe', 'status', 'provisioningState'];

/** A Recipe can refer to these environments by name. */
const DEFAULT_ENVIRONMENTS = /^.*\/resourceGroups\/default\/providers\/Applications\.Core\/environments\//i;

/** Returns the schema of the form for a type. The properties of a top-level oneOf or anyOf become optional fields. */
export function formSchema(root: Schema): Schema {
  const resolved = resolve(root, root);
  const variants = new Map<string, Schema[]>();
  const branches = new Set(alternativesOf(resolved));
  for (const branch of branches) {
    const schema = resolve(branch, root);
    for (const nested of alternativesOf(schema)) branches.add(nested);
    for (const [name, property] of Object.entries(schema.properties ?? {})) {
      variants.set(name, [...(variants.get(name) ?? []), property]);
    }
  }
  const properties = new Map(Object.entries(resolved.properties ?? {}));
  for (const [name, anyOf] of variants) {
    const own = properties.get(name);
    if (own) properties.set(name, { allOf: [own], [SENSITIVE]: containsSensitive({ anyOf }, root) });
    else properties.set(name, anyOf.length > 1 ? { anyOf } : anyOf[0]!);
  }
  for (const name of NOT_FIELDS) properties.delete(name);
  const { required, additionalProperties = !resolved.properties && !branches.size } = resolved;
  const fields = Object.fromEntries(properties);
  return { type: 'object', properties: fields, required, additionalProperties, [SENSITIVE]: resolved[SENSITIVE] };
}

/** What the user has chosen in the form of a type. */
export interface ResourceRequest {
  name: string;
  type: string;
  environment: string;
  application: string;
  recipe: string;
  properties: JsonObject;
  recipeParameters: JsonObject;
}

/** Returns the body of the PUT that creates the resource. */
export function resourceBody(r: ResourceRequest) {
  const parameters = Object.keys(r.recipeParameters).length ? r.recipeParameters : undefined;
  const recipe = r.recipe || parameters ? { name: r.recipe || undefined, parameters } : undefined;
  const parents = { environment: r.environment || undefined, application: r.application || undefined };
  return { location: 'global', properties: { ...r.properties, ...parents, recipe } };
}

/** Returns the name of the Secret from which a Recipe takes its sensitive parameters. */
export function secretNameOf({ name }: ResourceRequest): string {
  return `${name}-parameters`;
}

/** Returns the manifest of the Recipe that requests the same resource. It takes the parameters in `secrets` from a Secret. */
export function recipeManifest(r: ResourceRequest, secrets: string[]): string {
  const keys = Object.fromEntries(secrets.map((name) => [name, name]));
  const parameters = { ...r.recipeParameters, ...r.properties };
  const spec = {
    type: r.type,
    environment: r.environment.replace(DEFAULT_ENVIRONMENTS, '') || undefined,
    application: r.application || undefined,
    recipe: r.recipe || undefined,
    parameters: Object.keys(parameters).length ? parameters : undefined,
    parametersFrom: secrets.length ? [{ secretName: secretNameOf(r), keys }] : undefined,
  };
  return formatYaml({ apiVersion: 'radapp.io/v1', kind: 'Recipe', metadata: { name: r.name }, spec }) + '\n';
}

/** Lists the ways in which a Recipe would differ from the request, for a type with the given schema. */
export function manifestProblems(r: ResourceRequest, root: Schema, runsRecipe: boolean): string[] {
  // The controller takes a parameter for a property only if the schema's own `properties` has its name.
  const isProperty = (name: string) => (root.properties ? Object.hasOwn(root.properties, name) : !runsRecipe);
  const misplaced = [
    ...Object.keys(r.properties).filter((name) => !isProperty(name)),
    ...Object.keys(r.recipeParameters).filter(isProperty),
  ];
  const withoutStrings = formatJson([r.properties, r.recipeParameters]).replace(/"[^"\\]*(?:\\.[^"\\]*)*"/g, '');
  const integers = withoutStrings.match(/(?<![\d.])-?\d{19,}(?![\d.eE])/g)?.map(BigInt) ?? [];
  return [
    !r.name && 'Enter a name.',
    r.name &&
      !/^[a-z\d]([-a-z\d.]*[a-z\d])?$/.test(r.name) &&
      'The name of a Recipe may have only lowercase letters, digits, dots and hyphens.',
    misplaced.length > 0 && `A Recipe cannot set ${misplaced.join(', ')} in the way that this form does.`,
    integers.some((n) => BigInt.asIntN(64, n) !== n) && 'Kubernetes rounds integers beyond 64 bits.',
  ].filter((warning): warning is string => Boolean(warning));
}
