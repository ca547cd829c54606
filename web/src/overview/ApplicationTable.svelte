<!-- @component Lists the applications of one environment, each with its health, its versions and its problems. -->
<script lang="ts">
  import Health from '../components/Health.svelte';
  import Time from '../components/Time.svelte';
  import { clip } from '../forms/text.ts';
  import { backupsOf, marksOf, type Application } from './applications.ts';
  import { linkTo } from './links.ts';
  import Marks from './Marks.svelte';
  import Problems from './Problems.svelte';
  import Versions from './Versions.svelte';

  const MAX_RESOURCES = 3;

  let { label, applications }: { label: string; applications: Application[] } = $props();

  // Names are unique only within a resource group.
  const namesakes = $derived(Map.groupBy(applications, ({ name }) => name));

  function resourcesOf({ members }: Application): string {
    const names = members.flatMap(({ layer, name }) => (layer === 'resource' ? clip(name) : [])).sort();
    const more = names.length - MAX_RESOURCES;
    return names.slice(0, MAX_RESOURCES).join(', ') + (more > 0 ? ` and ${more} more` : '');
  }
</script>

<table aria-label={label}>
  <thead>
    <tr>
      <th scope="col" class="title">Application</th>
      <th scope="col" class="state">Health</th>
      <th scope="col">Versions and problems</th>
      <th scope="col" class="resources">Resources</th>
    </tr>
  </thead>
  <tbody>
    {#each applications as application (application.key)}
      {const { node, name, health, problems } = $derived(application)}
      {const backups = $derived(backupsOf(application))}
      <tr>
        <th scope="row">
          <a href={linkTo(application)} class={{ outside: !node }}>{clip(name)}</a>
          {#if namesakes.get(name)!.length > 1}<small class="muted">in group {node?.group}</small>{/if}
          {#if node?.team && node.team !== name}<small class="muted">team {node.team}</small>{/if}
        </th>
        <td><Health value={health} /></td>
        <td class="content">
          <div class="row">
            <Versions {application} />
            {#if backups?.oldest}<small class="muted">Last backup: <Time value={backups.oldest} /></small>{/if}
            {#if backups?.lacking.length}<small class="muted">
                No backup of {clip(backups.lacking.join(', '))}
              </small>{/if}
            {#if backups?.failing.length}
              <small class="warn">The backups of {clip(backups.failing.join(', '))} have a problem</small>
            {/if}
            <Marks node={marksOf(application)} />
          </div>
          <Problems {problems} link={(id) => linkTo(application, id)} />
        </td>
        <td class="resources muted">{resourcesOf(application)}</td>
      </tr>
    {/each}
  </tbody>
</table>

<style>
  table {
    table-layout: fixed;
  }
  tbody :is(th, td) {
    padding-block: 6px;
    line-height: 24px;
  }
  a {
    display: block;
    font-weight: 600;
    overflow-wrap: anywhere;
  }
  .outside,
  small {
    font-weight: 400;
  }
  .row {
    gap: 2px 16px;
  }
  td.resources {
    font-size: 13px;
    overflow-wrap: anywhere;
  }
  .title {
    width: 18%;
  }
  .state {
    width: 136px;
  }
  .resources {
    width: 15%;
  }
  @media (width < 800px) {
    table,
    tbody {
      display: block;
    }
    thead,
    .resources {
      display: none;
    }
    tbody tr {
      display: grid;
      grid-template-columns: minmax(0, 1fr) auto;
      padding-block: 6px;
    }
    tr + tr {
      border-top: 1px solid var(--border);
    }
    tbody :is(th, td) {
      padding-block: 0;
      border: 0;
    }
    .content {
      grid-column: 1 / -1;
    }
  }
</style>
