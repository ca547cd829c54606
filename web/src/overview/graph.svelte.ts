import { usersOf } from '../graph/path.ts';
import { topology } from '../shell/session.svelte.ts';

/** What follows from the topology. It is computed once per change, however many components read it. */
class DerivedTopology {
  readonly nodes = $derived(topology.nodes);
  readonly users = $derived(usersOf(topology.nodes));
}

export const graph = new DerivedTopology();
