<script lang="ts">
  import { keyOf } from '../api/client.ts';
  import Environment from '../overview/Environment.svelte';
  import { graph } from '../overview/graph.svelte.ts';
  import Summaries from '../overview/Summaries.svelte';
  import { address, href } from '../shell/address.svelte.ts';
  import { topology } from '../shell/session.svelte.ts';

  const key = $derived(keyOf(address.get('id')));
  const node = $derived(graph.nodes.get(key));
</script>

<div class="page">
  {#if key}
    <p><a href={href({ page: 'environments' })}>All environments</a></p>
    {#if node?.layer === 'environment'}
      {#key key}<Environment {node} />{/key}
    {:else if topology.status === 'connecting'}
      <p class="muted" role="status">Loading…</p>
    {:else}
      <h1>Environment not found</h1>
      <p>It does not exist, or your roles do not allow you to read it.</p>
    {/if}
  {:else}
    <h1>Environments</h1>
    <Summaries layer="environment">
      {#snippet empty()}
        <p>There are no environments that you may read. <code>radial init</code> creates the default one.</p>
      {/snippet}
    </Summaries>
  {/if}
</div>

<style>
  p:first-child {
    margin: 0 0 8px;
  }
</style>
