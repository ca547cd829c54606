<!-- @component Lists the names of the connection variables of each workload. The page never learns their values. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import type { ClusterObject, TopologyNode } from '../api/types.gen.ts';
  import Copy from '../components/Copy.svelte';
  import NodeLink from '../overview/NodeLink.svelte';
  import Table from '../pages/catalog/Table.svelte';

  let { members, objects }: { members: TopologyNode[]; objects: ClusterObject[] } = $props();

  const objectsOf = $derived(Map.groupBy(objects, ({ resource }) => keyOf(resource)));
  const workloads = $derived(members.filter(({ layer }) => layer === 'workload'));
</script>

<p class="muted">The variables that connections give each workload. Their values stay in the cluster.</p>
<Table
  label="Variables"
  columns={['Workload', 'Connections', 'Variables']}
  rows={workloads}
  empty="This application has no workloads."
>
  {#snippet children(node)}
    {const names = $derived([...new Set(objectsOf.get(keyOf(node.id))?.flatMap((o) => o.variables ?? []))])}
    <td><NodeLink id={node.id} /></td>
    <td>
      {#each node.edges?.filter(({ kind }) => kind === 'Connection') ?? [] as { to, name }, i (i)}
        <div class="connection">
          <NodeLink id={to} />{#if name && name !== nameOf(to)}&nbsp;<span class="muted">as {name}</span>{/if}
        </div>
      {:else}
        <span class="muted">None</span>
      {/each}
    </td>
    <td class="variables">
      {#if names.length}
        <div class="names">
          <ul>
            {#each names as name (name)}<li><code>{name}</code></li>{/each}
          </ul>
          <Copy text={names.join('\n')} what="the variables of {node.name}" />
        </div>
      {:else}
        <span class="muted">None from connections</span>
      {/if}
    </td>
  {/snippet}
</Table>

<style>
  p {
    margin-top: 0;
  }
  .connection {
    min-height: 24px;
  }
  .variables {
    width: 60%;
  }
  .names {
    display: flex;
    gap: 8px;
    align-items: start;
  }
  ul {
    flex: 1;
    margin: 0;
    padding: 0;
    columns: 270px;
    list-style: none;
  }
  @media (width < 700px) {
    .variables {
      width: auto;
    }
  }
</style>
