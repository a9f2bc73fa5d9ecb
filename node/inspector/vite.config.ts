// Builds the inspector, with the pages of the built-in apps, into one flat folder.
import { defaultClientConditions } from 'vite'
import { join } from 'node:path'
import type { UserConfig } from 'vite'

const config: UserConfig = {
  root: join(import.meta.dirname, 'web'),
  base: '/inspector/',
  logLevel: 'warn',
  resolve: { conditions: ['troupe-source', ...defaultClientConditions] },
  oxc: { jsx: { runtime: 'automatic' } },
  build: {
    outDir: join(import.meta.dirname, '../../dist/node/inspector/public'),
    emptyOutDir: true,
    assetsDir: '',
    // The content security policy allows files only.
    assetsInlineLimit: 0,
    license: { fileName: 'licences.md' },
    reportCompressedSize: false,
    chunkSizeWarningLimit: 1_000,
    // The package's `sideEffects` list describes dist/ and would drop style sheets.
    rolldownOptions: { treeshake: { moduleSideEffects: true }, checks: { moduleLevelDirective: false } },
  },
}

export default config
