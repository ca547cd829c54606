import type { ElkNode } from 'elkjs/lib/elk-api';
import { COLUMN_GAP, ROW_GAP, type Arrangement, type Direction, type Shape } from './arrange.ts';
import { centerOf, type Rect } from './geometry.ts';

/** The gap between the rows of an arrangement that leads down. */
const LEVEL_GAP = 32;
/** In a shape with at most this many edges, all get a label if one has, which keeps their items aligned. */
const FEW_EDGES = 12;
/** The search for short edges with few crossings takes too long for more edges than this. */
const MANY_EDGES = 100;

/** Returns the input of the layout engine. */
export function toElk({ items, edges }: Shape, direction: Direction): ElkNode {
  // A label takes a column of its own.
  const aligned = edges.length <= FEW_EDGES && edges.some(({ label }) => label);
  const layoutOptions = { 'elk.edgeLabels.inline': 'true' };
  return {
    id: 'shape',
    layoutOptions: {
      'elk.algorithm': 'layered',
      'elk.direction': direction,
      'elk.edgeRouting': 'POLYLINE',
      'elk.padding': '[top=0,left=0,bottom=0,right=0]',
      'elk.separateConnectedComponents': 'false',
      'elk.spacing.nodeNode': `${ROW_GAP}`,
      'elk.layered.spacing.nodeNodeBetweenLayers': `${direction === 'RIGHT' ? COLUMN_GAP : LEVEL_GAP}`,
      'elk.layered.spacing.edgeEdgeBetweenLayers': '3',
      // An edge bends only between the layers, where there are no cards.
      'elk.layered.edgeRouting.polyline.slopedEdgeZoneWidth': '0',
      'elk.layered.mergeEdges': 'true',
      'elk.layered.nodePlacement.strategy': edges.length > MANY_EDGES ? 'BRANDES_KOEPF' : 'NETWORK_SIMPLEX',
      'elk.layered.nodePlacement.bk.fixedAlignment': 'BALANCED',
      'elk.layered.thoroughness': edges.length > MANY_EDGES ? '3' : '20',
    },
    children: items.map(({ width, height, first }, i) => ({
      id: `n${i}`,
      width,
      height,
      layoutOptions: {
        'elk.alignment': direction === 'RIGHT' ? 'LEFT' : 'TOP',
        'elk.layered.layering.layerConstraint': first ? 'FIRST' : 'NONE',
      },
    })),
    edges: edges.map(({ from, to, label }, i) => ({
      id: `e${i}`,
      sources: [`n${from}`],
      targets: [`n${to}`],
      labels: label || aligned ? [{ text: '-', width: label || 1, height: 20, layoutOptions }] : [],
    })),
  };
}

export function fromElk(
  { width = 0, height = 0, children = [], edges = [] }: ElkNode,
  direction: Direction,
): Arrangement {
  return {
    width,
    height,
    positions: children.map(({ x = 0, y = 0 }) => ({ x, y })),
    routes: edges.map(({ sections: [section] = [], labels: [label] = [] }) => {
      if (!section) return undefined;
      const points = [section.startPoint, ...(section.bendPoints ?? []), section.endPoint];
      return { points, label: label && centerOf(label as Rect), direction };
    }),
  };
}
