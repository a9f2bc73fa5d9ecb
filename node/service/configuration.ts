// Merges a configuration file, environment variables and flags, in rising priority, and records each key's source.
import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import { inputOf } from '../commands/framework/input.ts'
import { optionName } from '../commands/framework/usage.ts'
import { configInvalid } from '../apps/app-config.ts'
import { WrittenNumber, asText, withNumbers } from '../apps/written-number.ts'
import { decodeFile, fromText, jsonOrText } from '../commands/framework/validate-input.ts'
import { envTag, findUnusable, omitted, UnusableValue } from './config-variables.ts'
import { noteConfigurationFile } from './private-paths.ts'
import { settingTable } from './settings.ts'
import type { AnyParameter } from '../commands/framework/parameters.ts'
import type { ConfigSources } from '../apps/app-config.ts'
import type { Environment, Settings } from './settings.ts'

type Tree = Record<string, unknown>

/** The flags that were given: settings, `--config FILE` and `--set APP.KEY=VALUE`. */
export interface ConfigFlags extends Partial<Settings> {
  readonly config?: string | undefined
  readonly set?: readonly string[]
}

/** The options of `startNode` that configure apps. */
export interface AppConfiguration {
  readonly config: Tree
  readonly configSources: ConfigSources
}

const parameters: ReadonlyMap<string, AnyParameter> = new Map(Object.entries(settingTable))

/** @throws {Fault} `config-invalid` `config-unreadable` */
export async function loadConfiguration(
  flags: ConfigFlags,
  env: Environment,
): Promise<AppConfiguration & { readonly settings: Settings }> {
  const { config: file = env['TROUPE_CONFIG'] ?? '', set = [], ...given } = flags
  const files = [env['TROUPE_BASE_CONFIG'] ?? '', file].filter((one) => one !== '')
  const { values, sources, base } = await readFiles(files, env)
  for (const [key, parameter] of parameters) {
    const variable = `TROUPE_${optionName(key).replaceAll('-', '_').toUpperCase()}`
    const text = env[variable]?.trim() ?? ''
    // The cluster options read the passphrase variable, which a standalone node ignores.
    if (text === '' || key === 'passphraseFile') continue
    values[key] = variableValue(parameter, text)
    sources[key] = variable
  }
  for (const [key, value] of Object.entries(given)) {
    if (value === undefined || (Array.isArray(value) && value.length === 0)) continue
    values[key] = value
    sources[key] = `--${optionName(key)}`
  }
  const apps = appConfiguration(set, env, base)
  const unusable = findUnusable(values) ?? findUnusable(apps.config)
  if (unusable !== undefined)
    throw configInvalid(unusable.key, unusable.problem, { ...apps.configSources, ...sources })
  const { checkSettings } = await import('./settings-schema.ts')
  await checkSettings(values, sources)
  const settings = inputOf({ name: 'serve', parameters: settingTable }, values) as Settings
  return { settings, ...apps }
}

/** A later file replaces an earlier one's values, but adds to its apps and modules. An empty list replaces nothing. */
async function readFiles(
  files: readonly string[],
  env: Environment,
): Promise<{ values: Tree; sources: Record<string, string>; base: AppConfiguration }> {
  const values: Tree = {}
  const sources: Record<string, string> = {}
  const base = { config: {} as Tree, configSources: {} as Record<string, string> }
  for (const file of files) {
    noteConfigurationFile(file)
    const { config = null, ...fileSettings } = await readConfigFile(file, env)
    const earlier = { ...values }
    for (const [name, value] of Object.entries(fileSettings)) {
      const [key, parameter] = settingNamed(name, file)
      const read = (one: unknown): unknown =>
        one instanceof UnusableValue ? one : fileValue(key, parameter, one, dirname(file))
      const list = parameter.isRepeated === true ? [value].flat().map(read) : undefined
      if (value === null || list?.length === 0) continue
      const isAdded = key === 'app' || key === 'load'
      values[key] = isAdded ? [...new Set([earlier[key] ?? [], list].flat())] : (list ?? read(value))
      sources[key] = file
    }
    if (config !== null && !isTree(config))
      throw configInvalid('config', 'expected a section for each app', { config: file })
    base.config = merged(base.config, config ?? {})
    for (const app of Object.keys(config ?? {})) base.configSources[app] = file
  }
  return { values, sources, base }
}

function merged(lower: Tree, upper: Tree): Tree {
  const members = Object.entries(upper).map(([key, value]) => {
    const old = Object.hasOwn(lower, key) ? lower[key] : undefined
    return [key, isTree(old) && isTree(value) ? merged(old, value) : value] as const
  })
  return { ...lower, ...Object.fromEntries(members) }
}

/** Applies `TROUPE_APP__KEY` variables, then `--set` flags. @throws {Fault} `config-invalid` */
export function appConfiguration(
  set: readonly string[],
  env: Environment,
  base?: AppConfiguration,
): AppConfiguration {
  let config = base?.config ?? {}
  const configSources = { ...base?.configSources }
  const apply = (path: readonly string[], text: string, source: string): void => {
    let value = jsonOrText(text)
    if (typeof value === 'number' && String(value) !== text)
      value = text.includes('.') ? new WrittenNumber(text, value) : text
    config = withValue(config, path, value)
    configSources[path.join('.')] = source
  }
  for (const [variable, text = ''] of Object.entries(env)) {
    if (!/^TROUPE_\w+__\w+$/.test(variable) || text === '') continue
    const [app = '', ...keys] = variable.slice('TROUPE_'.length).toLowerCase().split('__')
    apply([app.replaceAll('_', '-'), ...keys.map(camelCase)], text, variable)
  }
  for (const assignment of set) {
    const [, key, text = ''] = /^([^=]+)=(.*)$/s.exec(assignment) ?? []
    if (key === undefined)
      throw configInvalid(assignment, 'expected APP.KEY=VALUE', { [assignment]: '--set' })
    apply(key.split('.'), text, '--set')
  }
  return { config, configSources }
}

function withValue(tree: Tree, [key = '', ...rest]: readonly string[], value: unknown): Tree {
  const old = Object.hasOwn(tree, key) ? tree[key] : undefined
  const member =
    rest.length === 0 ? value : withValue(isTree(old) || Array.isArray(old) ? (old as Tree) : {}, rest, value)
  if (Array.isArray(tree) && /^\d{1,4}$/.test(key)) return Object.assign(tree.slice(), { [key]: member })
  return { ...tree, [key]: member }
}

/** A key may be spelled like its flag, and a list's key in the plural. */
function settingNamed(name: string, file: string): [string, AnyParameter] {
  for (const [key, parameter] of parameters)
    if (camelCase(name) === key || (parameter.isRepeated === true && camelCase(name) === `${key}s`))
      return [key, parameter]
  if (name === 'compatibility')
    throw configInvalid(name, 'this key no longer exists; remove it', { [name]: file })
  const near = suggestName(name, [...parameters.keys(), 'config'])
  const advice = near === undefined ? `an app's settings belong under "config"` : `did you mean "${near}"?`
  throw configInvalid(name, `there is no such key; ${advice}`, { [name]: file })
}

/** Paths are relative to the file. */
function fileValue(key: string, parameter: AnyParameter, value: unknown, folder: string): unknown {
  if (typeof value !== 'string' || value === '')
    return withNumbers(parameter.kind === 'text' || parameter.kind === 'choice' ? asText(value) : value)
  const isPath = key === 'app' || key === 'load' ? /\.[cm]?[jt]sx?$/.test(value) : parameter.kind === 'file'
  return isPath && !value.includes('://') ? resolve(folder, value) : fromText(parameter, value)
}

function variableValue(parameter: AnyParameter, text: string): unknown {
  if (parameter.isRepeated === true) return text.split(/\s*,\s*/)
  return parameter.kind === 'flag' && /^[01]$/.test(text) ? text === '1' : fromText(parameter, text)
}

/** JSON is read as YAML, of which it is a subset. */
async function readConfigFile(file: string, env: Environment): Promise<Tree> {
  const { isScalar, parseDocument, visit } = await import('yaml')
  try {
    const text = decodeFile(await readFile(file), file).replaceAll(/\r\n?/g, '\n')
    const document = parseDocument(text, { merge: true, customTags: [envTag(env)] })
    if (document.errors[0] !== undefined) throw document.errors[0]
    for (const warning of document.warnings) process.emitWarning(warning)
    visit(document, {
      Pair(_, { key, value }, ancestors) {
        if (!isScalar(value) || value.tag !== '!env') return undefined
        // As in a variable of Troupe, commas separate the members of a setting's list.
        const isSetting = ancestors.at(-1) === document.contents && String(key) !== 'config'
        if (
          isSetting &&
          typeof value.value === 'string' &&
          settingNamed(String(key), file)[1].isRepeated === true
        )
          value.value = value.value.split(/\s*,\s*/)
        return value.value === omitted ? visit.REMOVE : undefined
      },
      Scalar(place, scalar) {
        const { value, source = '' } = scalar
        if (value === omitted) return visit.REMOVE
        if (place !== 'key' && typeof value === 'number' && String(value) !== source)
          scalar.value = new WrittenNumber(source, value)
        return undefined
      },
    })
    const tree: unknown = document.toJS() ?? {}
    if (isTree(tree)) return tree
    throw new Error('expected keys and values at the top level')
  } catch (error) {
    if (Fault.is(error)) throw error
    // The rest of a parser's message quotes the file, which may hold secrets.
    const [reason] = (error as Error).message.split(/:?\n/)
    throw new Fault('config-unreadable', `Cannot read "${file}": ${reason}`, {
      hint: 'Pass a YAML or JSON file.',
    })
  }
}

function camelCase(name: string): string {
  return name.replaceAll(/[_-]([a-z\d])/g, (_, letter: string) => letter.toUpperCase())
}

function isTree(value: unknown): value is Tree {
  return (
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    !(value instanceof WrittenNumber || value instanceof UnusableValue)
  )
}
