<!-- @component The heading and the layout of a list or, with `item`, of the details of one of its entries. -->
<script lang="ts">
  import type { Snippet } from 'svelte';
  import { clip } from '../../forms/text.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import { changes, reloadAll } from './live.svelte.ts';

  let { title, about, item, children }: { title: string; about?: string; item?: string; children: Snippet } = $props();
  let heading: HTMLElement;

  // The link that led here is gone, so the keyboard would have to start again at the top of the document.
  $effect(() => {
    if (document.activeElement === document.body && item !== undefined) heading.focus();
  });
</script>

<div class="page frame">
  {#if item !== undefined}<a class="back" href={href({ page: address.get('page') })}>← {title}</a>{/if}
  <h1 tabindex="-1" bind:this={heading}>{clip(item ?? title)}</h1>
  {#if about}<p class="muted about">{about}</p>{/if}
  {#if changes.refusal}
    <p class="notice">
      This page may not update automatically: {changes.refusal}
      <button type="button" onclick={reloadAll}>Reload</button>
    </p>
  {/if}
  {@render children()}
</div>

<style>
  .frame {
    overflow-wrap: anywhere;
  }
  h1 {
    outline: none;
  }
  .back {
    display: inline-block;
    font-size: 13px;
    line-height: 24px;
    text-decoration: none;
  }
  .about {
    margin: -8px 0 12px;
  }
  .frame :global(h2:not(dialog *)) {
    margin-top: 24px;
  }
  .frame :global(dl.card) {
    gap: 6px 20px;
  }
  .frame :global(summary) {
    cursor: pointer;
  }
  @media (width < 600px) {
    .frame {
      padding: 12px;
    }
    .frame :global(dl.card) {
      grid-template-columns: fit-content(35%) minmax(0, 1fr);
      column-gap: 12px;
    }
  }
</style>
