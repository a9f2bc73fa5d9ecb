// Checks whether a service could start on this machine with the given options.
import { X509Certificate } from 'node:crypto'
import { constants, existsSync } from 'node:fs'
import { access, readFile, stat, statfs } from 'node:fs/promises'
import { homedir } from 'node:os'
import { dirname, join, resolve, sep } from 'node:path'
import { readAuthority } from '../../cluster/trust/trust.ts'
import { checkAuthority } from '../../cluster/trust/leaf.ts'
import { identityMissing, readIdentity } from '../../journal/log/identity-file.ts'
import { Fault } from '../../../runtime/faults/fault.ts'
import { validateConfig } from '../../apps/app-config.ts'
import { loadedApps } from '../../apps/app.ts'
import { appModule } from '../../apps/apps.ts'
import { Definitions } from '../../platform/modules/definitions.ts'
import { Listener } from '../../server/http/listener.ts'
import { SystemDisk } from '../../platform/system/system-disk.ts'
import { SystemDurableDisk } from '../../platform/system/system-durable-disk.ts'
import { passphraseFrom } from '../../cluster/trust/passphrase.ts'
import { SystemPathGuard } from '../../cluster/trust/path-guard.ts'
import { TrustFolder } from '../../cluster/trust/trust-folder.ts'
import { libraryChecks, sqlEngineChecks } from './library-checks.ts'
import type { ClusterOptions } from '../../cluster/cluster-options.ts'
import type { HttpOptions } from '../../server/http/http-options.ts'
import type { ServiceOptions } from '../service-options.ts'
import type { Finding } from './finding.ts'

/** A string describes a passed check. */
type Outcome = string | Omit<Finding, 'check'>

/** A check that throws has found a problem. */
export async function runCheck(check: string, run: () => Promise<Outcome>): Promise<Finding> {
  try {
    const outcome = await run()
    return typeof outcome === 'string' ? { check, level: 'ok', message: outcome } : { check, ...outcome }
  } catch (error) {
    return failedCheck(check, error)
  }
}

export function failedCheck(check: string, error: unknown): Finding {
  if (Fault.is(error)) return { check, level: 'problem', message: error.message, hint: error.hint }
  return { check, level: 'problem', message: String(error) }
}

/** @param isRunning a service already holds the address and the keys */
export async function startupChecks(
  options: ServiceOptions & { data: string },
  isRunning: boolean,
): Promise<Finding[]> {
  const { data, cluster, store, http = {} } = options
  const { tlsCert } = http
  const checks = [runCheck('runtime', checkRuntime), runCheck('data', () => checkFolder(data))]
  if (process.platform === 'win32')
    checks.push(runCheck('permissions', () => Promise.resolve(checkProfile(data))))
  if (tlsCert !== undefined) checks.push(runCheck('certificate', () => checkCertificate(tlsCert)))
  if (store !== undefined)
    checks.push(
      runCheck('store', async () => (await import('../../stores/postgres/check-store.ts')).checkStore(store)),
    )
  if (!isRunning) {
    checks.push(
      runCheck('apps', () => checkApps(options)),
      runCheck('address', () => checkAddress(http)),
    )
    if (cluster !== undefined) checks.push(runCheck('cluster keys', () => checkKeys(cluster)))
  }
  return [...(await Promise.all(checks)), ...libraryChecks(), ...(await sqlEngineChecks())]
}

async function checkRuntime(): Promise<Outcome> {
  try {
    await import('classic-level')
  } catch (error) {
    const message = `the journal's native module does not load: ${String(error)}`
    return { level: 'problem', message, hint: 'Run "npm rebuild classic-level" on this machine.' }
  }
  const limits = await readFile('/proc/self/limits', 'utf8').catch(() => '')
  const openFiles = Number(/Max open files\s+(\d+)/.exec(limits)?.[1] ?? Infinity)
  if (openFiles < 4_096)
    return {
      level: 'warning',
      message: `only ${openFiles} files and sockets can be open`,
      hint: 'Raise "ulimit -n" or LimitNOFILE.',
    }
  return `Node.js ${process.versions.node} on ${process.platform} ${process.arch}`
}

async function checkFolder(data: string): Promise<Outcome> {
  let existing = resolve(data)
  while (!existsSync(existing) && dirname(existing) !== existing) existing = dirname(existing)
  const isWritable = await access(existing, constants.W_OK).then(
    () => true,
    () => false,
  )
  if (!isWritable || !(await stat(existing)).isDirectory())
    return {
      level: 'problem',
      message: `${existing} is not a writable folder`,
      hint: 'Fix its permissions, or choose another --data.',
    }
  await checkJournalIdentity(join(data, 'journal'))
  const { bavail, bsize } = await statfs(existing)
  const freeGiB = (bavail * bsize) / 2 ** 30
  const message = `${data} has ${freeGiB.toFixed(1)} GiB free`
  return freeGiB >= 1
    ? message
    : { level: 'warning', message, hint: 'Free some space: writes fail on a full disk.' }
}

/** @throws {Fault} `journal-damaged` `journal-newer`, as a start would */
async function checkJournalIdentity(folder: string): Promise<void> {
  const disk = new SystemDurableDisk()
  const files = await disk.names(join(folder, 'log')).catch(() => [])
  if (files.length > 0 && (await readIdentity(disk, folder)) === undefined) throw identityMissing(folder)
}

/** Windows has no permission bits. Files inherit their folder's access list, which is private inside a user's profile. */
function checkProfile(data: string): Outcome {
  if (
    resolve(data)
      .toLowerCase()
      .startsWith(homedir().toLowerCase() + sep)
  )
    return `${data} is in your profile`
  return {
    level: 'warning',
    message: `${data} is outside your profile, so other users may be able to read its keys and tokens`,
    hint: `Move it, or run in cmd.exe: icacls "${data}" /inheritance:r /grant:r "%USERNAME%:(OI)(CI)F"`,
  }
}

async function checkCertificate(file: string): Promise<Outcome> {
  const { validToDate } = new X509Certificate(await readFile(file))
  const daysLeft = (validToDate.getTime() - Date.now()) / 86_400_000
  const message = `${file} is valid until ${validToDate.toISOString()}`
  if (daysLeft > 14) return message
  return { level: daysLeft > 0 ? 'warning' : 'problem', message, hint: 'Renew it, and restart the service.' }
}

/** Imports the apps and validates their configuration. */
export async function checkApps({
  apps = [],
  load = [],
  config = {},
  configSources = {},
}: ServiceOptions): Promise<Outcome> {
  const definitions = await loadDefinitions({ apps, load })
  for (const app of loadedApps(definitions)) await validateConfig(app, config[app.name] ?? {}, configSources)
  return definitions.apps.size === 0
    ? 'none given'
    : `loaded and configured: ${[...definitions.apps.keys()].join(', ')}`
}

/** Imports the apps that are given as files or names, without starting them. */
export async function loadDefinitions({
  apps = [],
  load = [],
}: Pick<ServiceOptions, 'apps' | 'load'>): Promise<Definitions> {
  const definitions = new Definitions()
  for (const file of [...load, ...apps.filter((app) => typeof app === 'string').map(appModule)])
    await definitions.load(file)
  return definitions
}

async function checkAddress(http: HttpOptions): Promise<Outcome> {
  const listener = await Listener.open(http)
  const { url } = listener
  listener.close()
  return `${url} is free`
}

async function checkKeys(cluster: ClusterOptions): Promise<Outcome> {
  const guard = new SystemPathGuard()
  const passphrase = await passphraseFrom(cluster, new SystemDisk(), guard)
  const folder = await TrustFolder.open(join(cluster.folder, 'trust'), {
    disk: new SystemDurableDisk(),
    guard,
    passphrase,
  })
  const authority = await readAuthority(folder)
  if (authority !== undefined) checkAuthority(authority, Date.now())
  return `the passphrase opens ${cluster.folder}`
}
