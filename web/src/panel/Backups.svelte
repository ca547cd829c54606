<!-- @component Shows the last backup and the last proof of a database. Their problem is among its findings. -->
<script lang="ts">
  import type { BackupStatus } from '../api/types.gen.ts';
  import Time from '../components/Time.svelte';

  let { status }: { status: BackupStatus } = $props();
  const times = $derived({ 'Last good backup': status.lastBackup, 'Last verified': status.lastProof });
</script>

<section aria-label="Backups">
  <h3>Backups</h3>
  <dl>
    {#each Object.entries(times) as [title, time] (title)}
      <dt>{title}</dt>
      <dd>
        {#if time}<Time value={time} />{:else}None is known{/if}
      </dd>
    {/each}
  </dl>
  {#if status.hasEarlier}
    <p class="muted">It has earlier backups, but none is known to have its present data.</p>
  {:else if status.scheduled && !status.lastBackup}
    <p class="muted">Backups are scheduled, and none has succeeded yet.</p>
  {/if}
  {#if !status.scheduled}<p class="muted">Radial has no backup scheduled for it.</p>{/if}
</section>

<style>
  p::first-letter {
    text-transform: uppercase;
  }
</style>
