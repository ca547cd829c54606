<!-- @component Switches pages by keyboard, and lists all shortcuts. -->
<script lang="ts">
  import { pages } from '../pages/pages.ts';
  import { address, href } from './address.svelte.ts';
  import { isShortcut } from './keyboard.ts';

  let dialog: HTMLDialogElement;
  let previous = '';

  function onkeydown(event: KeyboardEvent) {
    if (!isShortcut(event)) return;
    const page = previous === 'g' && pages.find(({ key }) => key === event.key);
    previous = page ? '' : event.key;
    if (page) address.go(href({ page: page.name }));
    else if (event.key === '?') dialog.showModal();
  }
</script>

<svelte:document {onkeydown} />

<button type="button" aria-label="Keyboard shortcuts" onclick={() => dialog.showModal()}>?</button>
<dialog bind:this={dialog} aria-labelledby="shortcuts-title">
  <h2 id="shortcuts-title">Keyboard shortcuts</h2>
  <dl>
    <dt><kbd>/</kbd> or <kbd>Ctrl</kbd> <kbd>K</kbd></dt>
    <dd>Search everything</dd>
    {#each pages as { key, title } (key)}
      <dt><kbd>g</kbd> <kbd>{key}</kbd></dt>
      <dd>{title}</dd>
    {/each}
    <dt><kbd>←</kbd> <kbd>↑</kbd> <kbd>→</kbd> <kbd>↓</kbd></dt>
    <dd>Move between the nodes of the graph</dd>
    <dt><kbd>Enter</kbd></dt>
    <dd>Show the details of a node</dd>
    <dt><kbd>Esc</kbd></dt>
    <dd>Close the details</dd>
  </dl>
  <div class="row end"><button type="button" onclick={() => dialog.close()}>Close</button></div>
</dialog>
