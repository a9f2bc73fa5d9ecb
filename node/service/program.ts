// The options and help text of `troupe`.
import { flag, option, repeated, text, file } from '../commands/framework/parameters.ts'
import { familyNames } from '../platform/modules/families.ts'
import { parameterLines, wrap } from '../commands/framework/format/help-page.ts'
import { exitCodes } from '../console/shell/outcome.ts'
import type { Signature } from '../commands/framework/signature.ts'
import type { Style } from '../commands/framework/format/style.ts'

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
    announce: repeated(
      option(
        text('address to advertise, if different from the listen address; a URL adds a WebSocket address'),
      ),
    ),
    seed: repeated(option(text('address of a cluster node, in addition to the known peers'))),
    label: repeated(option(text('node label for placement, such as gpu'))),
    relay: repeated(option(text('address of a relay for inbound connections'))),
    discover: flag('discover nodes on the local network with mDNS'),
    passphraseFile: option(file('file containing the key passphrase; default TROUPE_PASSPHRASE_FILE')),
    url: { ...option(text('run the command on this service; default TROUPE_URL')), placeholder: 'URL' },
    token: option(text('bearer token for the service; default TROUPE_TOKEN')),
    app: { ...repeated(text('start a built-in app or a module; repeatable')), placeholder: 'APP' },
    data: { ...option(file('use this data folder, or the service running on it')), placeholder: 'DIR' },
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

/** The commands that are programs of their own, with their arguments and summaries. */
export const programCommands: Readonly<Record<string, readonly [usage: string, summary: string]>> = {
  init: ['DIR', 'Create a small app with a test'],
  dev: ['--app FILE', 'Run a service, and reload it when a file changes'],
  check: ['--app FILE', 'Try a release on stored data before you deploy it'],
  serve: ['--app APP', 'Run a service with the HTTP API and the inspector'],
  attach: ['URL', 'Open the console on a running service'],
  up: ['--nodes N', 'Start a cluster on this machine'],
  doctor: ['', 'Check the configuration, the machine and a service'],
}

/** The console's main commands by purpose. `troupe help` lists all. */
export const commandGroups: Readonly<Record<string, string>> = {
  'spawn tell ask stop kill restart suspend resume': 'Control actors',
  'tree ls info state mailbox why entities dead': 'Inspect actors',
  'top tail trace watch events': 'Follow activity',
  'threads move spread rebalance drain': 'Place actors',
  'cluster nodes homes mirrors views': 'Manage a cluster',
  'journal replay projections migrate export': 'Manage stored data',
}

/** What `troupe --help` prints: one screen, made without loading the kernel. */
export function programHelp(
  style: Style,
  further: readonly { readonly name: string; readonly tells: string }[] = [],
): string {
  const heading = (title: string): string => `\n${style.paint('strong', title)}`
  const row = (left: string, width: number, right: string): string =>
    `  ${style.paint('active', left.padEnd(width))}  ${right}`
  const { url, data, load, exec } = program.parameters
  const parameters = {
    url,
    data,
    load: { ...load, summary: 'load actors and apps into the console' },
    exec,
    json,
  }
  const notes = [
    '"troupe help" lists every command; "troupe COMMAND --help" describes one.',
    'Exit codes and all options: "troupe help options".',
    ...further.map(({ name, tells }) => `"troupe ${name} --help" ${tells}.`),
  ]
  return [
    'Start a node and open a console on it, or run a command.',
    `${heading('Usage')}  troupe [OPTIONS] [COMMAND …]`,
    ...parameterLines({ ...program, parameters }, style),
    heading('Run'),
    ...Object.entries(programCommands).map(([name, [usage, summary]]) =>
      row(`${name} ${usage}`, 16, summary),
    ),
    heading('Commands'),
    row('query workflow stuck user', 47, 'Manage your app'),
    ...Object.entries(commandGroups).map(([names, purpose]) => row(names, 47, purpose)),
    `${heading('Built-in families')}  "troupe help NAME" lists their commands`,
    ...wrap(familyNames().join(' '), 78).map((line) => `  ${style.paint('active', line)}`),
    '',
    ...notes.map((note) => style.paint('faint', note)),
  ].join('\n')
}

/** What `troupe help options` prints. */
export function optionsHelp(style: Style): string {
  return [
    ...program.examples.map((example) => `  ${style.paint('active', example)}`),
    '',
    `${style.paint('strong', 'Usage')}  troupe [OPTIONS] [COMMAND …]`,
    ...parameterLines({ ...program, parameters: { ...program.parameters, json } }, style),
    '',
    style.paint('strong', 'Exit codes'),
    ...exitCodes.map(([code, meaning]) => `  ${String(code).padStart(3)}  ${meaning}`),
  ].join('\n')
}
