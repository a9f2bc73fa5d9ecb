// The journal's copy of the attachments. A record takes twice its size, so a lone node whose vault is another copy
// keeps hard links to its chunks among the journal's files instead.
import { ChunkStore } from '../attachments/chunk-store.ts'
import { chunkActor } from './entities.ts'
import type { AppContext } from 'troupe'
import type { ChunkRequest, ChunkResponse } from '../attachments/chunk-store.ts'
import type { Remote } from '../attachments/transfers.ts'
import type { Device } from '../device.ts'

export function journalChunks(context: AppContext, { graph, folder }: Device, timeoutMs: number): Remote {
  const { node, cluster, journal } = context
  const own = graph.attachments.chunks
  const files = journal?.filesDir === undefined ? undefined : new ChunkStore(journal.filesDir)
  const askEntity = (request: ChunkRequest): Promise<ChunkResponse> =>
    node.entity(chunkActor, request.name).ask('respond', request, { timeoutMs })

  async function respond(request: ChunkRequest): Promise<ChunkResponse> {
    const { op, name } = request
    if (op === 'put' && cluster.isStandalone && folder.isLinked) files?.share(name, own)
    if (files?.has(name) !== true) return askEntity(request)
    if (cluster.isStandalone) {
      if (op === 'get') own.share(name, files)
      return files.respond(request)
    }
    // The node has joined a cluster, which mirrors only records.
    await askEntity({ op: 'put', name, box: files.get(name) })
    files.drop(name)
    return askEntity(request)
  }

  return {
    keepsCopies: () => true,
    ask: (request) => respond(request).catch(() => undefined),
  }
}
