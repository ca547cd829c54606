import { keyOf } from '../api/client.ts';
import { isOwn, isShared, usersOf } from '../graph/path.ts';
import { topology } from '../shell/session.svelte.ts';
import { applicationsOf, type Application } from './applications.ts';

/** What follows from the topology. It is computed once per change, however many components read it. */
class DerivedTopology {
  readonly nodes = $derived(topology.nodes);
  readonly users = $derived(usersOf(topology.nodes, isOwn));
  /** The keys of the nodes that have a node's address only from shared settings. */
  readonly possibleUsers = $derived(usersOf(topology.nodes, isShared));
  readonly applications = $derived(applicationsOf(topology.nodes));
  private readonly byEnvironment = $derived(Map.groupBy(this.applications.values(), (a) => keyOf(a.environment)));

  applicationsIn(environment: string): Application[] {
    return this.byEnvironment.get(keyOf(environment)) ?? [];
  }

  /** Returns a text that changes whenever one of some nodes does, or a new snapshot arrives. */
  revisionOf(keys: Iterable<string>): string {
    const states = [...keys].map((key) => this.nodes.get(key)).map((n) => n && [n.revision, n.health, n.reason]);
    return `${topology.snapshots} ${states}`;
  }
}

export const graph = new DerivedTopology();
