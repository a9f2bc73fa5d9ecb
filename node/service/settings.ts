// The settings of `troupe serve`. One table defines the flags, the variables and the keys of the file.
import * as param from '../commands/framework/param.ts'
import { hostOf, proxyHopsMax } from '../server/http/http-options.ts'
import { clusterFrom, nodeNameFrom } from './cluster-input.ts'
import { program } from './program.ts'
import { storeFrom } from './store-flags.ts'
import { leaseMsDefault, leaseMsMax } from '../../runtime/cluster/failure/timing.ts'
import { stopTimeoutMsMax, stopTimeoutMsMin } from '../cluster/shutdown/budgets.ts'
import { Fault } from '../../runtime/faults/fault.ts'
import type { ClusterOptions } from '../cluster/cluster-options.ts'
import type { Defaulted, InputOf } from '../commands/framework/parameters.ts'
import type { ServiceOptions } from './service-options.ts'

export type Environment = Readonly<Record<string, string | undefined>>

/** Relative to the working directory. */
export const defaultDataFolder = 'troupe-data'

const { app, load, name, journal, cluster, listen, announce, seed, label, relay, discover, passphraseFile } =
  program.parameters

export const settingTable = {
  app,
  data: {
    ...program.parameters.data,
    summary: `folder for the journal and the apps' files; default the cluster folder, or ./${defaultDataFolder}`,
  },
  http: param.option(
    param.text('HOST:PORT of the API; default 127.0.0.1:7400, or a free port if that is in use'),
  ),
  tlsCert: param.option(param.file('PEM certificate chain for HTTPS')),
  tlsKey: param.option(param.file('PEM private key for HTTPS')),
  behindProxy: {
    ...param.flag('allow a routable address because a proxy terminates TLS; a number says how many proxies'),
    max: proxyHopsMax,
  } as Defaulted<boolean | number>,
  allowedHost: param.repeated(param.text('host name to accept in requests')),
  corsOrigin: param.repeated(param.text('origin whose pages may call the API')),
  bodyBytesMax: param.option(param.count('size of a request; default 16 MiB', { min: 1_024, max: 2 ** 28 })),
  requestsPerSecondMax: param.option(
    param.count('rate limit per caller; default 2000', { min: 1, max: 1e9 }),
  ),
  socketsMax: param.option(param.count('open WebSockets; default 10000', { min: 1, max: 1e7 })),
  threads: param.option(param.text('worker threads; default auto, one fewer than the CPU cores')),
  threadStall: param.option(
    param.duration('blocking time after which a worker is replaced; default 30s', {
      min: 100,
      max: 86_400_000,
    }),
  ),
  stopTimeout: param.option(
    param.duration('time in which a stop finishes running work; default 25s', {
      min: stopTimeoutMsMin,
      max: stopTimeoutMsMax,
    }),
  ),
  threadHeap: param.option(param.count('heap limit of a worker in MiB', { min: 64, max: 1_048_576 })),
  logLevel: param.option(
    param.choice('default TROUPE_LOG, or info', ['debug', 'info', 'warn', 'error', 'silent']),
  ),
  holdWork: param.flag('start no stored timer, step or message, and refuse the changes of users'),
  strict: param.flag('freeze payloads and check that they are serializable'),
  noStrict: param.flag('override --strict'),
  noLatencies: param.flag('do not time handlers for the latency histograms'),
  load: { ...load, summary: 'load a module of definitions; repeatable' },
  name,
  store: param.option(
    param.text('postgres:// URL for the journal and coordination; needs TROUPE_CLUSTER_SECRET'),
  ),
  historyKeep: param.option(
    param.duration('how long the past states of entities without events are kept', {
      min: 60_000,
      max: 3_650 * 86_400_000,
    }),
  ),
  journal,
  cluster,
  listen,
  announce,
  seed,
  label,
  relay,
  discover,
  passphraseFile,
  backup: param.option(param.file('back up continuously to s3://BUCKET/PREFIX or a folder')),
  backupKeep: param.option(
    param.duration('how far back the backup reaches; default 14d', { min: 60_000, max: 3_650 * 86_400_000 }),
  ),
  backupPassphraseFile: param.option(
    param.file("passphrase that encrypts the backup; default that of the node's cluster keys"),
  ),
  backupPreviousPassphraseFile: param.option(
    param.file("the backup's passphrase so far, in order to replace it"),
  ),
  mirrors: param.option(param.count('other nodes that replicate each write; default 1', { min: 0, max: 3 })),
  lease: param.option(
    param.duration('how long actors may run without contact to the leader; default 1200ms', {
      min: leaseMsDefault,
      max: leaseMsMax,
    }),
  ),
  mesh: param.option(
    param.choice('routing around broken links; "no-relay" carries nothing for others; default on', [
      'on',
      'no-relay',
      'off',
    ]),
  ),
  relayQuota: param.option(
    param.count('MiB a second that this node relays for one neighbour; default 64', {
      min: 1,
      max: 1_000_000,
    }),
  ),
  compressAbove: param.option(
    param.duration('compress traffic to nodes with at least this round-trip time', { min: 0, max: 60_000 }),
  ),
  packetFilter: param.option(param.text('network interface for the eBPF packet filter')),
  block: param.repeated(param.text('address or network that the packet filter drops; repeatable')),
}

export type Settings = InputOf<typeof settingTable>

/** @throws {Fault} those of `clusterFrom` */
export function serviceOptionsOf(
  settings: Settings,
  env: Environment,
): ServiceOptions & { readonly data: string } {
  const {
    threads = 'auto',
    threadStall,
    threadHeap,
    mirrors,
    lease: leaseMs,
    tlsCert,
    tlsKey,
    behindProxy,
    bodyBytesMax,
    requestsPerSecondMax,
    socketsMax,
  } = settings
  const nodeName = nodeNameFrom(settings)
  const store = storeFrom(settings)
  const clusterOptions = store === undefined ? clusterFrom(settings, env) : undefined
  if (leaseMs !== undefined && clusterOptions === undefined)
    throw new Fault('argument-invalid', 'Cannot run "troupe serve": --lease requires --cluster', {
      hint: 'Add the missing option, or remove the other.',
    })
  const network = networkOptionsOf(settings)
  const adminToken = env['TROUPE_ADMIN_TOKEN']?.trim()
  return {
    apps: settings.app,
    load: settings.load,
    data: settings.data ?? settings.cluster ?? defaultDataFolder,
    threads: threads === 'auto' ? threads : Number(threads),
    strict: settings.strict && !settings.noStrict,
    latencies: !settings.noLatencies,
    adminToken: adminToken === '' ? undefined : adminToken,
    http: {
      listen: settings.http,
      allowedHosts: settings.allowedHost,
      corsOrigins: settings.corsOrigin,
      tlsCert,
      tlsKey,
      behindProxy,
      bodyBytesMax,
      requestsPerSecondMax,
      socketsMax,
    },
    ...(settings.holdWork && { holdWork: true }),
    ...(settings.logLevel !== undefined && { log: { level: settings.logLevel } }),
    ...(settings.historyKeep !== undefined && { historyKeepMs: settings.historyKeep }),
    ...(nodeName !== undefined && { name: nodeName }),
    ...(settings.journal !== undefined && { journal: settings.journal }),
    ...(threadStall !== undefined && { threadStallMs: threadStall }),
    ...(settings.stopTimeout !== undefined && { stopTimeoutMs: settings.stopTimeout }),
    ...(threadHeap !== undefined && { threadHeapMiBMax: threadHeap }),
    ...backupOptionsOf(settings),
    ...(store && { store: { ...store, ...network, httpHost: hostOf(settings.http) } }),
    ...(clusterOptions && {
      cluster: {
        ...clusterOptions,
        ...network,
        ...(mirrors !== undefined && { mirrors }),
        ...(leaseMs !== undefined && { leaseMs }),
      },
    }),
  }
}

/** @throws {Fault} `argument-invalid` for a setting that would have no effect */
function networkOptionsOf(settings: Settings): Pick<ClusterOptions, 'mesh' | 'packetFilter'> {
  const { mesh, relayQuota, compressAbove: compressAboveMs, packetFilter, block: blocked } = settings
  const relayBytesPerSecond = relayQuota === undefined ? undefined : relayQuota * 1_048_576
  const hasMesh = mesh !== undefined || relayQuota !== undefined || compressAboveMs !== undefined
  const problem =
    packetFilter === undefined && blocked.length > 0
      ? '--block requires --packet-filter'
      : (hasMesh || packetFilter !== undefined) && (settings.cluster ?? settings.store) === undefined
        ? '--mesh, --relay-quota, --compress-above and --packet-filter require --cluster or --store'
        : undefined
  if (problem !== undefined)
    throw new Fault('argument-invalid', `Cannot run "troupe serve": ${problem}`, {
      hint: 'Add the missing option, or remove the other.',
    })
  return {
    ...(hasMesh && {
      mesh: { isRouting: mesh !== 'off', isRelay: mesh !== 'no-relay', relayBytesPerSecond, compressAboveMs },
    }),
    ...(packetFilter !== undefined && { packetFilter: { interface: packetFilter, blocked } }),
  }
}

function backupOptionsOf({
  backup: to,
  backupKeep: keepMs,
  backupPassphraseFile,
  backupPreviousPassphraseFile: previousPassphraseFile,
}: Settings): Pick<ServiceOptions, 'backup'> {
  if (to !== undefined)
    return { backup: { to, keepMs, passphraseFile: backupPassphraseFile, previousPassphraseFile } }
  if ((keepMs ?? backupPassphraseFile ?? previousPassphraseFile) === undefined) return {}
  throw new Fault(
    'argument-invalid',
    'Cannot run "troupe serve": --backup-keep and --backup-passphrase-file require --backup',
    {
      hint: 'Add the missing option, or remove the other.',
    },
  )
}
