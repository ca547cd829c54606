<!-- @component Shows the status of a service, a project or one of their cloud resources, with its detail. -->
<script lang="ts">
  import Health from '../../components/Health.svelte';
  import { clip } from '../../forms/text.ts';

  let { value = 'Waiting', detail }: { value?: string; detail?: string } = $props();
</script>

<Health value={/^(Provisioned|Recovered|Supplied)$/.test(value) ? 'Ready' : value} label={value} />
{#if detail}<div class="muted">{clip(detail, 1000)}</div>{/if}
