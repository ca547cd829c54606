import { keyOf } from '../api/client.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { isContainer } from './layers.ts';

/** The values of health, from best to worst. */
export const healths = ['Ready', 'Unknown', 'Progressing', 'Degraded', 'Failed'] as const;

/** Returns a number that is higher for worse health. An unfamiliar value counts as Unknown. */
export function severityOf(health: string): number {
  const severity = (healths as readonly string[]).indexOf(health);
  return severity < 0 ? 1 : severity;
}

/**
 * Adds the health that follows from other nodes, in linear time. A node that uses a Failed one, directly or not, is
 * Degraded, and its reason names the nearest failure. An application or an environment has the worst health of its
 * members. All other nodes are returned as they are.
 */
export function withDerivedHealth(nodes: ReadonlyMap<string, TopologyNode>): ReadonlyMap<string, TopologyNode> {
  const result = new Map(nodes);
  for (const [key, cause] of causes(nodes)) {
    const node = nodes.get(key)!;
    if (node === cause) continue;
    result.set(key, { ...node, health: 'Degraded', reason: `It uses ${cause.name}, which has failed.` });
  }
  for (const member of result.values()) {
    if (member.health === 'Ready') continue;
    for (const id of [member.application, member.environment]) {
      const container = result.get(keyOf(id));
      if (container && isContainer(container.layer) && severityOf(member.health) > severityOf(container.health)) {
        result.set(keyOf(id), { ...container, health: member.health, reason: describe(member) });
      }
    }
  }
  return result;
}

function describe(member: TopologyNode): string {
  if (isContainer(member.layer) && member.reason) return member.reason;
  return `${member.name} is ${member.health}${member.reason ? `: ${member.reason}` : '.'}`;
}

/** Maps the key of each node that has failed, or that uses one that has, to the nearest failed node. */
function causes(nodes: ReadonlyMap<string, TopologyNode>): Map<string, TopologyNode> {
  const found = new Map<string, TopologyNode>();
  for (const [key, node] of nodes) if (node.health === 'Failed') found.set(key, node);
  if (!found.size) return found;
  const users = usersOf(nodes);
  // The iteration also visits the entries that it adds, which makes it a breadth-first search.
  for (const [key, cause] of found) {
    for (const user of users.get(key) ?? []) if (!found.has(user)) found.set(user, cause);
  }
  return found;
}

/** Maps each key to the keys of the nodes that have an edge to it. */
export function usersOf(nodes: ReadonlyMap<string, TopologyNode>): Map<string, string[]> {
  const users = new Map<string, string[]>();
  for (const [key, node] of nodes) {
    for (const edge of node.edges ?? []) {
      const to = keyOf(edge.to);
      if (!users.get(to)?.push(key)) users.set(to, [key]);
    }
  }
  return users;
}
