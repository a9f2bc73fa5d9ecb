// Validates an app's configuration. An error names the key and where it was set.
import { Fault } from '../../runtime/faults/fault.ts'
import { suggestName } from '../../runtime/faults/suggest-name.ts'
import { familyModule } from '../platform/modules/families.ts'
import { fromText, issuePath, validateInput } from '../commands/framework/validate-input.ts'
import { WrittenNumber, asText, withNumbers } from './written-number.ts'
import type { StandardSchemaV1 } from '@standard-schema/spec'
import type { ParameterTable } from '../commands/framework/parameters.ts'
import type { App } from './app.ts'

/** Where each dotted key was set, such as a file, a variable or a flag. */
export type ConfigSources = Readonly<Record<string, string>>

/** @throws {Fault} `config-invalid` */
export async function validateConfig(app: App, given: unknown, sources: ConfigSources): Promise<unknown> {
  const { config = {} } = app.spec
  // Some libraries' schemas are functions too.
  const spec = typeof config === 'function' && !('~standard' in config) ? await config() : config
  if (!('~standard' in spec)) return await validateTable(app.name, spec, given, sources)
  const result = await (spec as StandardSchemaV1)['~standard'].validate(withNumbers(given))
  if (result.issues === undefined) return result.value
  const [issue = { message: 'it is invalid' }] = result.issues
  throw configInvalid([app.name, ...issuePath(issue)].join('.'), issue.message, sources)
}

async function validateTable(
  app: string,
  table: ParameterTable,
  given: unknown,
  sources: ConfigSources,
): Promise<unknown> {
  if (typeof given !== 'object' || given === null || given instanceof WrittenNumber)
    throw configInvalid(app, 'expected keys and values', sources)
  const unknown = Object.keys(given).find((key) => !Object.hasOwn(table, key))
  if (unknown !== undefined) {
    const known = Object.keys(table).join(', ') || 'none'
    throw configInvalid(`${app}.${unknown}`, `there is no such key (known: ${known})`, sources)
  }
  const config: Record<string, unknown> = {}
  for (const [key, parameter] of Object.entries(table)) {
    const raw: unknown = Reflect.get(given, key)
    try {
      const value = fromText(parameter, withNumbers(parameter.kind === 'text' ? asText(raw) : raw))
      Object.assign(
        config,
        await validateInput({ name: app, parameters: { [key]: parameter } }, { [key]: value }),
      )
    } catch (error) {
      if (!Fault.is(error)) throw error
      const problem =
        raw === undefined ? 'it is required' : error.message.replace(`Cannot run "${app}": `, '')
      throw configInvalid(`${app}.${key}`, problem, sources)
    }
  }
  return config
}

/** The keys of `config` that resemble a loaded app's name. Other keys may configure apps that other nodes load. */
export function misspelledApps(config: object, apps: readonly App[]): { name: string; problem: string }[] {
  const names = apps.map(({ name }) => name)
  return Object.keys(config).flatMap((name) => {
    const near = names.includes(name) ? undefined : suggestName(name, names)
    if (near === undefined || familyModule(name) !== undefined) return []
    return [{ name, problem: `no app of that name is loaded; the nearest is "${near}"` }]
  })
}

export function configInvalid(key: string, problem: string, sources: ConfigSources): Fault {
  const related = Object.keys(sources).findLast(
    (one) => `${key}.`.startsWith(`${one}.`) || one.startsWith(`${key}.`),
  )
  const source = related === undefined ? undefined : sources[related]
  const from = source === undefined ? '' : ` from ${source}`
  return new Fault('config-invalid', `Cannot use the setting "${key}"${from}: ${problem}`, {
    hint: 'Correct the setting; docs/operations/service.md describes files, variables and flags.',
    details: { key, source },
  })
}
