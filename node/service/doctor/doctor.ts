// `troupe doctor`: explains why a service does not start, cannot be reached, or is unhealthy.
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { defineCliCommand } from '../../apps/app-command.ts'
import { connect } from '../../client/connect.ts'
import { program } from '../program.ts'
import { endpointAt, getJson } from '../endpoint.ts'
import { loadConfiguration } from '../configuration.ts'
import { runningService } from '../service-file.ts'
import { serviceOptionsOf, settingTable } from '../settings.ts'
import { lockFindings, storeConnectionFindings } from './connection-checks.ts'
import { backupMissing, findingsExitCode, findingsText } from './finding.ts'
import { failedCheck, runCheck, startupChecks } from './startup-checks.ts'
import type { CliCommand } from '../../apps/app-command.ts'
import type { Endpoint } from '../endpoint.ts'
import type { ConfigFlags } from '../configuration.ts'
import type { Environment } from '../settings.ts'
import type { Finding } from './finding.ts'

const { parameters } = program

export const doctor: CliCommand = defineCliCommand({
  name: 'doctor',
  summary: 'Check a configuration, this machine and a running service for common problems.',
  details: 'Takes the options of "troupe serve". Exits with 1 if it finds a problem.',
  examples: ['troupe doctor --config troupe.yaml', 'troupe doctor --url http://127.0.0.1:7400'],
  parameters: {
    url: parameters.url,
    token: parameters.token,
    config: parameters.config,
    set: parameters.set,
    ...settingTable,
  },
  async run({ url, token, ...flags }, { env }) {
    const address = url ?? ((flags.data ?? flags.config) === undefined ? env['TROUPE_URL'] : undefined)
    if (address !== undefined)
      return await checkService(await endpointAt(address, { token, data: flags.data }))
    // A switch that is off was not given, and must not override the file.
    const given = Object.fromEntries(Object.entries(flags).filter(([, value]) => value !== false))
    return await checkMachine(given, env).catch((error: unknown) => [failedCheck('configuration', error)])
  },
  render: findingsText,
  exitCode: findingsExitCode,
})

async function checkMachine(flags: ConfigFlags, env: Environment): Promise<Finding[]> {
  const { settings, ...appConfig } = await loadConfiguration(flags, env)
  const options = { ...serviceOptionsOf(settings, env), ...appConfig }
  const service = await runningService(options.data)
  const findings = await startupChecks(options, service !== undefined)
  if (service !== undefined) return [...findings, ...(await checkService(service))]
  const { store, backup, data, journal = join(data, 'journal') } = options
  if (store !== undefined)
    return [...findings, ...(await storeConnectionFindings(store)), ...(await lockFindings(store))]
  return backup === undefined && existsSync(journal) ? [...findings, backupMissing()] : findings
}

async function checkService(endpoint: Endpoint): Promise<Finding[]> {
  const reached = await runCheck('service', async () => {
    const { node, version } = await getJson<{ node: string; version: string }>(endpoint, 'health')
    return `${node} (Troupe ${version}) responds at ${endpoint.url}`
  })
  if (reached.level !== 'ok') return [reached]
  // Over a WebSocket, to detect a proxy that does not forward upgrades.
  using client = connect(endpoint.url, { token: endpoint.token })
  const findings = await client
    .call<Finding[]>('service check')
    .catch((error: unknown) => [failedCheck('WebSocket API', error)])
  return [reached, ...findings]
}
