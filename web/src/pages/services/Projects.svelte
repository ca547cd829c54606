<!-- @component Lists the services and the projects, or shows one project with its services. -->
<script lang="ts">
  import Loaded from '../../components/Loaded.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { live } from '../catalog/live.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import BucketFacts from './BucketFacts.svelte';
  import { instancesOf, readServices, SERVICE_RESOURCES, statusOf, type Service } from './services.ts';
  import Status from './Status.svelte';

  let { only }: { only?: string } = $props();

  const all = live(async (signal) => (await readServices(api, signal)) ?? null, SERVICE_RESOURCES);
</script>

{#snippet serviceTable(rows: Service[])}
  <Table
    label="Services"
    columns={['Service', 'Status', 'Project', 'Instances', 'Bucket']}
    {rows}
    empty="There are no services that you may see. Add one with radial services apply."
    command="radial services apply"
    text={(s) => [s.name, s.project, s.service.image, statusOf(s).value, s.status?.objectStorage?.bucket]}
  >
    {#snippet children(row)}
      {const generation = $derived(row.status?.storageCredential?.generation)}
      <td>
        <a href={href({ page: 'services', id: `${row.project}/${row.name}` })}>{row.name}</a>
        <small>{clip(row.service.image)}</small>
      </td>
      <td><Status {...statusOf(row)} /></td>
      <td><a href={href({ page: 'services', id: row.project })}>{row.project}</a></td>
      <td>{instancesOf(row)}</td>
      <td>
        {row.status?.objectStorage?.bucket}{#if generation}<small>credential generation {generation}</small>{/if}
      </td>
    {/snippet}
  </Table>
{/snippet}

<Loaded query={all}>
  {#snippet children(found)}
    {const project = $derived(found?.projects.find(({ id }) => id === only))}
    {#if !found}
      <div class="card">
        <strong>Services are disabled on this server.</strong>
        <p>
          They are optional, and applications do not need them. A service is a program that Radial itself runs for a
          project, with a bucket and an identity from the installation's cloud account.
        </p>
        <p class="muted">
          An administrator enables them with the values under <code>services</code> in Radial's Helm chart, as docs/services/enable.md
          describes.
        </p>
      </div>
    {:else if !only}
      {@render serviceTable(found.services)}
      <h2>Projects</h2>
      <Table
        label="Projects"
        columns={['Project', 'Status', 'Organization', 'Namespace']}
        rows={found.projects}
        empty="You see the projects of the organizations that you are a member of. There are none."
      >
        {#snippet children(row)}
          <td><a href={href({ page: 'services', id: row.id })}>{row.id}</a><small>{clip(row.displayName)}</small></td>
          <td><Status {...statusOf(row)} /></td>
          <td>{row.organization}</td>
          <td>{row.namespace}</td>
        {/snippet}
      </Table>
    {:else if project}
      {const backups = $derived(project.status?.backups)}
      <dl class="card">
        <dt>Status</dt>
        <dd><Status {...statusOf(project)} /></dd>
        <dt>Organization</dt>
        <dd>{project.organization}</dd>
        <dt>Namespace</dt>
        <dd>{project.namespace}</dd>
        <dt>Names of secrets</dt>
        <dd>{clip(project.secrets.map(({ name }) => name).join(', '), 2000) || 'None'}</dd>
      </dl>
      {#if backups}
        <h2>Backup bucket</h2>
        <dl class="card">
          <BucketFacts bucket={backups} />
          <dt>Credential generation</dt>
          <dd>{backups.credentialGeneration ?? 'None yet'}</dd>
        </dl>
      {/if}
      <h2>Services</h2>
      {@render serviceTable(found.services.filter((service) => service.project === only))}
    {:else}
      <p class="notice">This project does not exist, or you are not a member of its organization.</p>
    {/if}
  {/snippet}
</Loaded>
