import { CORE_VERSION, keyOf, nameOf, PLANE, SYSTEM_VERSION, type Client } from '../../api/client.ts';
import type { EffectiveRecipe, EnvironmentRecipes, TopologyNode } from '../../api/types.gen.ts';
import { exactJson, type JsonObject } from '../../forms/json.ts';
import { sameId, sortedBy } from '../catalog/ids.ts';

/** Matches the ids of the resources that register recipes. */
export const REGISTRATIONS = /\/(environments|recipePacks)\/[^/]+$/i;

/** An environment or a recipe pack. */
export interface Source {
  id: string;
  name: string;
  apiVersion: string;
  properties: {
    recipes?: Record<string, JsonObject>;
    defaultGroup?: string;
    compute?: { namespace?: string };
    providers?: { kubernetes?: { namespace?: string } };
  };
}

interface Registration {
  templateKind: string;
  templatePath: string;
  templateVersion?: string;
  deletionPolicy?: string;
  /** The server replaces secure values with null. */
  parameters?: JsonObject;
}

export interface Recipe extends Registration {
  /** Identifies the recipe in the page's address. It is not a resource id. */
  id: string;
  name: string;
  type: string;
  source: Source;
  inPack: boolean;
  /** The environments in which the recipe is in effect. */
  environments: Source[];
  /** The merged values of the parameters that environments set for the recipe of a pack. */
  overrides: { environment: string; parameters: JsonObject }[];
  /** Identifies the earlier version of the pack that an environment uses until a later one is approved. */
  heldVersion?: string;
}

export interface Pack extends Source {
  recipes: Recipe[];
  /** The recipes of earlier versions, once for each environment that holds one. */
  held: Recipe[];
  environments: Source[];
}

export interface Recipes {
  recipes: Recipe[];
  packs: Pack[];
  environments: Source[];
}

/** Reads the environments and the packs that the user may see, with their recipes. */
export async function readRecipes(api: Client, signal: AbortSignal): Promise<Recipes> {
  const list = async (type: string, apiVersion: string) => {
    const all = await api.list<Source>(`${PLANE}/providers/${type}`, { apiVersion, signal });
    return sortedBy(all, ({ name }) => name).map((source) => ({ ...source, apiVersion }));
  };
  const [withRecipes, withPacks, sources, reports] = await Promise.all([
    list('Applications.Core/environments', SYSTEM_VERSION),
    list('Radius.Core/environments', CORE_VERSION),
    list('Radius.Core/recipePacks', CORE_VERSION),
    api.list<EnvironmentRecipes>(`${PLANE}/providers/System.Resources/effectiveRecipes`, { signal }),
  ]);
  const environments = [...withRecipes, ...withPacks];
  const packs = new Map(sources.map((source) => [keyOf(source.id), packOf(source)]));
  const reportOf = new Map(reports.map((report) => [keyOf(report.environment), report]));

  const own: Recipe[] = [];
  for (const environment of environments) {
    const report = reportOf.get(keyOf(environment.id));
    for (const id of new Set(report?.packs?.map(({ id }) => keyOf(id)))) packs.get(id)?.environments.push(environment);

    for (const effective of report?.recipes ?? []) {
      const { pack, resourceType, name } = effective;
      if (pack) addUse(packs.get(keyOf(pack)), environment, effective);
      else own.push({ ...recipeOf(environment, resourceType, name, effective), environments: [environment] });
    }
  }

  const ofPacks = [...packs.values()].flatMap((pack) => [...pack.recipes, ...pack.held]);
  const recipes = sortedBy([...own, ...ofPacks], (r) => `${r.type} ${r.name}`);
  return { recipes, packs: [...packs.values()], environments };
}

/** Groups the recipes that several environments have registered with the same type, name and template. */
export function groupCopies(recipes: Recipe[]): Recipe[][] {
  const groups = new Map<string, Recipe[]>();
  for (const r of recipes) {
    const key = r.inPack
      ? r.id
      : JSON.stringify([keyOf(r.type), r.name, r.templateKind, r.templatePath, r.templateVersion]);
    groups.set(key, [...(groups.get(key) ?? []), r]);
  }
  return [...groups.values()];
}

/** Returns a pack with the recipes of its newest version, and without environments. */
function packOf(source: Source): Pack {
  const recipes = Object.entries(source.properties.recipes ?? {}).map(([type, entry]) => {
    const registration = { ...entry, templateKind: entry.kind, templatePath: entry.source };
    return { ...recipeOf(source, type, 'default', registration), inPack: true };
  });
  return { ...source, recipes, held: [], environments: [] };
}

/** Records that a recipe of a pack is in effect in an environment. A pack that has only just been created is missing. */
function addUse(pack: Pack | undefined, environment: Source, effective: EffectiveRecipe) {
  if (pack && effective.heldVersion) {
    const held = recipeOf(pack, effective.resourceType, effective.name, effective);
    pack.held.push({ ...held, id: `${held.id}/held${environment.id}`, inPack: true, environments: [environment] });
    return;
  }

  const recipe = pack?.recipes.find(({ type }) => sameId(type, effective.resourceType));
  const entries = (effective.environmentParameters ?? []).map((name) => [name, effective.parameters?.[name]]);
  recipe?.environments.push(environment);
  recipe?.overrides.push({ environment: environment.name, parameters: Object.fromEntries(entries) as JsonObject });
}

/** Removes the parts of a template's address that can hold a credential: its user and its query, except for `ref`. */
export function publicPath(path: string): string {
  const [location = '', query] = path.split('?', 2);
  const ref = /(?:^|&)(ref=[^&]*)/.exec(query ?? '')?.[1];
  return location.replace(/:\/\/.*@(?!sha256:)/, '://') + (ref ? `?${ref}` : '');
}

function recipeOf(source: Source, type: string, name: string, registration: unknown): Recipe {
  const id = `${source.id}/recipes/${type}/${name}`;
  const { templatePath, ...rest } = registration as Registration;
  return {
    ...rest,
    templatePath: publicPath(templatePath),
    id,
    name,
    type,
    source,
    inPack: false,
    environments: [],
    overrides: [],
  };
}

/** Returns the parameters that a recipe's template declares. The server omits the defaults of secure ones. */
export async function readParameters(api: Client, recipe: Recipe, environment: Source, signal: AbortSignal) {
  const body = { resourceType: recipe.type, name: recipe.name };
  const options = { method: 'POST', apiVersion: environment.apiVersion, body, signal };
  const response = await api.send(`${environment.id}/getMetadata`, options);
  return (await exactJson<{ parameters: JsonObject }>(response)).parameters;
}

/** Returns a function that lists the resources that a recipe has provisioned. */
export function usage(nodes: ReadonlyMap<string, TopologyNode>): (recipe: Recipe) => TopologyNode[] {
  const key = (environment = '', type: string, name: string) => keyOf(`${environment} ${nameOf(type)} ${name}`);
  const users = new Map<string, { node: TopologyNode; path?: string }[]>();
  for (const node of nodes.values()) {
    const recipe = nodes.get(keyOf(node.edges?.find(({ kind }) => kind === 'Recipe')?.to));
    if (!recipe) continue;
    const [at, user] = [key(node.environment, node.type, recipe.name), { node, path: recipe.detail }];
    if (!users.get(at)?.push(user)) users.set(at, [user]);
  }
  return ({ environments, type, name, templatePath }) =>
    environments
      .flatMap(({ id }) => users.get(key(id, type, name)) ?? [])
      // A recipe that is registered for an alias, in the namespace Applications.Link, serves the current type too.
      .filter(
        ({ node, path }) => sameId(node.type, type) || (/^Applications\.Link\//i.test(type) && path === templatePath),
      )
      .map(({ node }) => node);
}
