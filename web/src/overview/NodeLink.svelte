<!-- @component Links to the details of a node in the current view. A node outside the topology is only named. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import { address } from '../shell/address.svelte.ts';
  import { graph } from './graph.svelte.ts';

  let { id, label }: { id: string; label?: string } = $props();
  const node = $derived(graph.nodes.get(keyOf(id)));
</script>

{#if node}
  <a href={address.with({ node: node.id, operation: undefined })}>{label ?? node.name}</a>
{:else}
  <span title={id}>{label ?? nameOf(id)}</span>
{/if}
