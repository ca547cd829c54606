<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import { address } from '../../shell/address.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import StackDetails from './StackDetails.svelte';
  import StackList from './StackList.svelte';

  const id = $derived(address.get('id'));
</script>

{#key id}
  {#if id}
    <Frame title="Stacks" item={nameOf(id)}><StackDetails {id} /></Frame>
  {:else}
    <Frame title="Stacks" about="Deployments that update and delete their resources as a unit."><StackList /></Frame>
  {/if}
{/key}
