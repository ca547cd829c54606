<!-- @component Shows all that needs attention, and names the sources that have not answered. -->
<script lang="ts">
  import { topology } from '../shell/session.svelte.ts';
  import Findings from './Findings.svelte';

  const { findings = [], unanswered = [] } = $derived(topology.marks);
</script>

{#if !topology.marks.findings && !unanswered.length}
  <p class="muted">What needs attention is not known yet.</p>
{:else if findings.length || unanswered.length}
  <section aria-label="Needs attention">
    <h2>Needs attention</h2>
    {#each unanswered as { source, message }, i (i)}
      <p class="notice">The findings of {source} are missing: {message}.</p>
    {/each}
    <Findings {findings} />
  </section>
{/if}
