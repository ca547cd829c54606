<!-- @component Shows a health or a provisioning state with a symbol and a word, so that it does not depend on colour. -->
<script lang="ts" module>
  const good = ['good', '✓'];
  const busy = ['busy', '◔'];
  const warn = ['warn', '!'];
  const bad = ['bad', '✕'];
  const looks: Record<string, string[]> = {
    ready: good,
    succeeded: good,
    connected: good,
    progressing: busy,
    accepted: busy,
    updating: busy,
    deleting: busy,
    deploying: busy,
    updateinprogress: busy,
    pending: busy,
    waiting: busy,
    degraded: warn,
    partiallyready: warn,
    failed: bad,
    canceled: bad,
    unavailable: bad,
    disconnected: bad,
    expired: bad,
  };
</script>

<script lang="ts">
  let { value, label = value }: { value: string; label?: string } = $props();
  const key = $derived(value.toLowerCase());
  const [tone, symbol] = $derived((Object.hasOwn(looks, key) && looks[key]) || ['muted', '?']);
</script>

<span class="health {tone}"><span aria-hidden="true">{symbol}</span> {label}</span>
