// Commands that create, show, decide and verify proposals.
import { Fault, defineCommand, param } from 'troupe'
import { jsonCheckedLater } from '../../shared/checked-later.ts'
import { percentBounds, periodBounds } from '../config.ts'
import { execute } from '../executor.ts'
import { governance } from '../governance.ts'
import { parseCommandData } from '../terms.ts'
import { parseBallot } from '../voting/ballot.ts'
import { voterNameIn } from '../voting/names.ts'
import { rules, statuses } from '../voting/types.ts'
import { isProposer, voterOf } from './accounts.ts'
import { asciiJson, oneLine, parseJsonFile, renderProposal, voteParameters, voterName } from './shared.ts'
import type { AppCommand, AppContext, Caller, Node } from 'troupe'
import type { Proposal, ProposalSummary } from '../voting/types.ts'
import type { Verification } from '../voting/verify.ts'

const waitingShown = 20
const proposalId = param.text('the ID of the proposal')

export interface NodeVerification {
  readonly node: string
  readonly isVerified: boolean
  readonly result: string
}

export const proposalCommands: readonly AppCommand[] = [
  defineCommand({
    name: 'proposal create',
    summary: 'Open a proposal for a vote.',
    role: 'voter',
    examples: ['proposal create "Adopt the release plan" --rule two-thirds --duration 2h'],
    parameters: {
      title: param.text('what is proposed'),
      kind: param.optionOr(param.text('decision, command, or a kind of your own'), 'decision'),
      payload: param.option(jsonCheckedLater('the data; for a command, { name, input }')),
      text: param.option(param.text('a description')),
      rule: param.option(param.choice('how votes are counted', rules)),
      quorum: param.option(param.count('the percentage of voters who must take part', percentBounds)),
      duration: param.option(param.duration('the time until the deadline', periodBounds)),
      voter: param.repeated(param.text('a member of the electorate; default: all voters')),
    },
    http: { method: 'POST', path: '/proposals', status: 201 },
    async run({ title, kind, payload, text, rule, quorum, duration, voter }, { node, caller }) {
      if (kind === 'command') await checkCommand(node, payload)
      return governance(node).propose({
        title,
        kind,
        text,
        rule,
        data: payload,
        proposer: voterName(caller),
        quorumPercent: quorum,
        durationMs: duration,
        electorate: voter.length === 0 ? undefined : voter,
      })
    },
    render: renderProposal,
  }),
  defineCommand({
    name: 'proposal ls',
    summary: 'List proposals, newest first.',
    role: 'view',
    parameters: {
      status: param.option(param.choice('only this status', statuses)),
      kind: param.option(param.text('only this kind')),
      limit: param.optionOr(param.count('the most proposals to list', { min: 1, max: 1_000 }), 50),
    },
    http: { method: 'GET', path: '/proposals' },
    run: (filter, { node }) => governance(node).list(filter),
    render: renderList,
  }),
  defineCommand({
    name: 'proposal waiting',
    summary: 'List the proposals that wait for your vote and close soonest.',
    role: 'view',
    isHidden: true,
    async run(_, { node, caller }) {
      const open = await governance(node).list({ status: 'open', limit: 1_000 })
      const waiting: Proposal[] = []
      for (const { id } of open.toSorted((a, b) => a.deadlineMs - b.deadlineMs)) {
        const proposal = await governance(node).get(id)
        const { status, electorate, ballots } = proposal
        const name = voterNameIn(electorate, caller)
        if (status === 'open' && electorate.includes(name) && !ballots.some(({ voter }) => voter === name))
          waiting.push(proposal)
        if (waiting.length === waitingShown) break
      }
      return waiting
    },
  }),
  defineCommand({
    name: 'proposal show',
    summary: 'Show a proposal with its ballots and outcome.',
    role: 'view',
    parameters: { id: proposalId, wait: param.flag('wait until it is decided and executed') },
    http: { method: 'GET', path: '/proposals/:id' },
    async run({ id, wait }, { app, node, caller, signal }) {
      if (wait && node.isHoldingWork) await runHeld(app, id, caller)
      return wait ? governance(node).wait(id, { signal }) : governance(node).get(id)
    },
    render: renderProposal,
  }),
  defineCommand({
    name: 'proposal vote',
    summary: 'Vote as yourself, with the key that the cluster holds for you.',
    role: 'voter',
    parameters: { id: proposalId, ...voteParameters },
    http: { method: 'POST', path: '/proposals/:id/votes' },
    async run({ id, choice, votes, reason }, { node, caller }) {
      return governance(node).vote(id, { voter: await voterOf(node, caller, id), choice, votes, reason })
    },
    render: renderProposal,
  }),
  defineCommand({
    name: 'ballot submit',
    summary: "Submit a ballot that was signed with a voter's own key.",
    role: 'voter',
    parameters: { ballot: param.content('the output of "ballot sign"') },
    http: { method: 'POST', path: '/ballots' },
    run: ({ ballot }, { node }) => governance(node).submit(parseBallot(parseJsonFile('ballot', ballot))),
    render: renderProposal,
  }),
  defineCommand({
    name: 'proposal withdraw',
    summary: 'Withdraw your open proposal. An administrator can withdraw any.',
    role: 'voter',
    parameters: { id: proposalId, reason: param.option(param.text('why it is withdrawn')) },
    http: { method: 'POST', path: '/proposals/:id/withdrawal' },
    async run({ id, reason }, { app, node, caller }) {
      const name = voterName(caller)
      if (!(await isProposer(node, caller, await governance(node).get(id))))
        await app.authorize(caller, { action: 'proposal withdraw', role: 'admin', resource: id })
      const result = await governance(node).withdraw(id, reason ?? `Withdrawn by ${name}`)
      if (result.status === 'withdrawn') return result
      throw new Fault(
        'proposal-conflict',
        `Cannot withdraw "${id}": the vote has closed as "${result.status}"`,
        {
          hint: 'Create a new proposal to reverse the decision.',
        },
      )
    },
    render: renderProposal,
  }),
  defineCommand({
    name: 'proposal export',
    summary: "Print a proposal's terms, keys and signed ballots as JSON.",
    role: 'view',
    parameters: { id: proposalId },
    http: { method: 'GET', path: '/proposals/:id/export' },
    run: ({ id }, { node }) => governance(node).export(id),
    render: asciiJson,
  }),
  defineCommand({
    name: 'proposal recount',
    summary: 'Verify the signatures, tally and contracts of a proposal on every trusted node.',
    role: 'view',
    parameters: { id: proposalId },
    http: { method: 'GET', path: '/proposals/:id/recount' },
    run: ({ id }, { app }) => recount(app, id),
    exitCode: (nodes) => nodes.filter(({ isVerified }) => !isVerified).length,
  }),
]

/** Refuses before the vote what could not run after it, and secrets, which every viewer could read. */
async function checkCommand(node: Node, payload: unknown): Promise<void> {
  const { name, input } = parseCommandData(payload)
  const { answers, parameters } = await node.apps.describe(name, input)
  const nested = input as { kind?: unknown; payload?: unknown }
  if (name === 'proposal create' && nested.kind === 'command') await checkCommand(node, nested.payload)
  const secret = Object.keys(input).find((key) => parameters[key]?.isSecret === true)
  if (answers === 'once' && secret === undefined) return
  const problem = secret === undefined ? 'it returns a stream' : `every viewer could read its "${secret}"`
  throw new Fault('proposal-invalid', `Cannot propose the command "${name}": ${problem}`, {
    hint: 'Propose a decision, and run the command yourself after it passes.',
  })
}

async function recount({ node, peers }: AppContext, id: string): Promise<NodeVerification[]> {
  const record = await governance(node).export(id)
  const verifyOn = async (name: string): Promise<NodeVerification> => {
    try {
      const { status, reason } = await peers.call<Verification>(name, 'verify', record)
      return { node: name, isVerified: true, result: `${status}: ${reason}` }
    } catch (error) {
      return { node: name, isVerified: false, result: (error as Error).message }
    }
  }
  return Promise.all([node.name, ...peers.names].map(verifyOn))
}

function renderList(proposals: readonly ProposalSummary[]): string {
  if (proposals.length === 0) return 'No proposals.'
  const idWidth = Math.max(...proposals.map(({ id }) => id.length))
  const lines = proposals.map(({ id, status, tally, title }) => {
    const votes = `${tally.yes} yes, ${tally.no} no, ${tally.cast}/${tally.eligible} voted`
    return `${id.padEnd(idWidth)}  ${status.padEnd(9)}  ${votes.padEnd(24)}  ${oneLine(title)}`
  })
  return lines.join('\n')
}

/** A node that holds its work runs a passed command only if an administrator waits for it. */
async function runHeld(app: AppContext, id: string, { roles }: Caller): Promise<void> {
  const { status, execution } = await governance(app.node).get(id)
  const stage = execution?.status ?? status
  if (stage === 'pending' && roles.includes('admin')) await execute(app, id)
  else if (['open', 'pending', 'running'].includes(stage))
    throw new Fault('proposal-timeout', `The proposal "${id}" is ${stage}, and the node holds its work`, {
      hint: 'Start the service.',
    })
}
