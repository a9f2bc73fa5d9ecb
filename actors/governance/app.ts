// Declares the governance app.
import { defineApp } from 'troupe'
import { metric } from '../shared/metric.ts'
import { initialSettings } from './changes.ts'
import { proposalCommands } from './commands/proposals.ts'
import { settingsCommands } from './commands/settings.ts'
import { config } from './config.ts'
import { registryPath } from './message-policy.ts'
import { Poller } from './poller.ts'
import { proposal, voter } from './proposal.ts'
import { registry } from './registry.ts'
import { pathOfVoter } from './voter.ts'
import { verifyProposal } from './voting/verify.ts'
import type { App } from 'troupe'

export const app: App = defineApp({
  name: 'governance',
  sharesByName: true,
  summary: 'Decide changes by signed votes, and control messages between nodes.',
  requires: ['identity', 'ledger'],
  singletons: { [registryPath]: registry },
  entities: [{ definition: proposal, residentMax: 1_000 }, voter],
  config,
  filtersMessages: true,
  roles: { voter: { summary: 'creates proposals and votes on them', includes: ['view'] } },
  async start(context): Promise<Poller> {
    // The registry can fail over to this node, so its configuration must be valid too.
    await initialSettings(context.config)
    context.peers.provide('verify', verifyProposal)
    const poller = new Poller(context)
    await poller.start()
    return poller
  },
  stop: ({ state }) => state.stop(),
  pathOf: (name, context) => pathOfVoter(voter, name, context),
  commands: [...proposalCommands, ...settingsCommands],
  metrics: ({ state }) => [
    metric('governance_open_proposals', 'Open proposals in the cluster.', state.openProposals),
    metric(
      'governance_denied_messages_total',
      'Messages to this node that the message policy denied.',
      state.deniedMessages,
    ),
  ],
  pages: [
    {
      id: 'proposals',
      title: 'Proposals',
      role: 'view',
      isHome: true,
      icon: 'M3 14h18v7H3zM7 14V3h10v11M10 8l2 2 2-4',
    },
  ],
})
