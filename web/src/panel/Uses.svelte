<!-- @component Lists what a node uses, and then what it only may use because of settings that many workloads share. -->
<script lang="ts">
  import type { TopologyNode } from '../api/types.gen.ts';
  import { isOwn, isShared } from '../graph/path.ts';
  import Neighbours from './Neighbours.svelte';

  let { node }: { node: TopologyNode } = $props();

  const edges = $derived(node.edges?.filter(({ kind }) => node.outline || kind !== 'Output') ?? []);
  const own = $derived(edges.filter(isOwn));
  const possible = $derived(edges.filter(isShared));
  const note = $derived.by(() => {
    if (own.length || node.layer !== 'workload' || !node.owner) return undefined;
    return possible.length ? 'Nothing is known for certain.' : 'Nothing is known.';
  });
</script>

<Neighbours title="Uses" team={node.team} entries={own} {note} />
{#each Map.groupBy(possible, ({ shared }) => shared!.name ?? 'its settings') as [name, group] (name)}
  <Neighbours
    title="May use"
    team={node.team}
    entries={group.map(({ to }) => ({ to }))}
    note="These addresses are in {name}, and many workloads have the same."
  />
{/each}
{#if node.incomplete}<p class="notice">It may use more than is listed. {node.incomplete}</p>{/if}
