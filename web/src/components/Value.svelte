<!-- @component Shows a JSON value as text. A long one is cut, and the user can ask for more. -->
<script lang="ts">
  let { value }: { value: unknown } = $props();
  const text = $derived.by(() => {
    if (typeof value === 'string') return value;
    const compact = JSON.stringify(value) ?? '';
    // Indentation can make a large, deeply nested value a thousand times as long.
    return compact && compact.length < 20_000 ? JSON.stringify(value, null, 2) : compact;
  });
  let limit = $state(2_000);
</script>

<code class="value">{text.slice(0, limit)}</code>
{#if text.length > limit}
  <button type="button" onclick={() => (limit *= 8)}>
    Show more ({(text.length - limit).toLocaleString('en')} characters left)
  </button>
{/if}
