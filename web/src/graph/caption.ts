import { keyOf, nameOf } from '../api/client.ts';
import { DRIFTED, type MarkedNode } from '../api/marks.ts';
import { clip, clipMiddle } from '../forms/text.ts';
import { nodesIn, SETTINGS, type Box, type Nodes } from './box.ts';
import { healths, severityOf } from './health.ts';
import { isContainer, layerOf } from './layers.ts';
import { isPart } from './parts.ts';
import { mainImageOf, mainVersionOf, sourceOf, versionOf } from './versions.ts';

/** What a card shows in place of the health Ready for a database that is scaled to zero. */
export const STOPPED = 'Stopped';

/** The text of a box beside its name. */
export interface Caption {
  kind: string;
  /** It is empty for a box that has none, and if `detail` replaces it. */
  health: string;
  detail: string;
  reason?: string;
  version?: string;
  /** It is true if a rollout waits for its connections. */
  held?: boolean;
  /** Drift is a mark only where the health does not say it. */
  marks?: ('drift' | 'plan')[];
}

/** The products behind the types of the bundled servers, whose own names would fill a card. */
const products = new Map(
  Object.entries({
    postgresqldatabases: 'PostgreSQL',
    mysqldatabases: 'MySQL',
    sqlserverdatabases: 'SQL Server',
    mongodatabases: 'MongoDB',
    rediscaches: 'Redis',
    rabbitmqqueues: 'RabbitMQ',
    rabbitmq: 'RabbitMQ',
    kafka: 'Kafka',
    neo4jdatabases: 'Neo4j',
  }),
);

/** The kinds of the types whose names say nothing to a reader, or would be spelt wrongly. */
const kinds = new Map(Object.entries({ extenders: 'Resource', sqldatabases: 'SQL database' }));

const SHARED_SETTINGS =
  'Several workloads have these addresses, so Radial knows only that some of them use some of the targets.';

export function captionOf(box: Box, nodes: Nodes): Caption {
  if (box.reference) {
    const reason = box.layer === SETTINGS ? SHARED_SETTINGS : undefined;
    return { kind: clipMiddle(box.reference.kind), health: '', detail: clipMiddle(box.reference.detail), reason };
  }
  const members = nodesIn(box)
    .map((key) => nodes.get(key))
    .filter((node) => node !== undefined);
  const [node] = members;
  if (!node) return { kind: layerOf(box.layer).singular, health: '', detail: '' };
  if (box.fold?.application) return captionOfApplication(node, members.slice(1));
  if (box.layer === 'team') return captionOfTeam(members);
  if (box.fold?.peers) return captionOfPeers(members);
  if (box.fold) return captionOfLayer(box.layer, members);
  if (node.layer === 'environment') return captionOfEnvironment(node, nodes);
  return captionOfNode(node, members.slice(1));
}

function captionOfNode(node: MarkedNode, parts: MarkedNode[]): Caption {
  // A resource is only degraded when one of its parts fails, but their card is where the failure begins. The state
  // of an object may never be known, which says nothing against its resource.
  const worst = worstOf([node, ...parts.filter(({ health }) => health !== 'Unknown')]);
  const server = parts.find((part) => !isPart(part));
  const stopped = node.stopped && worst.health === 'Ready';
  let detail = node.stopped ? '' : (node.detail ?? server?.detail ?? '');
  if (node.layer === 'recipe') detail = `for ${nameOf(node.resource)}`;
  if (node.layer === 'application' && node.environment) detail = `in ${nameOf(node.environment)}`;
  return {
    kind: clipMiddle(kindOf(node, server)),
    health: stopped ? STOPPED : worst.health,
    detail: clipMiddle(detail),
    reason: clipMiddle(worst.reason ?? ''),
    version: clipMiddle(versionOfNode(node, server)),
    held: node.held,
    marks: marksOf(node),
  };
}

function kindOf(node: MarkedNode, server?: MarkedNode): string {
  const { layer, owner, type } = node;
  const { singular } = layerOf(layer);
  if (isContainer(layer) || ['recipe', 'identity', 'grant'].includes(layer)) return singular;
  // The kind of a workload is that of its Kubernetes object, as in "Deployment/web".
  if (layer === 'workload' && owner) return owner.split('/')[0]!;
  return productOf(node, server) ?? kinds.get(keyOf(nameOf(type))) ?? (spellOut(nameOf(type)) || singular);
}

/** Returns the product of a database, from its type or else from the image of its adopted server. */
function productOf({ type }: MarkedNode, server?: MarkedNode): string | undefined {
  return products.get(keyOf(nameOf(type))) ?? server?.technology;
}

/** Turns the name of a type such as secretStores into "Secret store". A kind such as ConfigMap stays as it is. */
function spellOut(name: string): string {
  if (!/^[a-z]/.test(name)) return name;
  const singular = name
    .replace(/ies$/, 'y')
    .replace(/(ss|x)es$/, '$1')
    .replace(/(?<![isu])s$/, '');
  const words = singular.replace(/(?<=[a-z\d])[A-Z](?=[a-z])/g, (letter) => ` ${letter.toLowerCase()}`);
  return words[0]!.toUpperCase() + words.slice(1);
}

function versionOfNode(node: MarkedNode, server?: MarkedNode): string {
  if (node.layer === 'recipe') return sourceOf(node.detail).version;
  // The kind of a database already names its product, so its image needs no name.
  const image = productOf(node, server) && mainImageOf(server ?? node);
  return image ? versionOf(image, '') : mainVersionOf(server ?? node);
}

/** Returns the caption of an application that is folded. It has a version if all its workloads have the same. */
function captionOfApplication(application: MarkedNode, members: MarkedNode[]): Caption {
  const { health, team, reason = '' } = application;
  const workloads = members.filter(({ layer }) => layer === 'workload');
  const versions = new Set(workloads.map(mainVersionOf));
  return {
    kind: team ? `team ${clipMiddle(team)}` : layerOf('application').singular,
    health,
    detail: workloads.length ? counted(workloads.length, 'workload', 'workloads') : '',
    reason: clipMiddle(reason),
    version: versions.size === 1 ? clipMiddle([...versions][0]!) : '',
    marks: marksOf(application),
  };
}

/** Returns the caption of folded workloads, whose tooltip names them. It has a version if all have the same. */
function captionOfPeers(members: MarkedNode[]): Caption {
  const versions = new Set(members.map(mainVersionOf));
  return {
    ...captionOfLayer('workload', members),
    reason: clip(members.map(({ name }) => name).join('\n'), 2000),
    version: versions.size === 1 ? clipMiddle([...versions][0]!) : '',
    held: members.some(({ held }) => held),
  };
}

function captionOfTeam(members: MarkedNode[]): Caption {
  const applications = members.filter(({ layer }) => layer === 'application');
  return captionOfLayer('application', applications);
}

function captionOfLayer(name: string, members: MarkedNode[]): Caption {
  const { singular, title } = layerOf(name);
  const kind = counted(members.length, singular.toLowerCase(), title.toLowerCase());
  if (name === 'environment') return { kind, health: '', detail: '' };
  const counts = healths.map(() => 0);
  for (const { health } of members) counts[severityOf(health)]!++;
  const worst = counts.findLastIndex(Boolean);
  const detail = worst ? [counts[worst]!, members.length].map((n) => n.toLocaleString('en')).join(' of ') : '';
  return { kind, health: healths[worst]!, detail };
}

/** One failed pod makes the health of an environment Failed, which would say too much. */
function captionOfEnvironment(environment: MarkedNode, nodes: Nodes): Caption {
  const count = [...nodes.values()].filter(
    (n) => n.layer === 'application' && n.health !== 'Ready' && keyOf(n.environment) === keyOf(environment.id),
  ).length;
  if (!count) return captionOfNode(environment, []);
  return { kind: kindOf(environment), health: '', detail: counted(count, 'needs attention', 'need attention') };
}

function worstOf(nodes: MarkedNode[]): MarkedNode {
  return nodes.reduce((a, b) => (severityOf(b.health) > severityOf(a.health) ? b : a));
}

function marksOf({ health, drift, plans }: MarkedNode): Caption['marks'] {
  return [...(drift && health !== DRIFTED ? ['drift' as const] : []), ...(plans ? ['plan' as const] : [])];
}

function counted(count: number, one: string, several: string): string {
  return `${count.toLocaleString('en')} ${count === 1 ? one : several}`;
}
