import { keyOf, nameOf } from '../api/client.ts';
import { DRIFTED, type MarkedNode } from '../api/marks.ts';
import type { TopologyNode } from '../api/types.gen.ts';
import { severityOf } from '../graph/health.ts';
import { isContainer } from '../graph/layers.ts';
import { imagesOf } from '../graph/versions.ts';
import { needsOf, NOT_READY, type Nodes } from './filter.ts';
import { compare } from './rows.ts';

/** Something that keeps an application from being ready, and that is not just the consequence of another problem. */
export interface Problem {
  /** The id and the name of the workload or the resource that has the problem. */
  id: string;
  name: string;
  /** The object that the reason is about, as in "Service db", if it is about one. */
  part?: string;
  health: string;
  reason: string;
}

/** An application or, without `node`, everything in an environment that belongs to no application. */
export interface Application {
  key: string;
  node?: MarkedNode;
  name: string;
  health: string;
  /** The id of the environment, or empty. */
  environment: string;
  members: MarkedNode[];
  workloads: number;
  resources: number;
  problems: Problem[];
}

export const OUTSIDE = 'Not in an application';

/** Returns the applications of a topology by key. The topology may be a summary. */
export function applicationsOf(nodes: Nodes): Map<string, Application> {
  const all = new Map<string, Application>();
  const add = (key: string, environment = '', node?: TopologyNode) => {
    const [name, health] = [node?.name ?? OUTSIDE, node?.health ?? 'Ready'];
    all.set(key, { key, node, name, health, environment, members: [], workloads: 0, resources: 0, problems: [] });
    return all.get(key)!;
  };
  for (const [key, node] of nodes) if (node.layer === 'application') add(key, node.environment, node);
  for (const node of nodes.values()) {
    // The other end of a connection belongs to an application that the user does not see.
    if (isContainer(node.layer) || (node.outline && node.application && !all.has(keyOf(node.application)))) continue;
    const outside = `outside ${keyOf(node.environment)}`;
    const application = all.get(keyOf(node.application)) ?? all.get(outside) ?? add(outside, node.environment);
    application.members.push(node);
    if (node.layer === 'workload') application.workloads++;
    if (node.layer === 'resource') application.resources++;
  }
  for (const application of all.values()) {
    application.problems = problemsOf(application, nodes);
    if (!application.node) application.health = application.problems[0]?.health ?? 'Ready';
  }
  return all;
}

/** Returns at most one problem for each resource with its recipe and its objects, the worst first. */
function problemsOf({ node, members }: Application, nodes: Nodes): Problem[] {
  if (node?.health === 'Ready') return [];
  // The state of an object may never be known, which says nothing against its resource.
  const troubled = members.filter(
    (n) => n.health !== 'Ready' && n.health !== DRIFTED && (n.health !== 'Unknown' || isMain(n)),
  );
  const subjectOf = new Map(troubled.map((n) => [keyOf(n.id), keyOf(n.resource ?? n.id)]));
  const problems: Problem[] = [];
  for (const parts of groupBySubject(troubled, subjectOf)) {
    const subject = subjectOf.get(keyOf(parts[0]!.id))!;
    const waits = parts.flatMap(needsOf).some((used) => (subjectOf.get(used) ?? subject) !== subject);
    const worst = parts.reduce((a, b) => (weightOf(b) > weightOf(a) ? b : a));
    if (waits && worst.health !== 'Failed') continue;
    const { id, name } = nodes.get(subject) ?? worst;
    const part = isMain(worst)
      ? undefined
      : worst.layer === 'recipe'
        ? 'recipe'
        : `${nameOf(worst.type)} ${worst.name}`;
    problems.push({ id, name, part, health: worst.health, reason: reasonOf(worst) });
  }
  // Drift is never the consequence of another problem.
  for (const { id, name, drift } of members.filter(isMain)) {
    if (drift && !problems.some((p) => p.id === id && p.health === 'Failed')) {
      problems.push({ id, name, health: DRIFTED, reason: drift });
    }
  }
  // An outline lacks the objects that make its members worse than they look.
  const explains = ({ health }: Problem) => node!.outline || severityOf(health) >= severityOf(node!.health);
  if (node && !problems.some(explains)) {
    problems.push({ id: node.id, name: node.name, health: node.health, reason: reasonOf(node) });
  }
  return problems.sort((a, b) => severityOf(b.health) - severityOf(a.health) || compare(a.name, b.name));
}

function reasonOf({ outline, health, team, reason = '' }: TopologyNode): string {
  return outline ? `It is ${health}. ${team ? `Team ${team}` : 'Its team'} can see why.` : reason;
}

function groupBySubject(nodes: TopologyNode[], subjectOf: Map<string, string>): Iterable<TopologyNode[]> {
  const groups = new Map<string | undefined, TopologyNode[]>();
  for (const node of nodes) {
    const subject = subjectOf.get(keyOf(node.id));
    if (!groups.get(subject)?.push(node)) groups.set(subject, [node]);
  }
  return groups.values();
}

/** Reports whether a node is a workload or a resource, and not a part of one. */
export function isMain({ layer }: TopologyNode): boolean {
  return layer === 'workload' || layer === 'resource';
}

/** Among equally bad nodes, an object has the most specific reason, and a recipe the least. */
function weightOf(node: TopologyNode): number {
  return 3 * severityOf(node.health) + (node.layer === 'recipe' ? 0 : isMain(node) ? 1 : 2);
}

/** Counts applications by health. */
export function countsOf(applications: Iterable<Application>): Map<string, number> {
  const counts = new Map<string, number>();
  for (const { node, health } of applications) if (node) counts.set(health, (counts.get(health) ?? 0) + 1);
  return counts;
}

/** Keeps the applications with a health, and with all words of a text in their names, members, images or problems. */
export function filterApplications(applications: Application[], health: string, text: string): Application[] {
  const words = text.toLowerCase().split(/\s+/).filter(Boolean);
  return applications.filter((a) => {
    if (health && (health === NOT_READY ? a.health === 'Ready' : a.health !== health)) return false;
    if (!words.length) return true;
    const members = a.members.filter(isMain).flatMap((n) => [n.name, nameOf(n.type), n.namespace, ...imagesOf(n)]);
    const reasons = a.problems.map(({ reason }) => reason);
    const all = [a.name, nameOf(a.environment), a.node?.group, a.node?.team, ...members, ...reasons];
    const joined = all.join(' ').toLowerCase();
    return words.every((word) => joined.includes(word));
  });
}

/** The titles of the orders, by the value of the parameter `sort`. */
export const orders = { '': 'Worst first', name: 'By name', size: 'Largest first' };

/** Returns a number that is higher for worse health. It is 0 only if the application is ready and no plan or finding needs a person. */
export function urgencyOf(application: Application): number {
  const { plans, findings } = marksOf(application);
  return 2 * severityOf(application.health) + Number(Boolean(plans?.length || findings?.length));
}

export function sortApplications(applications: Application[], order: string): Application[] {
  const rank = (a: Application) => (order === 'name' ? 0 : order === 'size' ? a.workloads + a.resources : urgencyOf(a));
  return applications.toSorted(
    (a, b) =>
      rank(b) - rank(a) || Number(!a.node) - Number(!b.node) || compare(a.name, b.name) || compare(a.key, b.key),
  );
}

/** Returns the members whose versions stand for an application: its workloads, or else the resources that run something. */
export function runnersOf({ members }: Application): MarkedNode[] {
  const workloads = members.filter(({ layer }) => layer === 'workload');
  return (workloads.length ? workloads : members.filter((n) => isMain(n) && n.images)).sort(
    (a, b) => compare(a.name, b.name) || compare(a.id, b.id),
  );
}

/** Returns the marks of an application, or those of the members that belong to none. */
export function marksOf({ node, members, health, environment }: Application) {
  if (node) return node;
  const plans = [...new Set(members.flatMap(({ plans = [] }) => plans))];
  return { id: environment, health, plans, findings: members.flatMap(({ findings = [] }) => findings) };
}

interface Backups {
  /** The oldest among the last backups. */
  oldest?: string;
  /** The names of the databases without a backup, and of the outlines whose backups have a problem. */
  lacking: string[];
  failing: string[];
}

/** Sums up the backups of an application. It returns nothing if no member has a backup or a schedule. */
export function backupsOf({ members }: Application): Backups | undefined {
  if (!members.some(({ backups }) => backups?.scheduled || backups?.lastBackup)) return undefined;
  const needsBackup = ({ layer, type, backups }: TopologyNode) =>
    backups?.scheduled || (layer === 'resource' && /Databases$/i.test(type));
  return {
    oldest: members.flatMap(({ backups }) => backups?.lastBackup ?? []).sort()[0],
    lacking: members.filter((n) => needsBackup(n) && !n.backups?.lastBackup).map(({ name }) => name),
    failing: members.filter((n) => n.outline && n.backups?.problem).map(({ name }) => name),
  };
}
