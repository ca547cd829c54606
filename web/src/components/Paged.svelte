<!-- @component Shows one page of a long list. The page's number is the parameter `p` in the address. -->
<script lang="ts" generics="T">
  import type { Snippet } from 'svelte';
  import { address } from '../shell/address.svelte.ts';

  const SIZE = 100;

  let { items, children }: { items: T[]; children: Snippet<[T[]]> } = $props();
  const last = $derived(Math.max(1, Math.ceil(items.length / SIZE)));
  const current = $derived(Math.min(last, Math.max(1, parseInt(address.get('p')) || 1)));

  function turnTo(page: number) {
    if (page >= 1 && page <= last) address.update({ p: page > 1 ? String(page) : undefined });
  }
</script>

{#if last > 1}
  <!-- A disabled button would lose the focus on the first and the last page. -->
  <nav class="row" aria-label="Pagination">
    <button type="button" aria-disabled={current === 1} onclick={() => turnTo(current - 1)}>Previous</button>
    <span role="status">Page {current} of {last}</span>
    <button type="button" aria-disabled={current === last} onclick={() => turnTo(current + 1)}>Next</button>
  </nav>
{/if}
{@render children(items.slice((current - 1) * SIZE, current * SIZE))}

<style>
  nav {
    margin: 8px 0;
  }
  [aria-disabled='true'] {
    cursor: not-allowed;
    opacity: 0.55;
  }
</style>
