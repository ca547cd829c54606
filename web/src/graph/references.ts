// This file adds the cards of what nodes only refer to: the entry points of their traffic, and absent Recipes.
import { keyOf, nameOf } from '../api/client.ts';
import { keyOfLink, nodesIn, type Box, type Link, type Nodes } from './box.ts';

/** Matches the id of a Recipe that has no resource. Its node is absent if it is missing, or in another team's namespace. */
const RECIPE = /^\/planes\/kubernetes\/.*\/radapp\.io\/recipe\/[^/]+$/;

/** Returns the cards that the given cards refer to, and their links. Each is in the frame of the first that does. */
export function referencesOf(cards: Box[], nodes: Nodes): { boxes: Box[]; links: Link[] } {
  const boxes = new Map<string, Box>();
  const addressesOf = new Map<string, Set<string>>();
  const links = new Map<string, Link>();
  const link = (from: string, to: string) => links.set(keyOfLink({ from, to }), { from, to, label: '' });
  const add = (box: Box) => boxes.has(box.key) || boxes.set(box.key, box);

  for (const card of cards.filter(({ fold }) => !fold)) {
    const { frame, key: by } = card;
    for (const { cluster, entryPoints = [], edges = [] } of nodesIn(card).flatMap((key) => nodes.get(key) ?? [])) {
      for (const { kind, namespace, name, addresses = [] } of entryPoints) {
        const key = `entry ${[cluster, namespace, kind, name].join('/')}`;
        const reference = { kind: kind === 'Service' ? 'LoadBalancer' : kind, detail: '', by };
        add({ key, layer: 'entry', name, frame, reference });
        addressesOf.set(key, new Set([...(addressesOf.get(key) ?? []), ...addresses.map(withoutScheme)]));
        link(key, by);
      }
      for (const { to } of edges.filter(({ to }) => RECIPE.test(keyOf(to)) && !nodes.has(keyOf(to)))) {
        const key = `absent ${keyOf(to)}`;
        const reference = { kind: 'Recipe', detail: 'not available', by };
        add({ key, layer: 'resource', name: nameOf(to), frame, reference });
        link(by, key);
      }
    }
  }

  // People know an entry point by its address.
  for (const [key, [first, ...more]] of addressesOf) {
    const box = boxes.get(key)!;
    if (!first) continue;
    box.reference!.detail = more.length ? `and ${more.length} more` : box.name;
    box.name = first;
  }
  return { boxes: [...boxes.values()], links: [...links.values()] };
}

function withoutScheme(address: string): string {
  return address.replace(/^\w+:\/\//, '');
}
