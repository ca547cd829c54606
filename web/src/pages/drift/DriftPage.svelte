<script lang="ts">
  import { keyOf, nameOf } from '../../api/client.ts';
  import { longPoll } from '../../api/longpoll.svelte.ts';
  import { driftOf } from '../../api/marks.ts';
  import type { DriftList, DriftReport } from '../../api/types.gen.ts';
  import Loaded from '../../components/Loaded.svelte';
  import Time from '../../components/Time.svelte';
  import { clip } from '../../forms/text.ts';
  import { nodePage } from '../../overview/links.ts';
  import { address, href } from '../../shell/address.svelte.ts';
  import { api, topology } from '../../shell/session.svelte.ts';
  import Frame from '../catalog/Frame.svelte';
  import { groupOf } from '../catalog/ids.ts';
  import Table from '../catalog/Table.svelte';
  import { STACK_ID } from '../stacks/stacks.ts';
  import { placeOf, readDrift } from './drift.ts';
  import Report from './Report.svelte';

  const id = $derived(address.get('id'));
  const drift = longPoll<DriftList>(
    (known, options) => readDrift(api, id, known, options),
    () => id,
  );

  function pageOf(id: string): string | undefined {
    const node = topology.nodes.get(keyOf(id));
    return STACK_ID.test(id) ? href({ page: 'stacks', id }) : node && nodePage(node);
  }
</script>

{#snippet resource({ id, application, environment }: DriftReport)}
  <td>
    <a href={href({ page: 'drift', id })}>{nameOf(id)}</a>
    <small>{[nameOf(application), nameOf(environment) || groupOf(id)].filter(Boolean).join(' · ')}</small>
  </td>
{/snippet}

{#key id}
  <Frame
    title="Drift"
    item={id ? nameOf(id) : undefined}
    about={id ? undefined : 'Objects that somebody has changed or deleted since Radial applied them.'}
  >
    <Loaded query={drift}>
      {#snippet children({ value: reports })}
        {#if id}
          {#each reports as report (report.id)}
            <h2>
              <a href={pageOf(report.id)}>{nameOf(report.id)}</a> <small class="muted">in {placeOf(report)}</small>
            </h2>
            <div class="card"><Report {report} /></div>
          {:else}
            <p class="notice" role="status">Radial has found no drift here.</p>
          {/each}
        {:else}
          <Table
            label="Drift"
            columns={['Resource', 'Drift', 'Since', 'Mode']}
            rows={reports.filter(driftOf)}
            empty="Radial has found no drift in what you may see."
            text={(r) => [r.id, nameOf(r.application), nameOf(r.environment), driftOf(r), r.mode]}
          >
            {#snippet children(report)}
              {@render resource(report)}
              <td>{clip(driftOf(report), 300)}</td>
              <td>
                {#if report.detected}<Time value={report.detected} />{/if}
              </td>
              <td>{report.mode}<small>{report.repair ? `Repair: ${report.repair.state}` : ''}</small></td>
            {/snippet}
          </Table>
          {const unchecked = $derived(reports.filter((report) => !driftOf(report)))}
          {#if unchecked.length}
            <details>
              <summary><h2>Not compared ({unchecked.length})</h2></summary>
              <Table label="Not compared" columns={['Resource', 'Reason']} rows={unchecked}>
                {#snippet children(report)}
                  {@render resource(report)}
                  <td>{clip(report.unchecked?.[0], 300)}</td>
                {/snippet}
              </Table>
            </details>
          {/if}
        {/if}
      {/snippet}
    </Loaded>
  </Frame>
{/key}

<style>
  summary h2 {
    display: inline-block;
  }
</style>
