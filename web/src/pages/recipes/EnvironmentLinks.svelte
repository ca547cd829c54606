<!-- @component Lists some environments, each as a link to an id on a page. -->
<script lang="ts">
  import { href } from '../../shell/address.svelte.ts';

  const LIMIT = 5;
  let { environments, page = 'environments' }: { environments: { id: string; name: string }[]; page?: string } =
    $props();
</script>

{#each environments.slice(0, LIMIT) as { id, name }, i (id)}
  {i ? ', ' : ''}<a href={href({ page, id })}>{name}</a>
{:else}
  <span class="muted">None</span>
{/each}
{#if environments.length > LIMIT}and {environments.length - LIMIT} more{/if}
