// Finds the families that take part in the demo: those with an actors/NAME/demo.ts whose libraries are installed.
import { dirname, join } from 'node:path'
import { globSync, mkdirSync } from 'node:fs'
import { Fault } from 'troupe'
import { isResolvable } from '../../node/service/doctor/library-checks.ts'
import type { DemoContext } from 'troupe'

type Configure = (context: Pick<DemoContext, 'signal' | 'dataDir'>) => unknown

interface DemoModule {
  /** The optional packages that the family needs here. */
  readonly packages?: readonly string[] | undefined
  readonly config?: unknown
  /** Stores the samples, once for each folder. */
  readonly seed?: ((context: DemoContext) => unknown) | undefined
  /** Starts what does not outlast a stop, in each run. */
  readonly start?: ((context: DemoContext) => unknown) | undefined
}

export interface Family extends DemoModule {
  readonly name: string
  readonly dataDir: string
}

export interface Families {
  readonly families: readonly Family[]
  /** The command that installs what each of the other families lacks. */
  readonly missing: Readonly<Record<string, string>>
}

const actors = new URL('../../actors/', import.meta.url)
const extension = import.meta.url.endsWith('.ts') ? 'ts' : 'js'

export async function loadFamilies(
  only: readonly string[] | undefined,
  folder: string,
  signal: AbortSignal,
): Promise<Families> {
  const available = globSync(`*/demo.${extension}`, { cwd: actors }).map(dirname).toSorted()
  const families: Family[] = []
  const missing: Record<string, string> = {}
  for (const name of new Set(only?.flatMap((names) => names.split(',')) ?? available)) {
    if (name === 'none') continue
    if (!available.includes(name))
      throw new Fault('app-unknown', `"${name}" has no demo`, {
        hint: `Choose from: ${[...available, 'none'].join(', ')}.`,
      })
    const module = await importIfInstalled(name)
    if (typeof module === 'string') {
      missing[name] = module
      continue
    }
    const { config, seed, start } = module
    const dataDir = join(folder, 'families', name)
    mkdirSync(dataDir, { recursive: true })
    families.push({
      name,
      dataDir,
      seed,
      start,
      config: typeof config === 'function' ? await (config as Configure)({ signal, dataDir }) : config,
    })
  }
  return { families, missing }
}

/** @returns the family's demo, or else the command that installs its libraries */
async function importIfInstalled(name: string): Promise<DemoModule | string> {
  try {
    await import(new URL(`${name}/index.${extension}`, actors).href)
    const module = (await import(new URL(`${name}/demo.${extension}`, actors).href)) as DemoModule
    const lacking = (module.packages ?? []).filter(
      (specifier) => !isResolvable(specifier.replace(/(?<=.)@.*/, '')),
    )
    return lacking.length === 0 ? module : `npm install ${lacking.join(' ')}`
  } catch (error) {
    if (!String((error as NodeJS.ErrnoException).code).endsWith('MODULE_NOT_FOUND')) throw error
    return 'npm install --include=optional'
  }
}
