<!-- @component Shows a service with its bucket, its credential and its history, but not the values of its variables. -->
<script lang="ts">
  import { ApiError, isTemporary, retryDelay } from '../../api/client.ts';
  import { query } from '../../api/query.svelte.ts';
  import type { ServiceOperation } from '../../api/types.gen.ts';
  import { whileVisible } from '../../api/visible.ts';
  import Failure from '../../components/Failure.svelte';
  import Loaded from '../../components/Loaded.svelte';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { href } from '../../shell/address.svelte.ts';
  import { api } from '../../shell/session.svelte.ts';
  import Table from '../catalog/Table.svelte';
  import BucketFacts from './BucketFacts.svelte';
  import { instancesOf, resourceIdOf, statusOf, type Service } from './services.ts';
  import Status from './Status.svelte';

  let { project, name }: { project: string; name: string } = $props();

  const path = $derived(`/services/${project}/${name}`);
  let service: Service | undefined = $state.raw();
  let error: Error | undefined = $state.raw();
  const history = query(
    (signal) => api.list<ServiceOperation>(`${path}/history`, { signal }),
    () => service && `${service.generation} ${service.state}`,
  );

  $effect(() => whileVisible(follow));

  /** Follows the service with long polls. */
  async function follow(signal: AbortSignal) {
    for (let headers = {}; !signal.aborted;) {
      try {
        const response = await api.send(path, { headers, signal });
        [service, error] = [await response.json(), undefined];
        headers = { 'If-None-Match': response.headers.get('ETag'), Prefer: 'wait=25' };
      } catch (failure) {
        if (signal.aborted || (failure instanceof ApiError && failure.status === 304)) continue;
        [error, headers] = [failure as Error, {}];
        if (!isTemporary(failure)) return void (service = undefined);
        await retryDelay();
      }
    }
  }
</script>

{#if error}<Failure {error} />{:else if !service}<p class="muted" role="status">Loading…</p>{/if}
{#if service}
  {const { objectStorage: bucket, storageCredential: credential } = $derived(service.status ?? {})}
  <dl class="card">
    <dt>Status</dt>
    <dd><Status {...statusOf(service)} /></dd>
    <dt>Project</dt>
    <dd><a href={href({ page: 'services', id: project })}>{project}</a></dd>
    <dt>Image</dt>
    <dd>{clip(service.service.image, 1000)}</dd>
    <dt>Instances</dt>
    <dd>{instancesOf(service)}</dd>
    <dt>Generation</dt>
    <dd>{service.generation}</dd>
    <dt>Names of variables</dt>
    <dd>{clip(service.service.env?.map((variable) => variable.name).join(', '), 2000) || 'None'}</dd>
  </dl>
  {#each service.warnings ?? [] as warning, i (i)}<p class="notice">{warning}.</p>{/each}
  <p><a href={href({ node: resourceIdOf(service) })}>Show it in the graph</a></p>

  {#if bucket}
    <section aria-label="Bucket">
      <h2>Bucket</h2>
      <dl class="card"><BucketFacts {bucket} /></dl>
    </section>
  {/if}
  {#if credential}
    <section aria-label="Credential">
      <h2>Credential</h2>
      <dl class="card">
        <dt>Status</dt>
        <dd><Status value={credential.phase} detail={credential.detail} /></dd>
        {#if credential.requestedGeneration}
          <dt>Requested</dt>
          <dd>Generation {credential.requestedGeneration}</dd>
        {/if}
        {#if credential.generation}
          <dt>In use</dt>
          <dd>Generation {credential.generation}, in the Secret {credential.secretName}</dd>
        {/if}
        {#if credential.reportedAt}
          <dt>Issued</dt>
          <dd><Time value={credential.reportedAt} /></dd>
        {/if}
      </dl>
      <p class="muted">
        To rotate it, increase <code>spec.storageCredentialGeneration</code> of the AnkkaService {name} in the namespace ankka-{project}.
      </p>
    </section>
  {/if}

  <h2>History</h2>
  <Loaded query={history}>
    {#snippet children(rows)}
      <Table label="History" columns={['Started', 'Operation', 'Result']} {rows}>
        {#snippet children(row)}
          <td><Time value={row.began} /></td>
          <td>{row.action}</td>
          <!-- An operation hands the change to the cluster, and does not wait for the instances. -->
          <td><Status value={row.state === 'Succeeded' ? 'Applied' : row.state} detail={row.error} /></td>
        {/snippet}
      </Table>
    {/snippet}
  </Loaded>
{/if}
