// A local-first knowledge graph with encrypted sync, chat and sandboxed agents. Its libraries load on first use.
import type { Device, DeviceOptions } from './device.ts'

export { app } from './app.ts'
export type { Manifest, Permissions } from './agents/manifest.ts'
export type { ChatMessage } from './chat/chat-store.ts'
export type { Chat, Messenger } from './chat/messenger.ts'
export type { Device, DeviceOptions } from './device.ts'
export type { ExportReport } from './files/export.ts'
export type { ImportReport } from './files/import-writer.ts'
export type { ImportOptions } from './files/import.ts'
export type { FolderStatus } from './folder/folder-sync.ts'
export type { LinkedFolder } from './folder/linked-folder.ts'
export type * from './model.ts'
export type { NodeConflicts } from './store/graph-index.ts'
export type { Graph, UpdateResult } from './store/graph.ts'
export type { Query, QueryResult } from './query/query.ts'
export type { TableDeclarations } from './tables/declarations.ts'
export type { PeerStatus, Sync } from './sync/sync.ts'

/**
 * Opens or creates a graph in a folder, without a node. Agents need the app.
 * @throws {Fault} `graph-locked` `graph-unavailable`
 */
export async function openDevice(folder: string, options: DeviceOptions = {}): Promise<Device> {
  const { startDevice, unlockDevice } = await import('./device.ts')
  return startDevice(folder, await unlockDevice(folder, options.passphrase), options)
}
