<script lang="ts">
  import type { Stack } from '../../api/types.gen.ts';
  import Health from '../../components/Health.svelte';
  import { isBusy } from './stacks.ts';

  let { stack }: { stack: Stack } = $props();
  const label = $derived(stack.properties.provisioningState.replace(/^./, (first) => first.toUpperCase()));
</script>

<Health value={isBusy(stack) ? 'Progressing' : label} {label} />
