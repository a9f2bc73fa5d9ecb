// Loads actor definitions from modules and looks them up by name.
import { importPinned } from './pinned-code.ts'
import { pathToFileURL } from 'node:url'
import { resolve } from 'node:path'
import { ActorDefinition, compiled } from '../../../runtime/definitions/definition.ts'
import { remoteChildProxy } from '../../../runtime/lifecycle/remote-child-proxy.ts'
import { escapeText } from '../../../runtime/faults/escape.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { suggestName } from '../../../runtime/faults/suggest-name.ts'
import { describeThrown, installHint } from '../../../runtime/faults/thrown.ts'
import { LoadableApp, appInvalid } from './loadable-app.ts'
import { familyModule } from './families.ts'
import { importUserModule, ownModule } from './module-hooks.ts'

export const definitionsMax = 10_000

/** Maximum names listed in a hint. */
const shownMax = 50

/** Built-in definitions. */
const builtIn: ReadonlyMap<string, ActorDefinition> = new Map([
  [remoteChildProxy.name, compiled(remoteChildProxy)],
])

/** One definition and the module that it was loaded from. */
export interface LoadedDefinition {
  readonly definition: ActorDefinition
  readonly source: string
}

/** An imported module whose definitions are not registered yet. */
export interface PreparedModule {
  readonly url: string
  /**
   * Registers the definitions and returns their sorted names.
   * @throws {Fault} `definition-taken` `definitions-full`
   */
  keep(): string[]
}

/** The source of definitions that were passed as objects, which worker threads cannot import. */
const programSource = '(program)'

export class Definitions {
  /** Set by the test kit: a test runner such as Vitest evaluates its own copy of each module that a test imports. */
  acceptsCopies = false
  /** The loaded apps, by name. */
  readonly apps: Map<string, LoadableApp> = new Map()
  readonly #byName = new Map<string, LoadedDefinition>()
  /** How often each module failed to load. */
  readonly #failed = new Map<string, number>()

  /** All definitions, sorted by name. */
  list(): LoadedDefinition[] {
    return [...this.#byName.values()].toSorted((a, b) => a.definition.name.localeCompare(b.definition.name))
  }

  /** Source modules, in load order. */
  sources(): string[] {
    return [...new Set([...this.#byName.values()].map(({ source }) => source))].filter(
      (source) => source !== programSource,
    )
  }

  /** The module that a loaded definition came from. */
  sourceOf(name: string): string | undefined {
    return this.#byName.get(name)?.source
  }

  /** The definition of that name, if it is loaded. */
  find(name: string): ActorDefinition | undefined {
    return this.#byName.get(name)?.definition ?? builtIn.get(name)
  }

  /** Whether a definition may run on, and be accepted from, untrusted nodes. */
  allowsUntrustedNodes(name: string): boolean {
    return this.find(name)?.spec.moves === 'anywhere'
  }

  /** Whether this is the loaded definition of its name or, with `acceptsCopies`, has the same version and messages. */
  has(definition: ActorDefinition): boolean {
    const loaded = this.find(definition.name)
    if (loaded === definition) return true
    return (
      this.acceptsCopies &&
      loaded?.version === definition.version &&
      loaded.messages().join() === definition.messages().join()
    )
  }

  /** @throws {Fault} `definition-unknown` */
  get(name: string): ActorDefinition {
    const found = this.find(name)
    if (found !== undefined) return found
    const known = [...this.#byName.keys()].toSorted()
    const near = suggestName(name, known)
    const all =
      known.length === 0
        ? 'None is loaded: load a file with "load FILE".'
        : `Loaded are ${known.slice(0, shownMax).join(', ')}.`
    throw new Fault(
      'definition-unknown',
      `Cannot find a definition "${escapeText(name, 64)}": ${known.length} are loaded`,
      {
        hint: near === undefined ? all : `Did you mean "${near}"? ${all}`,
      },
    )
  }

  /**
   * Imports a module and registers every definition that it exports.
   * @param file a path, resolved against the working directory, or a file URL
   * @returns the names found, sorted
   * @throws {Fault} `file-unloadable` it is missing, does not parse or throws; reports file and line, and can be
   * retried after a fix
   * @throws {Fault} `file-empty` it exports no definition
   * @throws {Fault} `definition-taken` another file has a definition of that name
   */
  async load(file: string): Promise<string[]> {
    return (await this.prepare(file)).keep()
  }

  /** Copies another registry's definitions without importing them again. */
  adopt(other: Definitions): void {
    for (const [name, loaded] of other.#byName) this.#byName.set(name, loaded)
    for (const [name, app] of other.apps) this.apps.set(name, app)
  }

  /**
   * Like `load`, but defers registration so that other threads can import the module first.
   * @throws {Fault} as `load`
   */
  async prepare(file: string): Promise<PreparedModule> {
    const url = file.startsWith('file:') ? file : (ownModule(file) ?? pathToFileURL(resolve(file)).href)
    const exported = await this.#import(file, url)
    const values = Object.values(exported).filter(
      (value) => value instanceof ActorDefinition || value instanceof LoadableApp,
    )
    if (values.length === 0) throw emptyFault(file, exported)
    return await this.#prepareValues(values, file, url)
  }

  /** Registers an app that was passed as an object, on this thread only. @throws {Fault} as `load` */
  async addApp(app: LoadableApp): Promise<void> {
    const prepared = await this.#prepareValues([app], app.name, programSource)
    prepared.keep()
  }

  /** Adds the built-in apps that the given ones require, directly or not. */
  async #withRequired(given: readonly LoadableApp[]): Promise<LoadableApp[]> {
    const apps = [...given]
    for (const { spec } of apps) {
      for (const name of spec.requires ?? []) {
        const isLoaded = this.apps.has(name) || apps.some((app) => app.name === name)
        const url = isLoaded ? undefined : familyModule(name)
        if (url === undefined) continue
        apps.push(
          ...Object.values(await this.#import(name, url)).filter((value) => value instanceof LoadableApp),
        )
      }
    }
    return apps
  }

  async #prepareValues(values: readonly unknown[], file: string, url: string): Promise<PreparedModule> {
    const apps = await this.#withRequired(values.filter((value) => value instanceof LoadableApp))
    const exported = values.filter((value) => value instanceof ActorDefinition)
    const found = [...new Set([...exported, ...apps.flatMap((app) => app.definitions)])]
    const lastByName = new Map(found.map((one) => [one.name, one]))
    const twin = found.find((one) => lastByName.get(one.name) !== one)
    const check = (): void => {
      for (const app of apps)
        if ((this.apps.get(app.name) ?? app) !== app) throw appInvalid(app.name, 'another app has that name')
      if (twin !== undefined && apps[0] !== undefined)
        throw appInvalid(apps[0].name, `two definitions are named "${twin.name}"`)
      for (const definition of found) this.#checkFree(definition, url, file)
    }
    check()
    return {
      url,
      keep: () => {
        check()
        for (const app of apps) this.apps.set(app.name, app)
        for (const definition of found) {
          if (url === programSource && this.#byName.has(definition.name)) continue
          this.#byName.set(definition.name, { definition, source: url })
        }
        return found.map((definition) => definition.name).toSorted()
      },
    }
  }

  /** The ESM loader caches failed imports, so each retry uses a new query string. */
  async #import(file: string, url: string): Promise<Record<string, unknown>> {
    const tries = this.#failed.get(url) ?? 0
    try {
      return await importPinned(tries === 0 ? url : `${url}?try=${tries}`, importUserModule)
    } catch (error) {
      this.#failed.set(url, tries + 1)
      throw await loadFault(file, url, error)
    }
  }

  #checkFree(definition: ActorDefinition, source: string, file: string): void {
    const taken = this.#byName.get(definition.name)
    if (taken !== undefined && taken.definition !== definition) {
      throw new Fault(
        'definition-taken',
        `Cannot load "${file}": "${definition.name}" is defined by ${taken.source === source ? 'an earlier load of it' : taken.source}`,
        { hint: 'Give one of the two another name, or start a new node to run changed code.' },
      )
    }
    if (taken === undefined && this.#byName.size >= definitionsMax) {
      throw new Fault(
        'definitions-full',
        `Cannot load "${file}": ${this.#byName.size} of ${definitionsMax} definitions are loaded`,
        {
          hint: 'Load fewer files into one node.',
        },
      )
    }
  }
}

async function loadFault(file: string, url: string, error: unknown): Promise<Fault> {
  const attempt = `Cannot load "${escapeText(file, 300)}"`
  const { code, url: missing } = Object(error) as { readonly code?: unknown; readonly url?: unknown }
  if (code === 'ERR_MODULE_NOT_FOUND' && typeof missing === 'string' && withoutTry(missing) === url) {
    return new Fault('file-unloadable', `${attempt}: there is no such file`, {
      hint: "Check the path; it is relative to the node's working directory.",
    })
  }
  if (code === 'ERR_UNSUPPORTED_DIR_IMPORT' && withoutTry(String(missing)) === url) {
    return new Fault('file-unloadable', `${attempt}: it is a folder`, {
      hint: 'Name the files in it, one by one.',
    })
  }
  const { name, message: fullMessage } = describeThrown(error)
  const message = fullMessage.replace(/\\nRequire stack:\\n- (.*?)(\\n- .*)?$/, ' imported from $1')
  // Imported lazily: it is rarely needed and would slow every thread's startup.
  const { placeOf } = await import('./load-place.ts')
  const place = await placeOf(error, url)
  const where = place === undefined ? '' : ` (${escapeText(place.file, 300)}:${place.line})`
  return new Fault(
    'file-unloadable',
    `${attempt}: ${message === '' ? name : `${name}: ${message}`}${where}`,
    {
      hint:
        importHint(message) ??
        installHint(error) ??
        (Fault.is(error) ? error.hint : undefined) ??
        'Fix the file and load it again.',
      cause: error,
      ...(place === undefined ? {} : { details: { ...place } }),
    },
  )
}

function importHint(message: string): string | undefined {
  if (message.includes('.json cannot be read'))
    return 'Check that tsconfig.json and the files that it extends are deployed, and are valid.'
  if (/export named|Named export/.test(message))
    return 'Check the name. If it is a type, use "import type" or "export type".'
  if (/^Cannot find (package|module) '(@\/|~)/.test(message))
    return 'Check the path, and that a tsconfig.json with this alias in "paths" is in the folder of the file or above it.'
  return undefined
}

function emptyFault(file: string, exported: Record<string, unknown>): Fault {
  const isForeign = Object.values(exported).some(isForeignDefinition)
  const names = Object.keys(exported)
  const others = names.length === 0 ? '' : `, only ${names.slice(0, shownMax).join(', ')}`
  return new Fault(
    'file-empty',
    `Cannot load "${escapeText(file, 300)}": it exports no definition${escapeText(others, 300)}`,
    {
      hint: isForeign
        ? 'Its definitions come from another copy of this package: import them from "troupe".'
        : 'Export what defineActor or defineSupervisor returns.',
    },
  )
}

/** Whether the value is a definition from another copy of this package. */
function isForeignDefinition(value: unknown): boolean {
  const prototype: unknown =
    typeof value === 'object' && value !== null ? Object.getPrototypeOf(value) : undefined
  const maker: unknown =
    Object(prototype) === prototype ? Reflect.get(Object(prototype) as object, 'constructor') : undefined
  return typeof maker === 'function' && maker.name === ActorDefinition.name
}

function withoutTry(url: string): string {
  return url.replace(/\?try=\d+$/, '')
}
