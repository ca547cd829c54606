import { ApiError, type Client } from '../api/client.ts';
import { href } from '../shell/address.svelte.ts';
import { groupOf } from './catalog/ids.ts';
import { readMembers } from './clusters/clusters.ts';
import { readRecipes } from './recipes/recipes.ts';
import { readServices } from './services/services.ts';
import { readStacks } from './stacks/stacks.ts';
import { readTypes } from './types/types.ts';

export interface CatalogEntry {
  title: string;
  kind: string;
  detail?: string;
  href: string;
}

/**
 * Lists the recipes, packs, types, stacks, projects, services and member clusters, for the search. It skips the sources
 * that are forbidden or disabled, and fails if another one cannot be read.
 */
export async function searchCatalog(api: Client, signal: AbortSignal): Promise<CatalogEntry[]> {
  const entry = (kind: string, page: string, id: string, title: string, detail?: string): CatalogEntry => {
    return { kind, title, detail, href: href({ page, id }) };
  };
  const skip = (error: unknown) => {
    if (!(error instanceof ApiError && [403, 404].includes(error.status))) throw error;
    return undefined;
  };
  const [recipes, types = [], stacks = [], services, members = []] = await Promise.all([
    readRecipes(api, signal).catch(skip),
    readTypes(api, signal).catch(skip),
    readStacks(api, signal).catch(skip),
    readServices(api, signal).catch(skip),
    readMembers(api, signal).catch(skip),
  ]);
  return [
    recipes?.recipes.map((r) => entry('Recipe', 'recipes', r.id, `${r.name} (${r.type})`, r.source.name)),
    recipes?.packs.map((p) => entry('Pack', 'packs', p.id, p.name, groupOf(p.id))),
    types.map((t) => entry('Type', 'types', t.name, t.name, t.description?.slice(0, 200))),
    stacks.map((s) => entry('Stack', 'stacks', s.id, s.name, groupOf(s.id))),
    services?.projects.map((p) => entry('Project', 'services', p.id, p.id, p.organization)),
    services?.services.map((s) => entry('Service', 'services', `${s.project}/${s.name}`, s.name, s.project)),
    members.map((c) => entry('Cluster', 'clusters', c.name, c.name, c.state)),
  ].flatMap((entries) => entries ?? []);
}
