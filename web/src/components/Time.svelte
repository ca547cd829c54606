<!-- @component Shows a time in the user's time zone, with its date unless that is today. -->
<script lang="ts">
  let { value }: { value: string } = $props();
  const time = $derived(new Date(value));
  const today = $derived(time.toDateString() === new Date().toDateString());
</script>

<time class="muted" datetime={value} title={value}>
  {time.toLocaleString('en-GB', { dateStyle: today ? undefined : 'medium', timeStyle: 'medium' })}
</time>
