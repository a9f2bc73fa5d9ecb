// `troupe check`: tries a release on stored data before it is deployed.
import { join } from 'node:path'
import { Fault } from '../../runtime/faults/fault.ts'
import { loadedApps } from '../apps/app.ts'
import { defineCliCommand } from '../apps/app-command.ts'
import { file, flag, option, repeated, text } from '../commands/framework/parameters.ts'
import { SystemClock } from '../platform/system/system-clock.ts'
import { checkRelease } from '../apps/release-check/check-release.ts'
import { findingLines } from '../apps/release-check/findings.ts'
import { openStores } from '../apps/release-check/open-stores.ts'
import { loadConfiguration } from '../service/configuration.ts'
import { loadDefinitions } from '../service/doctor/startup-checks.ts'
import { variablesIn } from '../service/env-file.ts'
import { program } from '../service/program.ts'
import { defaultDataFolder, settingTable } from '../service/settings.ts'
import { withTargetOptions } from './target-options.ts'
import { runningService } from '../service/service-file.ts'
import type { CliCommand } from '../apps/app-command.ts'
import type { SessionOptions } from './target-options.ts'

const progressMs = 2_000
const { app, load, data, store, passphraseFile } = settingTable

export const check: CliCommand = defineCliCommand({
  name: 'check',
  summary: 'Check that a release of an app can read the stored data and finish the stored work.',
  details:
    'It changes nothing, runs no handler or step, and works beside a running service. Exits with 1 if it finds a failure.',
  examples: [
    'troupe check --app ./app.ts --from ./data',
    'troupe check --app ./app.ts --from s3://bucket/shop',
  ],
  parameters: {
    from: repeated(
      option(
        text(
          'a backup, a postgres:// URL, or the data folder of each node; default the configured store or data',
        ),
      ),
    ),
    allowEmpty: flag('pass if the database has no data of Troupe yet, as before the first release'),
    config: program.parameters.config,
    envFile: option(file('file of environment variables; those that are set already are kept')),
    app,
    load,
    data,
    store,
    passphraseFile,
  },
  async run({ from, envFile, allowEmpty, ...flags }, { env, signal, stderr }) {
    const variables = envFile === undefined ? {} : variablesIn(envFile)
    Object.assign(process.env, variables)
    const { settings, config } = await loadConfiguration(flags, { ...variables, ...env })
    if (settings.app.length + settings.load.length === 0)
      throw new Fault('argument-missing', 'Cannot check a release: no app is given', {
        hint: 'Add --app FILE or --config FILE.',
      })
    const definitions = await loadDefinitions({ apps: settings.app, load: settings.load })
    const clock = new SystemClock()
    await using cleanup = new AsyncDisposableStack()
    const places =
      from.length > 0 ? from : [settings.store ?? settings.journal ?? settings.data ?? defaultDataFolder]
    let status = 'Reading the data'
    cleanup.use(setInterval(() => stderr.write(`${status}…\n`), progressMs))
    const stores = await openStores(places, {
      clock,
      signal,
      cleanup,
      allowEmpty,
      passphraseFile: flags.passphraseFile ?? settings.backupPassphraseFile ?? settings.passphraseFile,
    })
    const progress = (paths: number): void =>
      void (status = `Checked ${paths.toLocaleString('en-US')} entities`)
    const apps = loadedApps(definitions).filter(({ spec }) => spec.checkState !== undefined)
    const folders = [...new Set([...places, settings.data ?? defaultDataFolder])]
    async function checkState(type: string, state: unknown): Promise<string[]> {
      const warnings: string[] = []
      for (const { name, spec } of apps) {
        const place = {
          config: Object(config[name]) as Record<string, unknown>,
          dataDirs: folders.map((folder) => join(folder, 'apps', name)),
        }
        warnings.push(...((await spec.checkState?.(type, state, place)) ?? []))
      }
      return warnings
    }
    const findings = await checkRelease(definitions, stores, { clock, signal, progress, checkState })
    const hasIndex = findings.some(({ type }) => definitions.find(type)?.spec.index !== undefined)
    return { findings, lacksIndexes: hasIndex && stores.every(({ indexes }) => indexes === undefined) }
  },
  render: ({ findings, lacksIndexes }) =>
    [
      ...(findings.length === 0 ? ['No entity is stored.'] : findingLines(findings)),
      ...(lacksIndexes ? ['This data has no stored indexes, so their rows were not compared.'] : []),
    ].join('\n'),
  exitCode: ({ findings }) => (findings.some(({ level }) => level === 'failure') ? 1 : 0),
})

/** Apps could name a command "check" or "demo" before Troupe had one, and such a command keeps its meaning. */
export async function isAppCommand(given: SessionOptions): Promise<boolean> {
  const has = (pattern: RegExp): boolean => given.words.some((word) => pattern.test(word.text))
  const { input } = await withTargetOptions(given, undefined)
  if (input.url !== undefined) return true
  // The app is evaluated only once, here, so it needs its variables already.
  const words = given.words.flatMap((word) => word.text.split(/(?<=^--env-file)=/))
  const envFile = words.find((_, index) => words[index - 1] === '--env-file')
  if (envFile !== undefined) Object.assign(process.env, variablesIn(envFile))
  const { settings } = await loadConfiguration(
    { app: input.app, load: input.load, config: input.config },
    process.env,
  )
  const apps = loadedApps(await loadDefinitions({ apps: settings.app, load: settings.load }))
  const own = apps
    .flatMap(({ spec }) => spec.commands ?? [])
    .filter(({ name }) => name.split(' ')[0] === given.words[0]?.text)
  if (has(/^--from(=|$)/)) return own.some(({ parameters }) => 'from' in parameters)
  if (settings.app.length + settings.load.length > 0) return own.length > 0
  // Only a running service knows its commands.
  const service = process.env['TROUPE_URL'] ?? (await runningService(input.data ?? defaultDataFolder))
  return service !== undefined && !has(/^(--help|-h)$/)
}
