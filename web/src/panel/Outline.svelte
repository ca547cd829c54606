<!-- @component What is known about a node that the user may see but not read. -->
<script lang="ts">
  import type { TopologyNode } from '../api/types.gen.ts';
  import { PLANE } from '../api/client.ts';
  import Backups from './Backups.svelte';
  import Clients from './Clients.svelte';
  import Facts from './Facts.svelte';
  import Uses from './Uses.svelte';

  let { node }: { node: TopologyNode } = $props();
</script>

<p class="muted">
  You may see its names, its team, its edges and its health. Ask {node.team ? `team ${node.team}` : 'its owner'} for the rest.
</p>
{#if node.backups}
  {const { problem, ...status } = $derived(node.backups)}
  <Backups {status} />
  {#if problem}<p class="warn">Its backups have the problem {problem.reason}. Its team can see why.</p>{/if}
{/if}
{#if node.layer !== 'environment' && node.id.startsWith(PLANE)}<Clients {node} />{/if}
<Uses {node} />
<Facts {node} />
