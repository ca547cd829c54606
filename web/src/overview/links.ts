import type { TopologyNode } from '../api/types.gen.ts';
import { href, type Params } from '../shell/address.svelte.ts';
import type { Application } from './applications.ts';

export function applicationPage(id: string, params: Params = {}): string {
  return href({ page: 'applications', id, ...params });
}

/** Returns the address of an application, or of the members of an environment that belong to none, with a node selected. */
export function linkTo({ node, environment }: Application, selected?: string): string {
  if (node) return applicationPage(node.id, { node: selected });
  return href({ page: 'graph', environment, node: selected });
}

export function environmentPage(id: string): string {
  return href({ page: 'environments', id });
}

/** Returns the address that shows a node best: its own page, that of its application, or the graph. */
export function nodePage({ id, layer, application }: TopologyNode): string {
  if (layer === 'environment') return environmentPage(id);
  if (layer === 'application') return applicationPage(id);
  return application ? applicationPage(application, { node: id }) : href({ node: id });
}
