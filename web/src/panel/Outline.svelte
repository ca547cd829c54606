<!-- @component What is known about a node that the user may see but not read. -->
<script lang="ts">
  import type { TopologyNode } from '../api/types.gen.ts';
  import Clients from './Clients.svelte';
  import Facts from './Facts.svelte';
  import Neighbours from './Neighbours.svelte';

  let { node }: { node: TopologyNode } = $props();
</script>

<p class="muted">
  You may see its names, its team, its edges and its health. Ask {node.team ? `team ${node.team}` : 'its owner'} for the rest.
</p>
{#if node.layer !== 'environment'}<Clients {node} />{/if}
<Neighbours title="Uses" team={node.team} entries={node.edges ?? []} />
{#if node.incomplete}<p class="notice">It may use more than is listed. {node.incomplete}</p>{/if}
<Facts {node} />
