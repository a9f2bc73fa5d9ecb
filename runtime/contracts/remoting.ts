// Interface for reaching actors in other runtimes. A standalone runtime has none.
import type { Envelope } from '../protocol/envelope.ts'
import type { Exit } from '../protocol/exit.ts'
import type { RemoteAddress } from './remote-address.ts'

/** An actor, which can move, or a local callback. */
export type Watcher =
  | { readonly path: string; readonly hear?: undefined }
  | { readonly path?: undefined; readonly hear: (exit: Exit) => void }

/** Preserves order per sender and receiver, including across moves. */
export interface Remoting {
  /**
   * Sends a tell. It is delivered, becomes a dead letter, or is lost with a thread.
   * @param transfer buffers in the payload that are moved, not copied
   * @throws {Fault} `payload-unencodable` `payload-too-large` `transfer-invalid`
   */
  tell(to: RemoteAddress, envelope: Envelope, transfer?: readonly ArrayBuffer[]): void
  /** Sends an ask, or a tell whose sender cannot take an exception. Never throws. */
  send(to: RemoteAddress, envelope: Envelope): void
  /** Waits for capacity in a remote mailbox. */
  offer(to: RemoteAddress, envelope: Envelope, timeoutMs: number): Promise<void>
  stop(to: RemoteAddress): void
  kill(to: RemoteAddress): void
  /** Notifies the watcher once when the actor terminates. Returns an unsubscribe function. */
  watch(path: string, watcher: Watcher): () => void
  /** Reports the exit of an actor with remote watchers. */
  ended(path: string, exit: Exit): void
}
