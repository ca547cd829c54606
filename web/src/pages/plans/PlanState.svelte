<script lang="ts">
  import Health from '../../components/Health.svelte';
  import { WAITING } from './plans.ts';

  let { state }: { state: string } = $props();

  const healths = new Map([
    [WAITING, WAITING],
    ['Ready', 'Pending'],
    ['Approved', 'Pending'],
    ['Applied', 'Succeeded'],
    ['Rejected', 'Failed'],
  ]);
</script>

<!-- An applied plan was only accepted, and its operation may have failed. -->
<Health plain value={healths.get(state) ?? 'Unknown'} label={state === WAITING ? 'Waiting for approval' : state} />
