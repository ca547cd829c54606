import type { Component } from 'svelte';
import { CORE_VERSION, PLANE, SYSTEM, type Client } from '../api/client.ts';
import { needsMark } from '../api/marks.ts';
import type { DeletedList, Permissions } from '../api/types.gen.ts';
import { address } from '../shell/address.svelte.ts';
import { Code } from '../shell/code.svelte.ts';
import { shownTopology } from '../shell/session.svelte.ts';
import { DRIFT } from './drift/drift.ts';
import { PLANS } from './plans/plans.ts';
import { DELETED } from './recovery/recovery.ts';
import { STACK_VERSION, STACKS } from './stacks/stacks.ts';
import { TEAMS } from './teams/teams.ts';

export interface Page {
  /** The value of the parameter `page` in the address. */
  name: string;
  title: string;
  /** The key that opens the page after `g`. */
  key: string;
  code: Code<Component>;
  /** The code for an address with an id, if that has little in common with the list. */
  itemCode?: Code<Component>;
  /** Reports whether the page has anything for this user. A page without it always has a tab. */
  hasContent?: Check;
}

type Check = (api: Client, signal: AbortSignal) => Promise<boolean>;

/** Returns a check for whether a list has an entry. */
function lists(path: string, apiVersion?: string): Check {
  return async (api, signal) => (await api.list(path, { apiVersion, signal }, 1)).length > 0;
}

const hasRecoveries: Check = async (api, signal) => {
  const { findings = [], unanswered = [] } = shownTopology().marks;
  if (findings.some(needsMark) || unanswered.length) return true;
  const { value, unreachable = [] } = await api.json<DeletedList>(DELETED, { signal });
  return value.length + unreachable.length > 0;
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
      {
        name: 'applications',
        title: 'Applications',
        key: 'a',
        code: new Code(() => import('./ApplicationsPage.svelte')),
        itemCode: new Code(() => import('./ApplicationPage.svelte')),
      },
      { name: 'types', title: 'Catalog', key: 't', code: new Code(() => import('./types/TypesPage.svelte')) },
      {
        name: 'teams',
        title: 'Teams',
        key: 'm',
        code: new Code(() => import('./teams/TeamsPage.svelte')),
        hasContent: lists(TEAMS),
      },
      { name: 'graph', title: 'Graph', key: 'g', code: new Code(() => import('./GraphPage.svelte')) },
      {
        name: 'stacks',
        title: 'Stacks',
        key: 's',
        code: new Code(() => import('./stacks/StacksPage.svelte')),
        hasContent: lists(STACKS, STACK_VERSION),
      },
      {
        name: 'services',
        title: 'Services',
        key: 'v',
        code: new Code(() => import('./services/ServicesPage.svelte')),
        hasContent: lists('/projects'),
      },
    ],
  },
  {
    title: 'Operations',
    pages: [
      {
        name: 'plans',
        title: 'Plans',
        key: 'l',
        code: new Code(() => import('./plans/PlansPage.svelte')),
        hasContent: lists(PLANS),
      },
      {
        name: 'drift',
        title: 'Drift',
        key: 'd',
        code: new Code(() => import('./drift/DriftPage.svelte')),
        hasContent: lists(DRIFT),
      },
      {
        name: 'recovery',
        title: 'Recovery',
        key: 'u',
        code: new Code(() => import('./recovery/RecoveryPage.svelte')),
        hasContent: hasRecoveries,
      },
    ],
  },
  {
    title: 'Platform',
    pages: [
      {
        name: 'environments',
        title: 'Environments',
        key: 'e',
        code: new Code(() => import('./EnvironmentsPage.svelte')),
        hasContent: hasEnvironments,
      },
      {
        name: 'recipes',
        title: 'Recipes',
        key: 'r',
        code: new Code(() => import('./recipes/RecipesPage.svelte')),
        hasContent: hasEnvironments,
      },
      {
        name: 'packs',
        title: 'Packs',
        key: 'p',
        code: new Code(() => import('./packs/PacksPage.svelte')),
        hasContent: hasPacks,
      },
      {
        name: 'clusters',
        title: 'Clusters',
        key: 'c',
        code: new Code(() => import('./clusters/ClustersPage.svelte')),
        hasContent: hasClusters,
      },
    ],
  },
];

export const pages = audiences.flatMap((audience) => audience.pages);

/** Returns the page of the current address. */
export function currentPage(): Page | undefined {
  return pages.find(({ name }) => name === address.get('page'));
}

/** Returns the code that shows the current address. */
export function currentCode(): Code<Component> | undefined {
  const page = currentPage();
  return (address.get('id') && page?.itemCode) || page?.code;
}
