<!-- @component Shows which fields of a resource's objects have changed, by whom and when, and repairs them. -->
<script lang="ts">
  import { nameOf } from '../../api/client.ts';
  import type { DriftedObject, DriftReport } from '../../api/types.gen.ts';
  import Action from '../../components/Action.svelte';
  import Time from '../../components/Time.svelte';
  import Value from '../../components/Value.svelte';
  import { clip } from '../../forms/text.ts';
  import { api } from '../../shell/session.svelte.ts';
  import { DRIFT, placeOf } from './drift.ts';

  let { report }: { report: DriftReport } = $props();

  const objects = $derived(report.objects ?? []);
  const emptied = $derived(objects.filter(({ holdsData }) => holdsData));
  const titleOf = ({ kind, namespace, name }: DriftedObject) => `${kind} ${namespace ? `${namespace}/` : ''}${name}`;
  let recreate = $state(false);

  async function repair() {
    const query = { id: report.id, recreate: recreate ? 'true' : undefined };
    const { repair, summary } = await api.json<DriftReport>(`${DRIFT}/repair`, { method: 'POST', query });
    if (summary && repair?.state !== 'Running') throw new Error(`Drift remains: ${repair?.reason || summary}`);
  }
</script>

<ul class="entries">
  {#each objects as object (object.id)}
    <li>
      <strong>{clip(titleOf(object))}</strong>
      {#if object.change === 'Deleted'}
        <span class="bad">was deleted.</span>
        {#if report.detected}<small class="muted">Drift since <Time value={report.detected} /></small>{/if}
      {/if}
      {#if object.holdsData}<div class="muted">It may have held data, so it is recreated only on request.</div>{/if}
      {#if object.unrepairable}<div class="muted">{clip(object.unrepairable, 1000)}</div>{/if}
      {#each object.fields ?? [] as { path, expected, actual, secret, manager, time }, i (i)}
        <div class="field">
          <code>{clip(path, 300)}</code>
          <small class="muted">
            changed by {manager ? clip(manager) : 'an unknown writer'}{#if time}, <Time value={time} />{/if}
          </small>
          {#if secret}
            <div class="muted">The values are secret, or your role does not show them.</div>
          {:else}
            <div><span class="muted">Applied:</span> <Value value={expected ?? 'nothing'} /></div>
            <div><span class="muted">Now:</span> <Value value={actual ?? 'nothing'} /></div>
          {/if}
        </div>
      {/each}
      {#if object.omitted}<div class="muted">Further fields: {object.omitted}</div>{/if}
    </li>
  {/each}
</ul>
{#if report.omitted}<p class="muted">Further objects: {report.omitted}</p>{/if}
{#each report.unchecked ?? [] as text, i (i)}<p class="muted">Not compared: {clip(text, 1000)}</p>{/each}
{#if report.repair}
  <p class={{ notice: report.repair.reason }} role="status">
    Latest repair: {report.repair.state}, <Time value={report.repair.time} />. {clip(report.repair.reason, 1000)}
  </p>
{/if}
{#if objects.length}
  <Action
    label="Repair"
    question="Repair the drift of {nameOf(report.id)} in {placeOf(report)}?"
    id={report.id}
    verb="operate"
    unavailable={report.repair?.state === 'Running' ? 'A repair is running.' : undefined}
    ready={() => !(recreate = false)}
    run={repair}
  >
    <p>This restores what Radial last applied, and overwrites the changes.</p>
    {#if report.detected}<p>It has drifted since <Time value={report.detected} />.</p>{/if}
    {#if emptied.length}
      <p>
        <label>
          <input type="checkbox" bind:checked={recreate} />
          Also recreate, without the data: {clip(emptied.map(titleOf).join(', '), 1000)}
        </label>
      </p>
    {/if}
  </Action>
{/if}

<style>
  ul {
    margin-bottom: 8px;
  }
  li:first-child {
    border-top: none;
  }
  .field {
    margin-top: 4px;
    padding-left: 10px;
    border-left: 2px solid var(--border);
  }
</style>
