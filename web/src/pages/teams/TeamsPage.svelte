<script lang="ts">
  import { keyOf, nameOf } from '../../api/client.ts';
  import Health from '../../components/Health.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import { applicationPage, environmentPage } from '../../overview/links.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { groupOf } from '../catalog/ids.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import { namespacesOf, readTeams, TEAM_ID } from './teams.ts';

  const MAX_MEMBERS = 10;

  const teams = live((signal) => readTeams(api, signal), TEAM_ID);
  const applications = $derived([...topology.nodes.values()].filter(({ layer }) => layer === 'application'));
  const byGroup = $derived(Map.groupBy(applications, ({ group }) => keyOf(group)));
</script>

<Frame title="Teams" about="Who works in which namespace, and which environment serves its charts.">
  <Loaded query={teams}>
    {#snippet children(rows)}
      <Table
        label="Teams"
        columns={['Team', 'Environment', 'Namespace', 'Applications', 'Members']}
        {rows}
        empty="There are no teams that you may see. An administrator can create one with radial team create."
        command="radial team create"
        text={(t) => [t.name, nameOf(t.properties.environmentId), namespacesOf(t), ...(t.properties.members ?? [])]}
      >
        {#snippet children(team)}
          {const { environmentId, namespacePrefix } = $derived(team.properties)}
          {const members = $derived(team.properties.members ?? [])}
          <td>{team.name}</td>
          <td>
            <a href={environmentPage(environmentId)}>{nameOf(environmentId)}</a>
            (<a href={href({ page: 'types', in: environmentId })}>catalog</a>)
          </td>
          <td><code>{namespacesOf(team)}</code></td>
          <td>
            {#if namespacePrefix}
              <a href={href({ page: 'applications', environment: environmentId })}>Pull requests</a>
            {:else}
              {#each byGroup.get(keyOf(groupOf(team.id))) ?? [] as { id, name, health } (id)}
                <div class="row"><a href={applicationPage(id)}>{name}</a> <Health value={health} /></div>
              {:else}
                <span class="muted">{topology.snapshots ? 'None yet' : 'Loading…'}</span>
              {/each}
            {/if}
          </td>
          <td>
            {members.slice(0, MAX_MEMBERS).join(', ') || 'None'}
            {#if members.length > MAX_MEMBERS}
              <details>
                <summary>{members.length - MAX_MEMBERS} more</summary>
                {members.slice(MAX_MEMBERS).join(', ')}
              </details>
            {/if}
          </td>
        {/snippet}
      </Table>
    {/snippet}
  </Loaded>
</Frame>
