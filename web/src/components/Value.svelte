<!-- @component Shows a JSON value as text. A long one is cut, and the user can ask for more. -->
<script lang="ts">
  let { value }: { value: unknown } = $props();
  const text = $derived(typeof value === 'string' ? value : (JSON.stringify(value, null, 2) ?? ''));
  let limit = $state(2_000);
</script>

<code class="value">{text.slice(0, limit)}</code>
{#if text.length > limit}
  <button type="button" onclick={() => (limit *= 8)}>
    Show more ({(text.length - limit).toLocaleString('en')} characters left)
  </button>
{/if}
