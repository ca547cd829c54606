<!-- @component Shows the result of a what-if, with the unchanged resources folded. -->
<script lang="ts">
  import type { StackChange } from '../../api/types.gen.ts';
  import { clip } from '../../forms/text.ts';
  import Table from '../catalog/Table.svelte';
  import { kindOf, ordered, summarize } from './difference.ts';
  import ResourceChange from './ResourceChange.svelte';
  import { describeResource } from './stacks.ts';

  let { changes }: { changes: StackChange[] } = $props();

  const unchanged = $derived(changes.filter((change) => kindOf(change) === 'noChange'));
  const changed = $derived(ordered(changes).filter((change) => kindOf(change) !== 'noChange'));
  let limit = $state(50);
</script>

<section aria-label="Changes">
  <h3>{summarize(changes)}</h3>
  {#each changed.slice(0, limit) as change (change)}<ResourceChange {change} />{/each}
  {#if changed.length > limit}
    <p>
      <button type="button" onclick={() => (limit += 50)}>Show more changes ({changed.length - limit} left)</button>
    </p>
  {/if}
  {#if unchanged.length}
    <details>
      <summary>{unchanged.length} unchanged</summary>
      <Table label="Unchanged resources" columns={['Name', 'Type']} rows={unchanged.map(describeResource)}>
        {#snippet children({ name, type })}<td>{clip(name)}</td><td>{type}</td>{/snippet}
      </Table>
    </details>
  {/if}
</section>

<style>
  section {
    margin-bottom: 12px;
  }
</style>
