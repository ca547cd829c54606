import type { ElkNode } from 'elkjs/lib/elk-api';
import { COLUMN_GAP, ROW_GAP, type Arrangement, type Shape } from './arrange.ts';
import { centerOf, type Rect } from './geometry.ts';

/** Returns the input of the layout engine. */
export function toElk({ items, edges }: Shape): ElkNode {
  // A label takes a column of its own. The other edges from its rank get an empty one, which keeps their items aligned.
  const labelled = new Set(edges.filter(({ label }) => label).map(({ from }) => items[from]!.rank));
  const layoutOptions = { 'elk.edgeLabels.inline': 'true' };
  return {
    id: 'shape',
    layoutOptions: {
      'elk.algorithm': 'layered',
      'elk.direction': 'RIGHT',
      'elk.edgeRouting': 'POLYLINE',
      'elk.padding': '[top=0,left=0,bottom=0,right=0]',
      'elk.partitioning.activate': 'true',
      'elk.separateConnectedComponents': 'false',
      'elk.spacing.nodeNode': `${ROW_GAP}`,
      'elk.layered.spacing.nodeNodeBetweenLayers': `${COLUMN_GAP}`,
      'elk.layered.considerModelOrder.strategy': 'PREFER_NODES',
      'elk.layered.mergeEdges': 'true',
      'elk.layered.nodePlacement.bk.fixedAlignment': 'BALANCED',
      'elk.layered.thoroughness': '3',
    },
    children: items.map(({ width, height, rank }, i) => ({
      id: `n${i}`,
      width,
      height,
      layoutOptions: { 'elk.partitioning.partition': `${rank}` },
    })),
    edges: edges.map(({ from, to, label }, i) => ({
      id: `e${i}`,
      sources: [`n${from}`],
      targets: [`n${to}`],
      labels: labelled.has(items[from]!.rank) ? [{ text: '-', width: label || 1, height: 20, layoutOptions }] : [],
    })),
  };
}

export function fromElk({ width = 0, height = 0, children = [], edges = [] }: ElkNode): Arrangement {
  return {
    width,
    height,
    positions: children.map(({ x = 0, y = 0 }) => ({ x, y })),
    routes: edges.map(({ sections: [section] = [], labels: [label] = [] }) => {
      if (!section) return undefined;
      const points = [section.startPoint, ...(section.bendPoints ?? []), section.endPoint];
      return { points, label: label && centerOf(label as Rect) };
    }),
  };
}
