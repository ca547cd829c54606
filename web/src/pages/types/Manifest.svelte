<!-- @component Shows a Recipe manifest to copy. -->
<script lang="ts">
  import Value from '../../components/Value.svelte';

  let { text, warnings }: { text: string; warnings: string[] } = $props();
  let copy: { text: string; result: string } | undefined = $state();

  async function copyText() {
    try {
      await navigator.clipboard.writeText(text);
      copy = { text, result: 'Copied.' };
    } catch {
      copy = { text, result: 'The browser refused to copy. Select the text and copy it yourself.' };
    }
  }
</script>

<section class="card" aria-label="Recipe manifest">
  <div class="row">
    <strong>Or request it from a cluster</strong>
    <span class="muted" role="status">{copy?.text === text ? copy.result : ''}</span>
    <button type="button" onclick={copyText}>Copy</button>
  </div>
  <p class="muted">Add this manifest to your chart or apply it with kubectl. Its namespace decides the group.</p>
  <div class="text"><Value value={text} /></div>
  {#each warnings as warning (warning)}<p class="notice">{warning}</p>{/each}
</section>

<style>
  section {
    position: sticky;
    top: 12px;
  }
  strong {
    flex: 1;
  }
  .text {
    padding: 8px 12px;
    background: var(--background);
    border-radius: 6px;
  }
</style>
