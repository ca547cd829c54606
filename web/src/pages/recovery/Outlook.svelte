<!-- @component Says what the deletion of a resource or a stack does to its data, and whether that can be undone. -->
<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import { query } from '../../api/query.svelte.ts';
  import type { DeletionOutlook } from '../../api/types.gen.ts';
  import { clip } from '../../forms/text.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { OUTLOOK, undoText } from './recovery.ts';

  const LIMIT = 10;
  /** A change of `revision` reads the outlook again. */
  let { id, revision }: { id: string; revision?: string } = $props();
  const outlook = query(
    (signal) => api.json<DeletionOutlook>(OUTLOOK, { query: { id }, signal }),
    () => revision,
  );
  const objects = $derived(outlook.value?.objects ?? []);
</script>

{#if outlook.error}<p class="notice">Radial cannot tell whether this can be undone.</p>{/if}
{#each objects.slice(0, LIMIT) as { id, undo }, i (i)}
  <p class={{ notice: undo && !undo.seconds }}>
    {#if undo}
      The deletion of {clip(nameOf(id))} {undoText(undo)}.
    {:else}
      {clip(nameOf(id))} is left in place with its data.
    {/if}
  </p>
{/each}
{#if objects.length > LIMIT}<p>{objects.length - LIMIT} more with data are not shown.</p>{/if}
{#if outlook.value}<p>{objects.length ? 'Nothing else can be brought back.' : 'It cannot be undone.'}</p>{/if}
