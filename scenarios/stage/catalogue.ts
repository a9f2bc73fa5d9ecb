// Loads built-in scenarios by name and user scenarios by path.
import { ActorDefinition } from '../../runtime/definitions/definition.ts'
import { escapeText } from '../../runtime/faults/escape.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import { pathToFileURL } from 'node:url'
import { globSync } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { importUserModule } from '../../node/platform/modules/module-hooks.ts'
import { Scenario } from './scenario.ts'
import { App } from '../../node/apps/app.ts'
import type { ScenarioSpec } from './scenario.ts'

/** The scenarios that show the runtime itself, in suggested reading order. */
export const runtimeScenarios = [
  'hello',
  'counter',
  'heal',
  'tour',
  'threads',
  'moving',
  'pressure',
  'loss',
  'outage',
  'partition',
  'mesh',
  'moves',
  'drill',
  'rolling',
  'restart',
  'bank',
  'journey',
  'hundred',
] as const

export interface LoadedScenario extends ScenarioSpec {
  readonly name: string
  readonly scenario: Scenario
  /** The file URL of the script. */
  readonly url: string
  /** File URLs of the modules whose actors it needs. */
  readonly load: readonly string[]
}

const extension = import.meta.url.endsWith('.ts') ? '.ts' : '.js'

const scripts = globSync(`*/play${extension}`, { cwd: new URL('../stories/', import.meta.url) })

/** Every folder of `scenarios/stories/` that has a `play.ts`. */
export const names: readonly string[] = [
  ...new Set([...runtimeScenarios, ...scripts.map(dirname).toSorted()]),
]

export async function builtInScenarios(): Promise<LoadedScenario[]> {
  return await Promise.all(names.map(loadBuiltIn))
}

/**
 * Finds a scenario by name or file path.
 * @throws {Fault} `scenario-unknown` `file-unloadable` `scenario-invalid`
 */
export async function findScenario(name: string): Promise<LoadedScenario> {
  if (names.includes(name)) return await loadBuiltIn(name)
  if (/[/\\]|\.[cm]?[jt]sx?$/.test(name)) return await loadScenario(name, pathToFileURL(resolve(name)))
  const near = suggestName(name, names)
  throw new Fault('scenario-unknown', `Cannot find the scenario "${escapeText(name, 60)}": there is none`, {
    hint:
      near === undefined
        ? 'See all with "troupe scenario ls", or give the path of a file.'
        : `Did you mean "${near}"?`,
  })
}

async function loadBuiltIn(name: string): Promise<LoadedScenario> {
  return await loadScenario(name, new URL(`../stories/${name}/play${extension}`, import.meta.url))
}

async function loadScenario(name: string, url: URL): Promise<LoadedScenario> {
  const exported = Object.values(await imported(name, url))
  const scenario = exported.find((one) => one instanceof Scenario)
  if (scenario === undefined) {
    throw new Fault('scenario-invalid', `Cannot run "${escapeText(name, 300)}": it exports no scenario`, {
      hint: 'Export what defineScenario returns.',
    })
  }
  const beside = (scenario.spec.load ?? []).map((file) => new URL(built(file, url), url).href)
  const own = exported.some((one) => one instanceof ActorDefinition || one instanceof App) ? [url.href] : []
  const { app } = scenario.spec
  const located = app === undefined ? {} : { app: new URL(built(app, url), url).href }
  return { ...scenario.spec, ...located, name, scenario, url: url.href, load: [...own, ...beside] }
}

/** A compiled script loads compiled actor modules. */
function built(file: string, { pathname }: URL): string {
  return pathname.endsWith('.js') ? file.replace(/\.ts$/, '.js') : file
}

async function imported(name: string, url: URL): Promise<Record<string, unknown>> {
  try {
    return await importUserModule(url.href)
  } catch (error) {
    if (Fault.is(error)) throw error
    throw new Fault(
      'file-unloadable',
      `Cannot load "${escapeText(name, 300)}": ${escapeText(error instanceof Error ? error.message : String(error), 300)}`,
      { hint: 'Check the path and fix any errors in the file.', cause: error },
    )
  }
}
