// The options and the handle of a service.
import type { Server } from 'node:net'
import type { AppTypes } from '../client/app-types.ts'
import type { HttpOptions } from '../server/http/http-options.ts'
import type { Mount, MountOptions } from '../server/http/mount/mount-options.ts'
import type { NodeOptions } from '../node-options.ts'
import type { Node } from '../node.ts'

/** Unlike `startNode`, a service defaults to `threads: 'auto'`, `latencies: true` and a `threadStallMs` of 30,000. */
export interface ServiceOptions extends NodeOptions {
  /** Instead of `data`, uses a folder that is deleted when the service stops. For tests and examples. */
  readonly temporary?: boolean
  readonly http?: HttpOptions
  /** A bearer token with every permission. Default: a random one. */
  readonly adminToken?: string | undefined
  /** Backs up continuously. Every trusted node of a cluster needs the same location and passphrase. */
  readonly backup?:
    | {
        /** `s3://BUCKET/PREFIX` or a folder. */
        readonly to: string
        /** How far back a restore can go. Default 14 days. */
        readonly keepMs?: number | undefined
        /** Default: that of the node's cluster keys. */
        readonly passphraseFile?: string | undefined
        /** If the backup still has this passphrase, the service replaces it with that of `passphraseFile`. */
        readonly previousPassphraseFile?: string | undefined
      }
    | undefined
}

export interface Service extends AsyncDisposable {
  readonly node: Node
  readonly url: string
  /** The administrator token. */
  readonly token: string
  /** Logs one browser in as the administrator. */
  readonly loginUrl: string
  /**
   * Also serves the API, its WebSocket and the apps' routes below a path of your own `node:http` or `node:https`
   * server, whose handlers do not see those requests.
   * @throws {Fault} `config-invalid`
   */
  mount<A extends AppTypes = never>(server: Server, options: MountOptions): Mount<A>
  /** Finishes the requests in progress, stops the apps and drains the node. Idempotent. */
  stop(): Promise<void>
}
