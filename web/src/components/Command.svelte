<!-- @component Shows a command or a snippet of several lines, with a button that copies it. -->
<script lang="ts">
  import Copy from './Copy.svelte';
  import Highlighted from './Highlighted.svelte';

  interface Props {
    text: string;
    /** Tells the buttons of a page apart for a screen reader, as in "Copy the Recipe". */
    what?: string;
    yaml?: boolean;
    /** Leaves out the button, for a text that would not work yet. */
    incomplete?: boolean;
  }
  let { text, what, yaml, incomplete }: Props = $props();
</script>

<div class="snippet">
  <code class="value">
    {#if yaml}<Highlighted yaml={text} />{:else}{text}{/if}
  </code>
  {#if !incomplete}<Copy {text} {what} />{/if}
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
