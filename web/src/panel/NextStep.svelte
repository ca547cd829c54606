<!-- @component Shows the one thing to do about a problem, with its commands ready to copy. -->
<script lang="ts">
  import Command from '../components/Command.svelte';

  let { text, commands = [] }: { text: string; commands?: string[] } = $props();

  // The box of the only command completes a sentence that ends with it.
  const advice = $derived(
    commands.length === 1 && text.endsWith(commands[0]!) ? text.slice(0, -commands[0]!.length) : text,
  );
</script>

<div class="notice" role="note" aria-label="Next step">
  <strong>Next step</strong>
  <div class="sentence">{advice}</div>
  {#each commands as command, i (i)}<Command text={command} />{/each}
</div>

<style>
  .sentence {
    white-space: pre-line;
  }
  .sentence::first-letter {
    text-transform: uppercase;
  }
  .notice {
    white-space: normal;
    background: var(--background);
    border-left-color: var(--accent);
  }
</style>
