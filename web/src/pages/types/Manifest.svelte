<!-- @component Shows a Recipe manifest to copy. -->
<script lang="ts">
  import Command from '../../components/Command.svelte';

  let { text, warnings }: { text: string; warnings: string[] } = $props();
</script>

<section class="card" aria-label="Recipe manifest">
  <strong>Or request it from a cluster</strong>
  <p class="muted">Add this manifest to your chart or apply it with kubectl. Its namespace decides the group.</p>
  <Command {text} what="the Recipe" yaml />
  {#each warnings as warning (warning)}<p class="notice">{warning}</p>{/each}
</section>

<style>
  section {
    position: sticky;
    top: 12px;
  }
</style>
