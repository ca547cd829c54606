<!-- @component The parameters of a recipe: those that most teams set, and the others on request. -->
<script lang="ts">
  import { untrack } from 'svelte';
  import FieldInput from '../../forms/FieldInput.svelte';
  import type { Parameters } from './parameters.ts';

  let { parameters, checked }: { parameters: Parameters; checked: boolean } = $props();

  const { common, others } = $derived(parameters);
  const locked = $derived(others.filter((field) => field.locked).map(({ name }) => name));
  // The list opens to show a value or a problem, and only the user closes it.
  let open = $state(false);
  $effect(() => {
    const needsAttention = others.some((f) => untrack(() => f.text) || f.rejection || (checked && f.problem));
    if (needsAttention) open = true;
  });
</script>

<fieldset>
  <legend>Parameters of the recipe</legend>
  <span class="help">A field that you leave blank gets its default, which it shows.</span>
  {#each common as field (field)}<FieldInput {field} label={field.name} {checked} />{/each}
  {#if others.length}
    <details bind:open>
      <summary>
        {others.length} more
        {#if locked.length}<span class="muted">(locked: {locked.join(', ')})</span>{/if}
      </summary>
      <div class="form">
        {#each others as field (field)}<FieldInput {field} label={field.name} {checked} />{/each}
      </div>
    </details>
  {/if}
</fieldset>

<style>
  details > div {
    margin-top: 8px;
  }
</style>
