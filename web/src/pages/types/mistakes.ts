import { PLANE, SYSTEM, type Client } from '../../api/client.ts';
import type { Error as Mistake } from '../../api/types.gen.ts';
import type { Field } from '../../forms/field.svelte.ts';
import { resourceBody, type ResourceRequest } from '../../forms/resource.ts';
import { sameId } from '../catalog/ids.ts';
import type { Source } from '../recipes/recipes.ts';

/** The target of the mistakes in a recipe's parameters begins with this. */
export const PARAMETERS = 'recipe.parameters';

/** Asks for which mistakes an environment would refuse the Recipe for a request, as `radial validate` does. */
export async function readMistakes(api: Client, r: ResourceRequest, environment: Source, signal: AbortSignal) {
  // The Recipe's namespace is not known, so the environment's own takes its place, and names the application.
  const { compute, providers } = environment.properties;
  const namespace = compute?.namespace ?? providers?.kubernetes?.namespace ?? 'default';
  const group = `${PLANE}/resourceGroups/default/providers`;
  const application = r.application || `${group}/${environment.id.split('/').at(-3)}/applications/${namespace}`;
  const name = /^[^/%\s]+$/.test(r.name) ? r.name : 'example';

  const body = {
    ...resourceBody({ ...r, application }),
    id: `${group}/${r.type}/${name}`,
    owner: { kind: 'Recipe', namespace, name },
  };
  const options = { method: 'POST', query: { environment: environment.id }, body, signal };
  return (await api.json<{ value: Mistake[] }>(`${SYSTEM}/catalog/validate`, options)).value;
}

/** Returns the field that a mistake is about, among those of a type's properties and of a recipe's parameters. */
export function fieldOf({ target = '' }: Mistake, properties: Field, parameters?: Field): Field | undefined {
  const isParameter = target.startsWith(`${PARAMETERS}.`);
  const [name] = target.slice(isParameter ? PARAMETERS.length + 1 : 0).split(/[.[]/);
  return (isParameter ? parameters : properties)?.properties!.find((field) => sameId(field.name, name));
}

/** Lists what is wrong with some fields and with those below them, each with the name of its field. */
export function problemsOf(fields: Field[]): string[] {
  return fields.flatMap((field) => {
    const problem = field.all().find((f) => f.problem)?.problem ?? field.rejection;
    if (!problem) return [];
    return problem.startsWith(field.name) ? problem : `${field.name}: ${problem}`;
  });
}
