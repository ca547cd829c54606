<!-- @component The live table of all environments. -->
<script lang="ts">
  import Command from '../components/Command.svelte';
  import Health from '../components/Health.svelte';
  import Table from '../pages/catalog/Table.svelte';
  import { href } from '../shell/address.svelte.ts';
  import { topology } from '../shell/session.svelte.ts';
  import { NOT_READY } from './filter.ts';
  import { graph } from './graph.svelte.ts';
  import { environmentPage } from './links.ts';
  import Marks from './Marks.svelte';
  import { compare } from './rows.ts';
  import Tally from './Tally.svelte';

  const rows = $derived(
    [...graph.nodes.values()]
      .filter(({ layer }) => layer === 'environment')
      .sort((a, b) => compare(a.name, b.name) || compare(a.id, b.id)),
  );
</script>

{#if topology.status === 'refused'}
  <p class="muted">There is nothing that you may see.</p>
{:else if !topology.snapshots}
  <p class="muted" role="status">Loading…</p>
{:else if !rows.length}
  <p>There are no environments that you may read. To create the default one, run:</p>
  <Command text="radial init" />
{:else}
  <Table
    label="Environments"
    columns={['Name', 'Applications', 'Problems', 'Workloads', 'Resources', 'Clusters']}
    {rows}
    text={({ name, group }) => [name, group]}
  >
    {#snippet children(node)}
      {const applications = $derived(graph.applicationsIn(node.id))}
      {const problems = $derived(applications.flatMap((a) => a.problems).length)}
      {const clusters = $derived(new Set([node, ...applications.flatMap((a) => a.members)].map((n) => n.cluster)))}
      <td><a href={environmentPage(node.id)}>{node.name}</a><small>in group {node.group}</small></td>
      <td><Tally {applications} /></td>
      <td>
        {#if problems}
          <a href={href({ page: 'applications', environment: node.id, health: NOT_READY })}>
            {problems === 1 ? '1 problem' : `${problems} problems`}
          </a>
        {:else if node.health !== 'Ready'}
          <Health value={node.health} /><small>{node.reason}</small>
        {:else}
          <span class="muted">None</span>
        {/if}
        {#if node.plans || node.findings}<Marks node={{ ...node, drift: undefined }} />{/if}
      </td>
      <td>{applications.reduce((sum, a) => sum + a.workloads, 0)}</td>
      <td>{applications.reduce((sum, a) => sum + a.resources, 0)}</td>
      <td>{[...clusters].filter(Boolean).sort().join(', ')}</td>
    {/snippet}
  </Table>
{/if}
