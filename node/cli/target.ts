// Decides where a command line runs. It has no effects, and learns about its surroundings only through `Lookups`.
import { Fault } from '../../runtime/faults/fault.ts'
import { firstWords, matchCommand, matchSynonym } from '../commands/framework/names.ts'
import { programCommands } from '../service/program.ts'
import { withTargetOptions } from './target-options.ts'
import type { CliCommand } from '../apps/app-command.ts'
import type { Command } from '../commands/framework/define.ts'
import type { Token } from '../console/parser/tokens.ts'
import type { SessionOptions } from './target-options.ts'

export type { SessionOptions }

/** Commands that share their first word and need no node, such as `troupe journal ls ./data`. */
export interface OfflineGroup {
  readonly name: string
  /** What `troupe --help` says of it, after `"troupe NAME --help"`. */
  readonly tells: string
  /** Shown in its usage line. */
  readonly operands?: string
  /** A node has commands with the same first word. This option, or a service's, selects those. */
  readonly nodeOption?: 'journal' | 'cluster'
  /** Second words that only a node's commands have. They need no option. */
  readonly nodeWords?: readonly string[]
  /** Apps could use its name before Troupe did, and such a command keeps its meaning. */
  readonly yieldsToApps?: boolean
  load(): Promise<readonly Command[]>
}

/** The functions import modules or read files, so they are called only if the answer depends on them. */
export interface Lookups {
  readonly groups: readonly OfflineGroup[]
  readonly families: readonly string[]
  /** `TROUPE_URL`. */
  readonly urlVariable: string | undefined
  /** The commands of a console without apps. */
  builtIns(): Promise<readonly Command[]>
  /** The families' commands that need no node. */
  cliCommands(): Promise<readonly CliCommand[]>
  /** None if the family's optional libraries are missing, unless it is needed. */
  appCommands(family: string, isNeeded: boolean): Promise<readonly Command[]>
  isFile(path: string): boolean
  /** Whether a line that begins with "check" or "demo" means a command of the app. */
  isAppCheck(options: SessionOptions): Promise<boolean>
  /** Whether a service runs on the default data folder. */
  hasDefaultService(): Promise<boolean>
}

export type Target = { readonly options: SessionOptions } & (
  | /** A node of this process, with a console on it. */ { readonly kind: 'console' }
  | /** One of `programCommands`, such as `serve`. */ { readonly kind: 'program'; readonly name: string }
  | { readonly kind: 'offline'; readonly group: OfflineGroup }
  | { readonly kind: 'without-node'; readonly command: CliCommand }
  | { readonly kind: 'url'; readonly url: string }
  | /** The service on the data folder, or else a temporary node. */ {
      readonly kind: 'data'
      readonly found?: FamilyCommand | undefined
    }
  | /** Help, or the report of an unknown command. */ {
      readonly kind: 'help'
      readonly found?: FamilyCommand | undefined
    }
)

/** Apps could use these names before Troupe did, so the service decides whose command is meant. */
const sharedWithApps = /^(export|migrate|stuck)( |$)/

interface FamilyCommand {
  readonly family: string
  readonly command: Command
}

/** @throws {Fault} `option-unknown` for `--url` with a command on local files, and those of `readArguments` */
export async function targetOf(options: SessionOptions, lookups: Lookups): Promise<Target> {
  const { input, words } = options
  const first = words[0]?.text
  const namesService =
    (input.url ?? input.data ?? input.config) !== undefined ||
    input.app.length > 0 ||
    words.some(({ text }) => /^--(url|data|app|config)(=|$)/.test(text))
  if (first === undefined && !namesService) return { kind: 'console', options }
  const group = lookups.groups.find(({ name }) => name === first)
  const isForNode = group?.nodeOption !== undefined && (namesService || input[group.nodeOption] !== undefined)
  const hasNodeWord = group?.nodeWords?.includes(words[1]?.text ?? '') ?? false
  const mayBeOfApp = first === 'check' || group?.yieldsToApps === true
  if (mayBeOfApp && (await lookups.isAppCheck(options))) return await commandTarget(options, lookups)
  if (group !== undefined && !isForNode && !hasNodeWord) return { kind: 'offline', group, options }
  const isProgram = first !== undefined && Object.hasOwn(programCommands, first)
  if (isProgram && (first !== 'up' || input.cluster === undefined))
    return { kind: 'program', name: first, options }
  return await commandTarget(options, lookups)
}

async function commandTarget(given: SessionOptions, lookups: Lookups): Promise<Target> {
  const { words } = given
  const first = words[0]?.text
  const builtIns = (await lookups.builtIns()).filter(({ name }) => !sharedWithApps.test(name))
  const isBuiltIn = first === undefined || firstWords(builtIns).includes(first)
  const searchesFamilies = !isBuiltIn && given.input.load.length === 0
  const hasUrl = given.input.url !== undefined || words.some(({ text }) => /^--url(=|$)/.test(text))
  // A name as it is typed wins over a synonym, in whichever family.
  const { cli, found } = searchesFamilies
    ? ((await searchFamilies(matchCommand, words, hasUrl, lookups)) ??
      (await searchFamilies(matchSynonym, words, hasUrl, lookups)) ??
      {})
    : {}
  if (cli !== undefined && found === undefined) {
    if (hasUrl && !('url' in cli.parameters)) throw runsLocally(cli.name)
    return { kind: 'without-node', command: cli, options: given }
  }
  const builtIn = matchCommand(builtIns, words) ?? matchSynonym(builtIns, words)
  const options = await withTargetOptions(given, found?.command ?? builtIn)
  const { input } = options
  const isHelp = words.some(({ text }) => text === '--help' || text === '-h')
  if (found !== undefined && isHelp) return { kind: 'help', found, options }

  const hasOwnNode = input.load.length > 0 || (input.cluster ?? input.journal) !== undefined
  const hasData = (input.data ?? input.config) !== undefined || input.app.length > 0
  const url = input.url ?? (hasOwnNode || hasData ? undefined : lookups.urlVariable) ?? ''
  if (url !== '') return { kind: 'url', url, options }
  if (found !== undefined || hasData) return { kind: 'data', found, options }
  // A user's app has commands that only its service knows.
  if (searchesFamilies && !isHelp && (await lookups.hasDefaultService())) return { kind: 'data', options }
  const isUnknown = searchesFamilies && builtIn === undefined && !sharedWithApps.test(first ?? '')
  return isUnknown || (first === 'help' && !hasOwnNode)
    ? { kind: 'help', options }
    : { kind: 'console', options: given }
}

/** A command may have a form on local files and one on a node. The likeliest family is imported first. */
async function searchFamilies(
  match: typeof matchCommand,
  words: readonly Token[],
  hasUrl: boolean,
  lookups: Lookups,
): Promise<{ readonly cli?: CliCommand | undefined; readonly found?: FamilyCommand } | undefined> {
  const cli = match(await lookups.cliCommands(), words)
  const likely = lookups.families.filter((family) => family.startsWith(words[0]?.text ?? ''))
  let families: Iterable<string> = new Set([...likely, ...lookups.families])
  if (cli !== undefined && !hasUrl) {
    // TROUPE_URL selects the form on a node, unless the line names a file.
    const isRemote = (lookups.urlVariable ?? '') !== '' && !words.some(({ text }) => lookups.isFile(text))
    families = isRemote ? likely : []
  }
  for (const family of families) {
    const isNamed = !hasUrl && [family, family.replace(/s$/, '')].includes(words[0]?.text ?? '')
    const command = match(await lookups.appCommands(family, isNamed), words)
    if (command !== undefined) return { cli, found: { family, command } }
  }
  return cli && { cli }
}

function runsLocally(name: string): Fault {
  return new Fault('option-unknown', `Cannot run "${name}" with --url: it works on local files`, {
    hint: 'Remove --url.',
  })
}
