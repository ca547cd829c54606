import { SYSTEM, type Client } from '../../api/client.ts';
import type { EnvironmentRecipes } from '../../api/types.gen.ts';
import { Field } from '../../forms/field.svelte.ts';
import { entryOf, exactJson } from '../../forms/json.ts';
import { parametersSchema } from '../../forms/parameters.ts';
import { sameId } from '../catalog/ids.ts';
import { readParameters, type Recipe, type Source } from '../recipes/recipes.ts';
import { readCatalog } from './offers.ts';

/** The fields for the parameters of a recipe, with the defaults and the locks of one environment. */
export interface Parameters {
  root: Field;
  /** The few that most teams set, and the others. */
  common: Field[];
  others: Field[];
}

export async function readParameterFields(
  api: Client,
  recipe: Recipe,
  environment: Source,
  signal: AbortSignal,
): Promise<Parameters> {
  const [declared, registered, { example }] = await Promise.all([
    readParameters(api, recipe, environment, signal),
    readRegistered(api, recipe, environment, signal),
    readCatalog(api, signal, { type: recipe.type, environment: environment.id, recipe: recipe.name }),
  ]);
  const offered = new Map(example?.parameters?.map((parameter) => [parameter.name, parameter]));
  const schema = parametersSchema(declared);
  for (const [name, property] of Object.entries(schema.properties!)) {
    const value = entryOf(registered, name);
    // The server gives null for a secret.
    if (value !== undefined) property.default = value ?? undefined;
    // In a form, an empty field is no empty value: it gets the default.
    if (property.default) property.description = property.description?.replace('If empty,', 'With "" in the manifest,');
  }

  const root = new Field({ ...schema, required: [...offered.values()].filter((p) => p.required).map((p) => p.name) });
  for (const field of root.properties!) {
    const isRegistered = entryOf(registered, field.name) !== undefined;
    field.locked = example?.lockedParameters?.some((name) => sameId(name, field.name)) ?? false;
    const facts = [isRegistered && 'set', field.locked && 'locked'].filter(Boolean);
    if (facts.length) field.note = `${facts.join(' and ')} in the environment ${environment.name}`;
  }
  const { common = [], others = [] } = Object.groupBy(root.properties!, ({ name }) =>
    offered.get(name)?.common ? 'common' : 'others',
  );
  return { root, common, others };
}

/** Returns the values that an environment gives the parameters of a recipe, its own and those of a pack. */
async function readRegistered(api: Client, recipe: Recipe, { id }: Source, signal: AbortSignal) {
  const response = await api.send(`${SYSTEM}/effectiveRecipes`, { query: { environment: id }, signal });
  const { value } = await exactJson<{ value: EnvironmentRecipes[] }>(response);
  return value[0]?.recipes?.find((r) => sameId(r.resourceType, recipe.type) && r.name === recipe.name)?.parameters;
}
