// Declares the graph app. Every node that runs it is a device, and nodes that share a journal share a graph.
import { Readable } from 'node:stream'
import { defineApp, param } from 'troupe'
import { metric } from '../shared/metric.ts'
import { agentActor } from './agents/agent-actor.ts'
import { agentCommands } from './api/agent-commands.ts'
import { chatCommands } from './api/chat-commands.ts'
import { waitingForJournal } from './api/command-parts.ts'
import { deviceCommands } from './api/device-commands.ts'
import { fileCommands } from './api/file-commands.ts'
import { folderCommands } from './api/folder-commands.ts'
import { readCommands } from './api/read-commands.ts'
import { writeCommands } from './api/write-commands.ts'
import { catalogActor, chunkActor, segmentActor } from './journal/entities.ts'
import type { App } from 'troupe'
import type { EmbedderConfig } from 'troupe/search'
import type { GraphService } from './service.ts'

const readOnlyCommands = /^graph (status|devices|export|chats|chat read|agents|agent show)$/

export const app: App = defineApp({
  name: 'graph',
  summary: 'Keep linked notes in sync across devices.',
  isConfidential: true,
  actors: [agentActor],
  entities: [
    catalogActor,
    { definition: segmentActor, residentMax: 32 },
    { definition: chunkActor, residentMax: 32 },
  ],
  config: {
    name: param.option(param.text('the name that other devices see')),
    listen: param.option(param.text('HOST:PORT for sync; default a free port on loopback')),
    announce: param.option(param.text('the HOST:PORT that other devices dial, if it differs')),
    passphrase: param.option(param.secret('unlocks the graph, or becomes its passphrase')),
    embedder: param.option(param.json<EmbedderConfig>('the model for semantic search')),
    attachments: param.option(param.choice('which attachments to fetch; default all', ['all', 'on-demand'])),
    ignore: param.option(
      param.json<string[]>('glob patterns of the paths that the linked folder leaves out'),
    ),
    stamps: param.option(
      param.json<string[]>('the properties whose later time wins a merge; default updated and modified'),
    ),
    relayBytes: param.option(
      param.count('the storage quota as a relay', { min: 0, max: Number.MAX_SAFE_INTEGER }),
    ),
  },
  roles: {
    'graph-reader': { summary: 'reads the knowledge graph' },
    'graph-editor': { summary: 'edits the knowledge graph', includes: ['graph-reader'] },
  },
  async start(context): Promise<GraphService> {
    const service = new (await import('./service.ts')).GraphService(context)
    await service.start()
    return service
  },
  stop: ({ state }) => state.stop(),
  commands: [
    ...readCommands,
    ...[
      ...writeCommands,
      ...fileCommands,
      ...folderCommands,
      ...deviceCommands,
      ...chatCommands,
      ...agentCommands,
    ].map((command) => (readOnlyCommands.test(command.name) ? command : waitingForJournal(command))),
  ],
  routes(http, { state }) {
    // Always a download, so that an attached HTML or SVG file cannot run in the inspector's origin.
    http.get<{ Params: { hash: string } }>(
      '/api/v1/attachments/:hash',
      { config: { role: 'graph-reader' } },
      async (request, reply) => {
        const [{ graph }, { hash }] = [state.device, request.params]
        // For missing content, `readFile` throws before a header is sent.
        const content = (await graph.fetchFile(hash))
          ? Readable.from(graph.attachments.read(hash), { objectMode: false })
          : graph.readFile(hash)
        return reply
          .type('application/octet-stream')
          .headers({ 'content-disposition': 'attachment', 'cache-control': 'no-store' })
          .send(content)
      },
    )
  },
  metrics({ state }) {
    if (state.isLocked) return []
    const { graph, sync } = state.device
    return [
      metric('graph_versions_total', 'Changes applied on this device.', graph.version),
      metric('graph_sync_sent_bytes_total', 'Encrypted updates sent to peers.', sync.counters.sentBytes),
      metric('graph_sync_rejected_total', 'Invalid or refused updates and frames.', sync.counters.rejected),
      metric(
        'graph_journal_unavailable',
        '1 while changes cannot be copied to the journal.',
        Number(state.journalProblem !== undefined),
      ),
    ]
  },
  pages: [
    {
      id: 'graph',
      title: 'Knowledge graph',
      role: 'graph-reader',
      isHome: true,
      icon: 'M5 4a2 2 0 1 0 0 4 2 2 0 0 0 0-4M19 7a2 2 0 1 0 0 4 2 2 0 0 0 0-4M10 17a2 2 0 1 0 0 4 2 2 0 0 0 0-4M7 6l10 3M6 8l3 9M17 11l-6 6',
    },
  ],
})
