import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Plugin } from 'vite';
import { prune } from './prune.ts';

const require = createRequire(import.meta.url);
export const WORKER = require.resolve('elkjs/lib/elk-worker.min.js');
const VERSION = '0.13.0';
const SHA256 = 'dca3a19d9ec37f5634bf5876b4ebd2455c3f43f0d32570136c13c13edaba9bfb';

/** Returns the layout engine with only its layered algorithm, and without the documentation of its options. */
export function pruneElk(source: string): string {
  if (createHash('sha256').update(source).digest('hex') !== SHA256) {
    throw new Error(
      `The layout engine is not that of elkjs ${VERSION}. ` +
        'Update VERSION and SHA256 in build/elk.ts, and run the tests to compare the layouts of the pruned engine.',
    );
  }
  return prune(source, {
    classes: [
      /\.(Force|Stress|MrTree|Radial|DisCo|Spore|RectPacking)MetaDataProvider$/,
      /\.PolyominoOptions$/,
      /\.(Box|Fixed|Random)LayoutProvider$/,
      // The options in src/graph/elk.ts choose one strategy for each phase, and none of the optional steps.
      /\.p1cycles\.(?!GreedyCycleBreaker)/,
      /\.p2layers\.(?!NetworkSimplexLayerer)/,
      /\.p4nodes\.(?!bk\.)/,
      /\.p5edges\.(splines\.|orthogonal\.|OrthogonalEdgeRouter)/,
      /\.layered\.intermediate\.(wrapping|compaction|loops|unzipping)\./,
      /\.layered\.intermediate\.(SelfLoop|Comment|HierarchicalPort|Hypernodes|Interactive|HighDegree|NodePromotion)/,
      /\.layered\.intermediate\.(FinalSpline|LabelManagement)/,
      /\.ecore\.xml\.type\.internal\.RegEx/,
    ],
    texts: ['Spacing to be preserved between any two edges.', 'Comment Comment Spacing'],
  });
}

/** Prunes the layout engine in the bundle of its worker. As published, it would take most of the size budget. */
export function prunedElk(): Plugin {
  return {
    name: 'pruned-elk',
    apply: 'build',
    // The declaration keeps the bundler from treating the script as a CommonJS module.
    load: (id) => (id === WORKER ? pruneElk(readFileSync(WORKER, 'utf8')) + '\nvar module, exports;' : undefined),
  };
}

/** Adds the notice that the Eclipse Public License requires for a modified copy to the file of licences. */
export function elkNotice(fileName: string): Plugin {
  const notice = `

The file assets/elk-worker.min-*.js is a modified copy of elkjs: unused algorithms and the descriptions of options are
removed. It is distributed under the Eclipse Public License 2.0, which follows. Its source is available under that
licence at https://github.com/kieler/elkjs and https://github.com/eclipse-elk/elk. The modification is made by
web/build/elk.ts and web/build/prune.ts in the source of Radial.

elkjs contains parts of the Eclipse Modeling Framework and of Xtext (EPL-2.0), and of GWT and Guava (Apache-2.0,
https://www.apache.org/licenses/LICENSE-2.0).`;
  const heading = /^## elkjs .*$/m;
  return {
    name: 'elk-notice',
    apply: 'build',
    generateBundle: {
      order: 'post',
      handler(_, bundle) {
        const file = bundle[fileName];
        if (file?.type !== 'asset' || !heading.test(`${file.source}`)) return this.error(`${fileName} lacks elkjs.`);
        file.source = `${file.source}`.replace(heading, (line) => line + notice);
      },
    },
  };
}
