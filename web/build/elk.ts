import type { Plugin } from 'vite';

/** Adds the notice that the Eclipse Public License requires for a copy of elkjs to the file of licences. */
export function elkNotice(fileName: string): Plugin {
  const notice = `

The file assets/elk-worker.min-*.js is an unmodified copy from elkjs. It is distributed under the Eclipse Public
License 2.0, which follows. Its source is available under that licence at https://github.com/kieler/elkjs and
https://github.com/eclipse-elk/elk.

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
