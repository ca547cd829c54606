import { nameOf, SYSTEM, type Client, type RequestOptions } from '../../api/client.ts';
import type { Plan, PlanList, StackChange, WhatIfChange } from '../../api/types.gen.ts';

export const PLANS = `${SYSTEM}/plans`;
export const WAITING = 'WaitingForApproval';

/** Reads all pages of the plans. With `known`, the server first waits for a change of the first page. */
export async function readPlans(api: Client, known: PlanList | undefined, o: RequestOptions): Promise<PlanList> {
  const list = await api.json<PlanList>(PLANS, { ...o, query: { ...o.query, revision: known?.revision } });
  if (!list.nextLink) return list;
  const query = Object.fromEntries(new URL(list.nextLink).searchParams);
  return { ...list, value: [...list.value, ...(await api.list<Plan>(PLANS, { query, signal: o.signal }))] };
}

/** Returns the plans that wait for approval first, and otherwise the newest. */
export function byUrgency(plans: Plan[]): Plan[] {
  const rank = ({ state }: Plan) => Number(state !== WAITING);
  return plans.toSorted((a, b) => rank(a) - rank(b) || Date.parse(b.createdAt) - Date.parse(a.createdAt));
}

export function titleOf({ kind, target }: Plan): string {
  return `${kind} ${['Deployment', 'Stack'].includes(kind) ? '' : kind === 'Rollout' ? 'in ' : 'of '}${nameOf(target)}`;
}

/** Introduces the effects of a plan, which are in the present tense whether or not they can still happen. */
export function effectsHeading({ state }: Plan): string {
  if ([WAITING, 'Ready', 'Approved'].includes(state)) return 'When it is applied, this plan:';
  return `This plan has ${state === 'Applied' ? '' : 'not '}been applied. Its preview said that it:`;
}

/** Returns the reason of a plan as a sentence. */
export function asSentence(reason: string): string {
  return `${reason.charAt(0).toUpperCase()}${reason.slice(1)}.`;
}

const changeTypes = new Map([
  ['NoChange', 'noChange'],
  ['Ignore', 'noChange'],
  ['Deploy', 'unsupported'],
]);

/** Converts a change of a plan to the form in which the what-if of a stack has it. */
export function asStackChange({ changeType, resourceId, id, resourceType, ...rest }: WhatIfChange): StackChange {
  return {
    ...rest,
    id: id || resourceId || 'A resource that you may not read',
    type: resourceType,
    changeType: changeTypes.get(changeType) ?? changeType.toLowerCase(),
    changeCertainty: 'definite',
  };
}
