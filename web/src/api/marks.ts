import { keyOf, nameOf } from './client.ts';
import type { DriftReport, Finding, Plan, TopologyNode, Unanswered } from './types.gen.ts';

/** What a page shows in place of the health Ready for something that has drifted. The server never sends it. */
export const DRIFTED = 'Drifted';

/** A node with what needs a person although it may be healthy. */
export interface MarkedNode extends TopologyNode {
  /** Says what has drifted in the node or in its members. */
  drift?: string;
  /** The names of the plans that would change the node or its members, and that wait for approval. */
  plans?: string[];
  /** The findings of the node and of its members that get a mark. */
  findings?: Finding[];
}

export interface Marks {
  /** The reports of the resources and the stacks that have drifted. */
  drift: DriftReport[];
  /** The plans that wait for approval. */
  plans: Plan[];
  /** What needs attention, and the sources of that which have not answered. */
  findings?: Finding[];
  unanswered?: Unanswered[];
}

/** Reports whether a finding gets a mark. A note needs none, and drift already shows as the health of its node. */
export function needsMark({ severity, source }: Finding): boolean {
  return severity !== 'note' && source !== 'drift';
}

/** Describes a report by its first change. The server's summary has the whole path and the time, which a line cannot hold. */
export function driftOf({ summary = '', objects = [], omitted = 0 }: DriftReport): string {
  const [first] = objects;
  if (!first) return summary;
  const [field] = first.fields ?? [];
  const name = field?.path.split('/').findLast((segment) => !/^\d+$/.test(segment));
  const subject = `${first.kind} ${first.name}`;
  const text = field ? `${field.manager ?? 'Somebody'} changed ${name} in ${subject}` : `${subject} was deleted`;
  const more = objects.reduce((sum, o) => sum + Math.max(1, (o.fields?.length ?? 0) + (o.omitted ?? 0)), omitted - 1);
  return more ? `${text}, and there ${more > 1 ? `are ${more} more changes` : 'is 1 more change'}.` : `${text}.`;
}

/** Adds marks to the nodes that they concern, and to the applications and environments of those. */
export function withMarks(
  nodes: ReadonlyMap<string, TopologyNode>,
  { drift, plans, findings = [] }: Marks,
): ReadonlyMap<string, MarkedNode> {
  if (!drift.length && !plans.length && !findings.some(needsMark)) return nodes;
  const marked = new Map<string, MarkedNode>(nodes);
  const change = (id: string | undefined, fields: (node: MarkedNode) => Partial<MarkedNode>) => {
    const node = marked.get(keyOf(id));
    if (node) marked.set(keyOf(id), { ...node, ...fields(node) });
  };
  const markDrift = (id: string | undefined, text: string) =>
    change(id, ({ health, drift = text }) =>
      health === 'Ready' ? { drift, health: DRIFTED, reason: drift } : { drift },
    );

  for (const report of drift) {
    const { id, application, environment, objects = [] } = report;
    for (const part of [id, `${id}/recipes/current`]) markDrift(part, driftOf(report));
    for (const object of objects) markDrift(object.id, 'It differs from what Radial has applied.');
    for (const container of [application, environment]) markDrift(container, `${nameOf(id)} has drifted.`);
  }
  for (const finding of findings.filter(needsMark)) {
    const { id, application, environment } = finding.subject;
    for (const key of [id, application, environment]) {
      change(key, ({ findings = [] }) => ({ findings: [...findings, finding] }));
    }
  }
  for (const plan of plans) {
    // A plan of an earlier release names only its target.
    const ids = [plan.target, ...(plan.affected ?? []), ...(plan.environments ?? [])];
    const containers = ids.flatMap((id) => nodes.get(keyOf(id)) ?? []).flatMap((n) => [n.application, n.environment]);
    for (const key of new Set([...ids, ...containers].map(keyOf))) {
      change(key, ({ plans = [] }) => ({ plans: [...plans, plan.name] }));
    }
  }
  return marked;
}
