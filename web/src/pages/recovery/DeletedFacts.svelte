<!-- @component Says which deleted data a question is about, because namesakes may have been deleted in several environments. -->
<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import type { DeletedResource } from '../../api/types.gen.ts';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { formatBytes } from './recovery.ts';

  let { entry }: { entry: DeletedResource } = $props();
  const claims = $derived(entry.volumes.map(({ namespace, claim }) => `${namespace}/${claim}`));
</script>

<dl>
  <dt>Environment</dt>
  <dd><strong>{nameOf(entry.environment) || 'Unknown'}</strong></dd>
  <dt>Data</dt>
  <dd>
    {#if entry.outside}
      {clip(entry.outside.objects.join(', '), 300)}
    {:else}
      {formatBytes(entry.bytes)} <small class="muted">in {clip(claims.join(', '), 300)}</small>
    {/if}
  </dd>
  <dt>Deleted</dt>
  <dd><Time value={entry.deleteTime} /></dd>
  {#if entry.purgeTime}
    <dt>Kept until</dt>
    <dd><Time value={entry.purgeTime} /></dd>
  {/if}
</dl>
