<!-- @component Shows a command or a snippet of several lines, with a button that copies it. -->
<script lang="ts">
  import Copy from './Copy.svelte';
  import Highlighted from './Highlighted.svelte';

  /** `what` tells the buttons of a page apart for a screen reader, as in "Copy the Recipe". */
  let { text, what, yaml }: { text: string; what?: string; yaml?: boolean } = $props();
</script>

<div class="snippet">
  <code class="value">
    {#if yaml}<Highlighted yaml={text} />{:else}{text}{/if}
  </code>
  <Copy {text} {what} />
</div>

<style>
  .snippet {
    display: flex;
    gap: 12px;
    align-items: flex-start;
    margin: var(--snippet-margin, 8px 0);
    padding: 6px 6px 6px 12px;
    background: var(--raised);
    border-radius: 6px;
  }
  code {
    flex: 1;
    min-width: 0;
    padding-block: 3px;
  }
</style>
