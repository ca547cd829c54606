import type { Component } from 'svelte';
import ApplicationsPage from './ApplicationsPage.svelte';
import ClustersPage from './clusters/ClustersPage.svelte';
import DriftPage from './drift/DriftPage.svelte';
import EnvironmentsPage from './EnvironmentsPage.svelte';
import GraphPage from './GraphPage.svelte';
import PacksPage from './packs/PacksPage.svelte';
import PlansPage from './plans/PlansPage.svelte';
import RecipesPage from './recipes/RecipesPage.svelte';
import RecoveryPage from './recovery/RecoveryPage.svelte';
import ServicesPage from './services/ServicesPage.svelte';
import StacksPage from './stacks/StacksPage.svelte';
import TypesPage from './types/TypesPage.svelte';

export interface Page {
  /** The value of the parameter `page` in the address. */
  name: string;
  title: string;
  /** The key that opens the page after `g`. */
  key: string;
  component: Component;
}

/** The pages, grouped by who needs them. */
export const audiences: { title: string; pages: Page[] }[] = [
  {
    title: 'Teams',
    pages: [
      { name: 'applications', title: 'Applications', key: 'a', component: ApplicationsPage },
      { name: 'graph', title: 'Graph', key: 'g', component: GraphPage },
      { name: 'stacks', title: 'Stacks', key: 's', component: StacksPage },
      { name: 'services', title: 'Services', key: 'v', component: ServicesPage },
    ],
  },
  {
    title: 'Operations',
    pages: [
      { name: 'plans', title: 'Plans', key: 'l', component: PlansPage },
      { name: 'drift', title: 'Drift', key: 'd', component: DriftPage },
      { name: 'recovery', title: 'Recovery', key: 'u', component: RecoveryPage },
    ],
  },
  {
    title: 'Platform',
    pages: [
      { name: 'environments', title: 'Environments', key: 'e', component: EnvironmentsPage },
      { name: 'recipes', title: 'Recipes', key: 'r', component: RecipesPage },
      { name: 'packs', title: 'Packs', key: 'p', component: PacksPage },
      { name: 'types', title: 'Types', key: 't', component: TypesPage },
      { name: 'clusters', title: 'Clusters', key: 'c', component: ClustersPage },
    ],
  },
];

export const pages = audiences.flatMap((audience) => audience.pages);
