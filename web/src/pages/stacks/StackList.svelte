<script lang="ts">
  import Loaded from '../../components/Loaded.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { groupOf } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { readStacks, STACK_ID } from './stacks.ts';
  import StackState from './StackState.svelte';

  const stacks = live((signal) => readStacks(api, signal), STACK_ID);
</script>

<Loaded query={stacks}>
  {#snippet children(rows)}
    <Table
      label="Stacks"
      columns={['Name', 'State', 'Group', 'Resources', 'Deny settings']}
      {rows}
      empty="There are no stacks that you may see. Create one with radial stack apply."
      command="radial stack apply"
      text={(s) => [s.name, groupOf(s.id), s.properties.provisioningState, s.properties.description]}
    >
      {#snippet children(stack)}
        {const { description, error, resources, denySettings } = $derived(stack.properties)}
        <td><a href={href({ page: 'stacks', id: stack.id })}>{stack.name}</a><small>{clip(description)}</small></td>
        <td><StackState {stack} /><small>{clip(error?.message)}</small></td>
        <td>{groupOf(stack.id)}</td>
        <td>{resources.length}</td>
        <td>{denySettings.mode}</td>
      {/snippet}
    </Table>
  {/snippet}
</Loaded>
