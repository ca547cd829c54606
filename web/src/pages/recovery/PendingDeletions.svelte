<!-- @component Lists the resources whose Recipes have gone without an approval of their deletion. -->
<script lang="ts">
  import { nameOf, SYSTEM } from '../../api/client.ts';
  import type { PendingResourceDeletionList } from '../../api/types.gen.ts';
  import Time from '../../components/Time.svelte';
  import { api } from '../../shell/session.svelte.ts';
  import { groupOf } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';

  const pending = live(
    (signal) => api.json<PendingResourceDeletionList>(`${SYSTEM}/pendingDeletions`, { signal }),
    () => true,
  );
</script>

{#if pending.value?.value.length}
  <section aria-label="Pending deletions">
    <h2>Pending deletions</h2>
    {#each pending.value.value as { resourceId, message, nextStep, since } (resourceId)}
      <p class="notice"><strong>{nameOf(resourceId)}</strong>: {message}; {nextStep}.</p>
      <p class="muted">In group {groupOf(resourceId)}, <Time value={since} /></p>
    {/each}
  </section>
{/if}
