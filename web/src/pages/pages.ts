import type { Component } from 'svelte';
import ApplicationsPage from './ApplicationsPage.svelte';
import EnvironmentsPage from './EnvironmentsPage.svelte';
import GraphPage from './GraphPage.svelte';

export interface Page {
  /** The value of the parameter `page` in the address. */
  name: string;
  title: string;
  /** The key that opens the page after `g`. */
  key: string;
  component: Component;
}

export const pages: Page[] = [
  { name: '', title: 'Graph', key: 'g', component: GraphPage },
  { name: 'applications', title: 'Applications', key: 'a', component: ApplicationsPage },
  { name: 'environments', title: 'Environments', key: 'e', component: EnvironmentsPage },
];
