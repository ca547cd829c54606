import { untrack } from 'svelte';
import { longPoll } from '../api/longpoll.svelte.ts';
import type { Query } from '../api/query.svelte.ts';
import type { DriftList, PlanList } from '../api/types.gen.ts';
import { followFindings } from '../findings/findings.svelte.ts';
import { readDrift } from '../pages/drift/drift.ts';
import { readPlans, WAITING } from '../pages/plans/plans.ts';
import { api, shownTopology, summary, topology } from './session.svelte.ts';

/**
 * Follows the drift, the waiting plans and the findings of the whole installation, and marks the topologies
 * with them. Call it while a component initializes.
 */
export function followMarks(): { drift: Query<DriftList> } {
  // A refused request is sent again when the user gets a role.
  const refused = () => shownTopology().status === 'refused';
  const drift = longPoll<DriftList>((known, o) => readDrift(api, '', known, o), refused);
  const query = { state: WAITING, affected: 'true' };
  const plans = longPoll<PlanList>((known, o) => readPlans(api, known, { ...o, query }), refused);
  const findings = followFindings();
  // Most responses change nothing, and new marks would make every page compute its nodes again.
  const names = (list?: { value: { name: string }[] }) => list?.value.map(({ name }) => name) ?? [];
  const revision = $derived(`${drift.value?.revision} ${names(plans.value)} ${JSON.stringify(findings.value)}`);
  $effect.pre(() => {
    void revision;
    topology.marks = summary.marks = untrack(() => ({
      drift: drift.value?.value.filter((report) => report.summary) ?? [],
      plans: plans.value?.value ?? [],
      findings: findings.value?.value,
      unanswered: findings.value?.unanswered,
    }));
  });
  return { drift };
}
