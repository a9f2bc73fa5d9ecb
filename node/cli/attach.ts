// `troupe attach`: opens the console on a running service.
import { Fault } from '../../runtime/faults/fault.ts'
import { optional, text } from '../commands/framework/parameters.ts'
import { program } from '../service/program.ts'
import { helpPage } from '../commands/framework/format/help-page.ts'
import { readArguments } from '../console/parser/arguments.ts'
import { styleOf } from './session.ts'
import { runningService } from '../service/service-file.ts'
import { defaultDataFolder } from '../service/settings.ts'
import { runRemote } from './remote.ts'
import { endpointAt } from '../service/endpoint.ts'
import type { AnySignature } from '../commands/framework/signature.ts'
import type { SessionOptions } from './target.ts'

const { url, token, data, exec, color, noColor } = program.parameters

export const attach: AnySignature = {
  name: 'troupe attach',
  summary: 'Open the console on a running service.',
  risk: 'high',
  role: 'view',
  parameters: {
    address: optional(text("the service's URL; default that of the data folder")),
    url,
    token,
    data,
    exec,
    color,
    noColor,
  },
  examples: ['troupe attach http://127.0.0.1:7400', 'troupe attach --data ./data'],
}

export async function runAttach(given: SessionOptions, signal: AbortSignal): Promise<number> {
  const { values, isHelp, isJson } = await readArguments(attach, given.words.slice(1))
  const input = { ...given.input, ...(values as { address?: string }) }
  if (isHelp) {
    process.stdout.write(`${helpPage(attach, styleOf(process, input))}\n`)
    return 0
  }
  const folder = input.data ?? defaultDataFolder
  const variable = input.data === undefined ? process.env['TROUPE_URL'] : undefined
  const address = input.address ?? input.url ?? variable ?? (await runningService(folder))?.url
  if (address === undefined) {
    throw new Fault('service-unreachable', `Cannot attach: no service is running on "${folder}"`, {
      hint: 'Pass the URL that "troupe serve" printed, or its --data folder.',
    })
  }
  return await runRemote(
    { input, words: [], isJson: isJson || given.isJson },
    await endpointAt(address, input),
    signal,
  )
}
