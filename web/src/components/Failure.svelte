<!-- @component Shows an error. For a missing permission, the server's message names the role that is needed. -->
<script lang="ts">
  import { ApiError } from '../api/client.ts';

  let { error, retry }: { error: Error; retry?: () => void } = $props();
  const forbidden = $derived(error instanceof ApiError && error.status === 403);
  const details = $derived(error instanceof ApiError ? error.details : []);
</script>

<div class={['notice', { error: !forbidden }]} role="alert">
  {#if forbidden}<strong>You do not have permission.</strong>{/if}
  {error.message}
  {#if details.length}
    <ul>
      {#each details as detail, i (i)}
        <li>{detail.target ? `${detail.target}: ` : ''}{detail.message}</li>
      {/each}
    </ul>
  {/if}
  {#if retry && !forbidden}<button type="button" onclick={retry}>Try again</button>{/if}
</div>
