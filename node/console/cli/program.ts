// The options and help text of `troupe`.
import { flag, option, repeated, text, file } from '../../admin/parameter.ts'
import { exit } from '../shell/exit.ts'
import { help } from '../shell/help.ts'
import { commandLines, parameterLines } from '../format/help-page.ts'
import { exitCodes } from '../shell/outcome.ts'
import { journalExport } from '../views/journal/export.ts'
import { journalImport } from '../views/journal/import.ts'
import { run } from '../shell/run.ts'
import { adminCommands } from '../../admin/registry.ts'
import type { Signature } from '../../admin/command.ts'
import type { Style } from '../format/style.ts'

export interface ProgramInput {
  readonly load: readonly string[]
  readonly name: string | undefined
  readonly threads: string | undefined
  readonly journal: string | undefined
  readonly cluster: string | undefined
  readonly listen: readonly string[]
  readonly announce: readonly string[]
  readonly seed: readonly string[]
  readonly label: readonly string[]
  readonly relay: readonly string[]
  readonly discover: boolean
  readonly passphraseFile: string | undefined
  readonly url: string | undefined
  readonly token: string | undefined
  readonly app: readonly string[]
  readonly data: string | undefined
  readonly config: string | undefined
  readonly set: readonly string[]
  readonly exec: readonly string[]
  readonly noStrict: boolean
  readonly color: boolean
  readonly noColor: boolean
  readonly version: boolean
}

export const program: Signature<ProgramInput> = {
  name: 'troupe',
  summary: 'Start a node and open a console on it.',
  risk: 'high',
  role: 'admin',
  parameters: {
    load: repeated(option(file('load a module of definitions; repeatable; default the hello scenario'))),
    name: option(text('node name; default local, or the name of the cluster folder')),
    threads: option(text('number of worker threads, or auto for one fewer than the CPU cores; default 0')),
    journal: option(file('journal folder for durable actors; created if missing')),
    cluster: option(file('node folder created by "troupe cluster init" or "join"')),
    listen: repeated(option(text('listen address, HOST:PORT or a multiaddr; default a free loopback port'))),
    announce: repeated(option(text('address to advertise, if different from the listen address'))),
    seed: repeated(option(text('address of a cluster node, in addition to the known peers'))),
    label: repeated(option(text('node label for placement, such as gpu'))),
    relay: repeated(option(text('address of a relay for inbound connections'))),
    discover: flag('discover nodes on the local network with mDNS'),
    passphraseFile: option(file('file containing the key passphrase; default TROUPE_PASSPHRASE_FILE')),
    url: option(text('run the command on this service; default TROUPE_URL')),
    token: option(text('bearer token for the service; default TROUPE_TOKEN')),
    app: repeated(text('start a built-in app or a module; repeatable')),
    data: option(file('use this data folder, or the service running on it')),
    config: option(file('YAML or JSON configuration; default TROUPE_CONFIG')),
    set: repeated(text('configure an app: APP.KEY=VALUE; repeatable')),
    exec: repeated({ ...option(text('run a command and exit; repeatable')), short: 'e' }),
    noStrict: flag('do not freeze payloads or check that they are serializable'),
    color: flag('use colour even without a terminal'),
    noColor: flag('disable colour; same as NO_COLOR=1'),
    version: { ...flag('print the version'), short: 'v' },
  },
  examples: [
    'troupe',
    'troupe --load ./account.ts',
    'troupe --threads auto',
    'troupe --journal ./data',
    'troupe --cluster ./amsterdam --passphrase-file ./passphrase',
    'troupe up --nodes 3',
    `troupe -e 'spawn counter c' -e 'ask c value'`,
    'troupe run ./demo.troupe',
  ],
}

const json = flag('print each result as one line of JSON')

/** What `troupe --help` prints; made without loading the kernel. */
export function programHelp(
  style: Style,
  further: readonly { readonly name: string; readonly tells: string }[] = [],
): string {
  const { summary, examples } = program
  return [
    summary,
    '',
    ...examples.map((example) => `  ${style.paint('active', example)}`),
    '',
    `${style.paint('strong', 'Usage')}  troupe [OPTIONS] [COMMAND …]`,
    ...parameterLines({ ...program, parameters: { ...program.parameters, json } }, style),
    '',
    style.paint('strong', 'Commands'),
    ...commandLines([...adminCommands, journalExport, journalImport, run, help, exit], style),
    '',
    style.paint('strong', 'Exit codes'),
    ...exitCodes.map(([code, meaning]) => `  ${String(code).padStart(3)}  ${meaning}`),
    '',
    style.paint('faint', 'Commands can also be piped in. "troupe COMMAND --help" describes a command.'),
    style.paint('faint', '"troupe journal --help" covers offline journal maintenance.'),
    style.paint('faint', '"troupe cluster --help" covers creating and joining a cluster.'),
    ...further.map(({ name, tells }) => style.paint('faint', `"troupe ${name} --help" ${tells}.`)),
  ].join('\n')
}
