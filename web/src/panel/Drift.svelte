<!-- @component Shows the drift of a resource or a stack, and links to that of its members. -->
<script lang="ts">
  import { keyOf, nameOf } from '../api/client.ts';
  import { driftOf } from '../api/marks.ts';
  import { clip } from '../forms/text.ts';
  import { sameId } from '../pages/catalog/ids.ts';
  import Report from '../pages/drift/Report.svelte';
  import { href } from '../shell/address.svelte.ts';
  import { topology } from '../shell/session.svelte.ts';

  /** `members` are the ids of a stack's resources. Those of an application or an environment name it themselves. */
  let { id, members = [] }: { id: string; members?: string[] } = $props();

  const keys = $derived(new Set([id, ...members].map(keyOf)));
  const reports = $derived(
    topology.marks.drift.filter((r) => keys.has(keyOf(r.id)) || sameId(r.application, id) || sameId(r.environment, id)),
  );
</script>

{#if reports.length}
  <section aria-label="Drift" tabindex="-1">
    <h3>Drift</h3>
    {#each reports.slice(0, 20) as report (report.id)}
      {#if sameId(report.id, id)}
        <Report {report} />
      {:else}
        <p><a href={href({ page: 'drift', id: report.id })}>{nameOf(report.id)}</a>: {clip(driftOf(report), 300)}</p>
      {/if}
    {/each}
    {#if reports.length > 20}<a href={href({ page: 'drift', id })}>Show all {reports.length}</a>{/if}
  </section>
{/if}
