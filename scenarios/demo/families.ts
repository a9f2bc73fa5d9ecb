// Finds the families that take part in the demo: those with an actors/NAME/demo.ts.
import { dirname, join } from 'node:path'
import { globSync, mkdirSync } from 'node:fs'
import { Fault } from 'troupe'
import type { DemoContext } from 'troupe'

type Configure = (context: Pick<DemoContext, 'signal' | 'dataDir'>) => unknown

interface DemoModule {
  readonly config?: unknown
  readonly seed?: ((context: DemoContext) => unknown) | undefined
}

export interface Family extends DemoModule {
  readonly name: string
  readonly dataDir: string
}

const actors = new URL('../../actors/', import.meta.url)

export async function loadFamilies(
  only: readonly string[] | undefined,
  folder: string,
  signal: AbortSignal,
): Promise<Family[]> {
  const available = globSync('*/demo.ts', { cwd: actors }).map(dirname).toSorted()
  const families: Family[] = []
  for (const name of new Set(only?.flatMap((names) => names.split(',')) ?? available)) {
    if (name === 'none') continue
    if (!available.includes(name))
      throw new Fault('app-unknown', `"${name}" has no demo`, {
        hint: `Choose from: ${[...available, 'none'].join(', ')}.`,
      })
    const { config, seed } = (await import(new URL(`${name}/demo.ts`, actors).href)) as DemoModule
    const dataDir = join(folder, 'families', name)
    mkdirSync(dataDir, { recursive: true })
    families.push({
      name,
      dataDir,
      seed,
      config: typeof config === 'function' ? await (config as Configure)({ signal, dataDir }) : config,
    })
  }
  return families
}
