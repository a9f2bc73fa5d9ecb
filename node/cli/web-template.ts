// The `web` template of `troupe init`: a React page on a live entity. Its sources are the files in `assets/web`.
import { readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath } from 'node:url'

interface Manifest {
  readonly name: string
  readonly scripts: object
  readonly dependencies: object
  readonly devDependencies: object
}

const sourceViteConfig = `import react from '@vitejs/plugin-react'
import { defaultClientConditions, defineConfig } from 'vite'

export default defineConfig({
  plugins: [react()],
  resolve: { dedupe: ['react'], conditions: ['troupe-source', ...defaultClientConditions] },
})
`

const viteConfig = `import react from '@vitejs/plugin-react'
import { defineConfig } from 'vite'

export default defineConfig({
  plugins: [react()],
  // A linked copy of Troupe must use this project's React.
  resolve: { dedupe: ['react'] },
})
`

/** Turns the files of the basic template into those of the web template. */
export function webFiles(basic: Readonly<Record<string, string>>): Record<string, string> {
  const folder = fileURLToPath(new URL('./assets/web', import.meta.url))
  const sources: Record<string, string> = {}
  for (const entry of readdirSync(folder, { recursive: true, withFileTypes: true })) {
    const path = join(entry.parentPath, entry.name)
    if (entry.isFile()) sources[relative(folder, path)] = readFileSync(path, 'utf8')
  }
  const manifest = JSON.parse(basic['package.json'] ?? '') as Manifest
  const { compilerOptions } = JSON.parse(basic['tsconfig.json'] ?? '') as { compilerOptions: object }
  return {
    ...sources,
    'package.json': jsonText({
      ...manifest,
      scripts: { ...manifest.scripts, build: 'vite build' },
      dependencies: { ...manifest.dependencies, zod: '^4' },
      devDependencies: {
        ...manifest.devDependencies,
        '@types/react': '^19',
        '@types/react-dom': '^19',
        '@vitejs/plugin-react': '^6',
        react: '^19',
        'react-dom': '^19',
        vite: '^8',
      },
    }),
    'tsconfig.json': jsonText({ compilerOptions: { ...compilerOptions, jsx: 'react-jsx' } }),
    'vite.config.ts': 'customConditions' in compilerOptions ? sourceViteConfig : viteConfig,
    'troupe.yaml': `${basic['troupe.yaml']}${sources['troupe.yaml']}`,
    'README.md': `# ${manifest.name}\n\n${sources['README.md']}`,
    '.vscode/launch.json': basic['.vscode/launch.json'] ?? '',
    '.gitignore': `${basic['.gitignore']}dist/\n`,
  }
}

function jsonText(value: object): string {
  return `${JSON.stringify(value, undefined, 2)}\n`
}
