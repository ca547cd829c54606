<!-- @component Shows an error. For a missing permission, the server's message names the role that is needed. -->
<script lang="ts">
  import { ApiError } from '../api/client.ts';
  import { href } from '../shell/address.svelte.ts';

  let { error, retry }: { error: Error; retry?: () => void } = $props();
  const forbidden = $derived(error instanceof ApiError && error.status === 403);
  const details = $derived(error instanceof ApiError ? error.details : []);
</script>

<div class={['notice', { error: !forbidden }]} role="alert">
  {#if forbidden}<strong>You do not have permission.</strong>{/if}
  {#each error.message.split(/`([^`]+)`/) as part, i (i)}{#if i % 2}<code>{part}</code>{:else}{part}{/if}{/each}
  {#if error instanceof ApiError && error.plan}<a href={href({ page: 'plans', id: error.plan })}>Open the plan</a>{/if}
  {#if details.length}
    <ul>
      {#each details as detail, i (i)}
        <li>{detail.target ? `${detail.target}: ` : ''}{detail.message}</li>
      {/each}
    </ul>
  {/if}
  {#if retry && !forbidden}<button type="button" onclick={retry}>Try again</button>{/if}
</div>
