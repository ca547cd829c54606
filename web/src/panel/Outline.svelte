<!-- @component What is known about a node that the user may see but not read. -->
<script lang="ts">
  import type { TopologyNode } from '../api/types.gen.ts';
  import Clients from './Clients.svelte';
  import Facts from './Facts.svelte';
  import Uses from './Uses.svelte';

  let { node }: { node: TopologyNode } = $props();
</script>

<p class="muted">
  You may see its names, its team, its edges and its health. Ask {node.team ? `team ${node.team}` : 'its owner'} for the rest.
</p>
{#if node.layer !== 'environment'}<Clients {node} />{/if}
<Uses {node} />
<Facts {node} />
