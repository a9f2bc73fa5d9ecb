// Commands for voters, contracts and the message policy. Each change is made directly or, with --propose, by vote.
import { randomUUID } from 'node:crypto'
import { Fault, defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { findNamed, parseChange } from '../changes.ts'
import { governance } from '../governance.ts'
import { compileMessagePolicy, parseMessagePolicy, registryPath, opens } from '../message-policy.ts'
import { registry } from '../registry.ts'
import { asJson } from '../requests.ts'
import { runContract } from '../voting/scripts.ts'
import { generationOf, voterIdOf } from './accounts.ts'
import { renderProposal, voterName } from './shared.ts'
import type { AppCommand, AppCommandContext, AppContext } from 'troupe'
import type { Change } from '../changes.ts'
import type { GovernanceConfig } from '../config.ts'
import type { Proposal } from '../voting/types.ts'

/** The largest message policy file, in characters. */
const messagePolicyLengthMax = 65_536

type Context = AppCommandContext<GovernanceConfig>
type ChangeResult = Proposal | { readonly applied: string }

const proposeFlag = param.flag('open a proposal; without it, only an administrator can make the change')
const voterParameter = param.text('the name of the voter; for a person, the user name')
const contractParameter = param.text('the name of the contract')
const changeCommand = {
  role: 'voter',
  render: (result: ChangeResult) =>
    'applied' in result ? `Applied: ${result.applied}` : renderProposal(result),
}

export const settingsCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'voter ls',
    summary: 'List the voters with their key fingerprints and credits.',
    role: 'view',
    http: { method: 'GET', path: '/voters' },
    run: (_, { node }) => governance(node).voters(),
  }),
  defineCommand({
    ...changeCommand,
    name: 'voter add',
    summary: 'Add a person or a policy to the voters of future proposals.',
    parameters: {
      name: voterParameter,
      key: param.option(param.content('the .pub file of a voter who keeps their own key')),
      policy: param.option(param.content('JavaScript that defines vote(proposal)')),
      propose: proposeFlag,
    },
    async run({ name, key, policy, propose }, context: Context) {
      const id = policy === undefined ? await voterIdOf(context.node, name) : name
      const generation = await generationOf(context.node, id)
      const data = { name: id, generation, publicKey: key?.text(), policy: policy?.text() }
      return change(context, propose, { kind: 'voter.add', title: `Add the voter ${name}`, data })
    },
  }),
  defineCommand({
    ...changeCommand,
    name: 'voter remove',
    summary: 'Remove a voter from future proposals.',
    parameters: { name: voterParameter, propose: proposeFlag },
    run: ({ name, propose }, context: Context) =>
      change(context, propose, { kind: 'voter.remove', title: `Remove the voter ${name}`, data: { name } }),
  }),
  defineCommand({
    name: 'contract ls',
    summary: 'List the contracts.',
    role: 'view',
    http: { method: 'GET', path: '/contracts' },
    run: async (_, { node }) => (await governance(node).settings()).contracts,
  }),
  defineCommand({
    ...changeCommand,
    name: 'contract set',
    summary: 'Add or replace a rule that future proposals must satisfy.',
    parameters: {
      name: contractParameter,
      source: param.content('JavaScript that defines check({ proposal, ballots, tally })'),
      kind: param.repeated(param.text('a pattern of the proposal kinds that it applies to; default: all')),
      propose: proposeFlag,
    },
    run({ name, source, kind, propose }, context: Context) {
      const data = { name, source: source.text(), kinds: kind.length === 0 ? undefined : kind }
      return change(context, propose, { kind: 'contract.set', title: `Set the contract ${name}`, data })
    },
  }),
  defineCommand({
    ...changeCommand,
    name: 'contract remove',
    summary: 'Remove a contract from future proposals.',
    parameters: { name: contractParameter, propose: proposeFlag },
    run: ({ name, propose }, context: Context) =>
      change(context, propose, {
        kind: 'contract.remove',
        title: `Remove the contract ${name}`,
        data: { name },
      }),
  }),
  defineCommand({
    name: 'contract run',
    summary: 'Try a contract on sample input, and show its result and steps.',
    role: 'voter',
    risk: 'low',
    parameters: { name: contractParameter, input: jsonCheckedLater('the argument of check()') },
    async run({ name, input }, { node }) {
      const { contracts } = await governance(node).settings()
      return runContract(findNamed('contract', contracts, name), input, 0)
    },
  }),
  defineCommand({
    name: 'message-policy show',
    summary: 'Show the policy for messages between nodes.',
    role: 'view',
    http: { method: 'GET', path: '/message-policy' },
    run: async (_, { node }) => (await governance(node).settings()).messagePolicy,
    render: (policy) => JSON.stringify(policy, undefined, 2),
  }),
  defineCommand({
    ...changeCommand,
    name: 'message-policy set',
    summary: 'Replace the policy for messages between nodes.',
    parameters: { policy: param.content('a YAML or JSON file'), propose: proposeFlag },
    async run({ policy, propose }, context: Context) {
      const data = await parsePolicyFile(policy.text())
      return change(context, propose, {
        kind: 'message-policy.set',
        title: 'Replace the message policy',
        data,
      })
    },
  }),
  defineCommand({
    name: 'message-policy check',
    summary: 'Show the SPIFFE identity of each node, and whether it may send a message.',
    role: 'view',
    parameters: {
      path: param.text('the path of the recipient'),
      message: param.text('the name of the message'),
      policy: param.option(param.content('a policy file to try instead of the current policy')),
    },
    run: ({ path, message, policy }, { app }) => checkMessage(app, { path, message }, policy?.text()),
  }),
]

async function change(
  { app, node, caller }: Context,
  isProposed: boolean,
  { kind, title, data }: { kind: Change['kind']; title: string; data: unknown },
): Promise<ChangeResult> {
  if (isProposed) return governance(node).propose({ kind, title, data, proposer: voterName(caller) })
  await app.authorize(caller, { action: kind, role: 'admin' })
  // A proposal of the kind `command` would avoid the contracts on this kind of change.
  if (app.config.locked || caller.id.startsWith('proposal:')) {
    throw new Fault('change-forbidden', `Cannot apply "${kind}" without a vote on it`, {
      hint: 'Add --propose.',
    })
  }
  const parsed = await parseChange(kind, data)
  const ref = node.lookup(registry, registryPath)
  await ref.ask('change', { id: randomUUID(), change: asJson(parsed) }, { retry: true })
  app.audit({ action: kind, caller, details: { ...parsed.data } })
  return { applied: title }
}

async function checkMessage(
  { node, cluster }: AppContext,
  message: { path: string; message: string },
  file: string | undefined,
) {
  const policy =
    file === undefined
      ? (await governance(node).settings()).messagePolicy
      : parseMessagePolicy(await parsePolicyFile(file))
  const decide = compileMessagePolicy(policy)
  const rows = []
  for (const sender of cluster.messageFilters?.senders() ?? []) {
    const decision = decide({ ...sender, ...message })
    const isUntrusted = sender.kind === 'local' || sender.kind === 'proxy'
    const isClosed = isUntrusted && cluster.messageFilters?.isOpenByDefault(message.path) === false
    const isDenied = isClosed && decision.effect === 'allow' && !opens(decision)
    rows.push({ ...(isDenied ? ({ effect: 'deny', rule: 'built-in' } as const) : decision), ...sender })
  }
  return rows
}

async function parsePolicyFile(text: string): Promise<unknown> {
  const { parse } = await import('yaml')
  try {
    if (text.length > messagePolicyLengthMax)
      throw new Error(`it has more than ${messagePolicyLengthMax} characters`)
    return parse(text.replaceAll(/\r\n?/g, '\n'), { logLevel: 'error' })
  } catch (error) {
    throw new Fault('message-policy-invalid', `Cannot read the message policy: ${(error as Error).message}`, {
      hint: 'Write YAML or JSON, and quote patterns that begin with *.',
    })
  }
}
