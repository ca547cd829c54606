import { keyOf } from '../api/client.ts';
import type { Nodes } from './picture.ts';

/** Returns the keys of a node, of all nodes that it uses and of all that use it, directly or not, nearest first. */
export function pathOf(nodes: Nodes, key: string | undefined): Set<string> {
  if (!key || !nodes.has(key)) return new Set();
  const users = usersOf(nodes);
  const [down, up] = [new Set([key]), new Set([key])];
  for (const at of down) {
    for (const { to } of nodes.get(at)!.edges ?? []) if (nodes.has(keyOf(to))) down.add(keyOf(to));
  }
  for (const at of up) for (const user of users.get(at) ?? []) up.add(user);
  return new Set([...down, ...up]);
}

/** Maps each key to the keys of the nodes that have an edge to it. */
export function usersOf(nodes: Nodes): Map<string, string[]> {
  const users = new Map<string, string[]>();
  for (const [key, node] of nodes) {
    for (const edge of node.edges ?? []) {
      const to = keyOf(edge.to);
      if (!users.get(to)?.push(key)) users.set(to, [key]);
    }
  }
  return users;
}
