// What the demo passes to the functions `seed` and `start` in a family's demo.ts.

export interface DemoContext {
  /** The demo's address, which stays reachable when a node is killed, and an admin token. */
  readonly url: string
  readonly token: string
  /** A folder for this family's files, among the demo's data. */
  readonly dataDir: string
  /** Aborts when the demo ends. */
  readonly signal: AbortSignal
  /** Runs a command as the admin. */
  call<T = unknown>(name: string, input?: object): Promise<T>
  /** Repeats a task with a pause in between. It continues after a failure, which is expected during a failover. */
  every(pauseMs: number, task: () => unknown): void
}
