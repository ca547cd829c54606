import type { Component } from 'svelte';
import { PLANE, SYSTEM, type Client } from '../api/client.ts';
import type { DeletedList, Permissions } from '../api/types.gen.ts';
import ApplicationsPage from './ApplicationsPage.svelte';
import ClustersPage from './clusters/ClustersPage.svelte';
import { DRIFT } from './drift/drift.ts';
import DriftPage from './drift/DriftPage.svelte';
import EnvironmentsPage from './EnvironmentsPage.svelte';
import GraphPage from './GraphPage.svelte';
import PacksPage from './packs/PacksPage.svelte';
import { PLANS } from './plans/plans.ts';
import PlansPage from './plans/PlansPage.svelte';
import { CORE_VERSION } from './recipes/recipes.ts';
import RecipesPage from './recipes/RecipesPage.svelte';
import { ABANDONED } from './recovery/moves.svelte.ts';
import { DELETED } from './recovery/recovery.ts';
import RecoveryPage from './recovery/RecoveryPage.svelte';
import ServicesPage from './services/ServicesPage.svelte';
import { STACK_VERSION, STACKS } from './stacks/stacks.ts';
import StacksPage from './stacks/StacksPage.svelte';
import { TEAMS } from './teams/teams.ts';
import TeamsPage from './teams/TeamsPage.svelte';
import TypesPage from './types/TypesPage.svelte';

export interface Page {
  /** The value of the parameter `page` in the address. */
  name: string;
  title: string;
  /** The key that opens the page after `g`. */
  key: string;
  component: Component;
  /** Reports whether the page has anything for this user. A page without it always has a tab. */
  hasContent?: Check;
}

type Check = (api: Client, signal: AbortSignal) => Promise<boolean>;

/** Returns a check for whether a list has an entry. */
function lists(path: string, apiVersion?: string): Check {
  return async (api, signal) => (await api.list(path, { apiVersion, signal }, 1)).length > 0;
}

const hasRecoveries: Check = async (api, signal) => {
  const { value, unreachable = [] } = await api.json<DeletedList>(DELETED, { signal });
  return value.length + unreachable.length > 0 || lists(ABANDONED)(api, signal);
};
const hasPacks = lists(`${PLANE}/providers/Radius.Core/recipePacks`, CORE_VERSION);
/** This list has one entry for each environment of either type. */
const hasEnvironments = lists(`${SYSTEM}/effectiveRecipes`);
/** There always is a cluster. Asking for the list instead would fill the audit log with refusals. */
const hasClusters: Check = async (api, signal) =>
  !(await api.json<Permissions>(`${SYSTEM}/permissions`, { signal })).denied.govern;

/** The pages, grouped by who needs them. */
export const audiences: { title: string; pages: Page[] }[] = [
  {
    title: 'Development',
    pages: [
      { name: 'applications', title: 'Applications', key: 'a', component: ApplicationsPage },
      { name: 'types', title: 'Catalog', key: 't', component: TypesPage },
      { name: 'teams', title: 'Teams', key: 'm', component: TeamsPage, hasContent: lists(TEAMS) },
      { name: 'graph', title: 'Graph', key: 'g', component: GraphPage },
      { name: 'stacks', title: 'Stacks', key: 's', component: StacksPage, hasContent: lists(STACKS, STACK_VERSION) },
      { name: 'services', title: 'Services', key: 'v', component: ServicesPage, hasContent: lists('/projects') },
    ],
  },
  {
    title: 'Operations',
    pages: [
      { name: 'plans', title: 'Plans', key: 'l', component: PlansPage, hasContent: lists(PLANS) },
      { name: 'drift', title: 'Drift', key: 'd', component: DriftPage, hasContent: lists(DRIFT) },
      { name: 'recovery', title: 'Recovery', key: 'u', component: RecoveryPage, hasContent: hasRecoveries },
    ],
  },
  {
    title: 'Platform',
    pages: [
      {
        name: 'environments',
        title: 'Environments',
        key: 'e',
        component: EnvironmentsPage,
        hasContent: hasEnvironments,
      },
      { name: 'recipes', title: 'Recipes', key: 'r', component: RecipesPage, hasContent: hasEnvironments },
      { name: 'packs', title: 'Packs', key: 'p', component: PacksPage, hasContent: hasPacks },
      { name: 'clusters', title: 'Clusters', key: 'c', component: ClustersPage, hasContent: hasClusters },
    ],
  },
];

export const pages = audiences.flatMap((audience) => audience.pages);
