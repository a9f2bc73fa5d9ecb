// The messages between `troupe dev` and the processes that each run one version of the app.
import type { AddressInfo } from 'node:net'
import type { FaultRecord } from '../../../runtime/faults/fault.ts'
import type { ConfigFlags } from '../../service/configuration.ts'
import type { DebugAddress } from './debug-address.ts'

/** What stays the same across reloads. */
export interface DevSession {
  readonly flags: ConfigFlags
  readonly envFile: string | undefined
  readonly address: AddressInfo
  readonly debugAddress: DebugAddress | undefined
  readonly adminToken: string
  readonly loginCode: string
  /** The port of Vite's dev server on loopback. */
  readonly vitePort: number | undefined
}

export interface Started {
  readonly url: string
  readonly apps: readonly string[]
  readonly hasFrontEnd: boolean
  /** Worker threads import the files on disk, so a version that has them cannot be started again after a change. */
  readonly hasThreads: boolean
  /** Whether a debugger can attach, and so pause the process. */
  readonly isInspected: boolean
}

/** One request is pending at a time. A `connection` comes with a socket and has no response. */
export type Request =
  | { readonly type: 'load'; readonly session: DevSession }
  | { readonly type: 'start' | 'stop' | 'ping' | 'connection' }

export type Report =
  | { readonly type: 'done'; readonly started?: Started | undefined }
  | { readonly type: 'failed'; readonly fault: FaultRecord }
  | { readonly type: 'program'; readonly pid: number; readonly isRunning: boolean }
  | { readonly type: 'file'; readonly path: string; readonly stamp: string }
