<!-- @component Shows YAML in colours. A very long text stays plain, because each colour is an element. -->
<script lang="ts">
  import { highlightYaml, type Token } from './highlight.ts';

  const MAX_LENGTH = 100_000;

  let { yaml }: { yaml: string } = $props();
  const tokens: Token[] = $derived(yaml.length > MAX_LENGTH ? [{ text: yaml }] : highlightYaml(yaml));
</script>

<span>
  {#each tokens as { text, kind }, i (i)}{#if kind}<span class={kind}>{text}</span>{:else}{text}{/if}{/each}
</span>

<style>
  .key {
    color: var(--accent);
  }
  .literal {
    color: var(--warn);
  }
  .string {
    color: light-dark(#0b6468, #7fd6d2);
  }
  .comment {
    color: var(--muted);
  }
</style>
