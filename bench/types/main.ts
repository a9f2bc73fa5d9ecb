// The compiler's time for 50 entity types that return each other's replies, with and without annotations.
import { execFileSync } from 'node:child_process'
import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import type { Workloads } from '../standalone.ts'

const typeCount = 50

function sourceOf(annotation: string): string {
  const types = Array.from(
    { length: typeCount },
    (_, index) => `export const e${index} = defineEntity('e${index}', {
    state: () => ({ size: 0 }),
    on: { size: ({ state }) => state.size, next: (self)${annotation} => self.entity(e${(index + 1) % typeCount}, 'a').ask('size') },
  })`,
  )
  return ["import { defineEntity } from 'troupe'", ...types].join('\n')
}

export const workloads: Workloads = {
  async mutual(report) {
    using folder = mkdtempDisposableSync('types-')
    const compilerOptions = {
      target: 'esnext',
      module: 'nodenext',
      types: ['node'],
      strict: true,
      noEmit: true,
      skipLibCheck: true,
    }
    writeFileSync(`${folder.path}/tsconfig.json`, JSON.stringify({ compilerOptions }))
    for (const [peer, annotation] of Object.entries({ annotated: ': Promise<number>', troupe: '' })) {
      writeFileSync(`${folder.path}/app.ts`, sourceOf(annotation))
      const times = Array.from({ length: 3 }, () => {
        const startMs = performance.now()
        execFileSync(process.execPath, ['node_modules/typescript/bin/tsc', '-p', folder.path], {
          stdio: 'inherit',
        })
        return performance.now() - startMs
      })
      report({ peer, metric: '50 types', value: Math.min(...times), unit: 'ms' })
    }
  },
}
