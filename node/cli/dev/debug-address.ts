// The debugger's address under `troupe dev`. The app runs in child processes, so the running version listens on it.

export interface DebugAddress {
  readonly host: string
  readonly port: number
}

const inspectOption = /(?<=^|\s)--inspect(-brk|-wait)?(=\S*)?(?=\s|$)/g

export function withoutInspect(nodeOptions: string): string {
  return nodeOptions.replaceAll(inspectOption, '')
}

/**
 * Frees the address that the `--inspect` of Node.js has opened in this process. An editor that attaches to each child
 * process opens the inspector without that option, and is left alone.
 */
export function takeDebugAddress(isRequested: boolean): DebugAddress | undefined {
  const nodeOptions = [...process.execArgv, process.env['NODE_OPTIONS']].join(' ')
  const hasOption = withoutInspect(nodeOptions) !== nodeOptions
  if (!hasOption && !isRequested) return undefined
  const inspector = process.getBuiltinModule('node:inspector')
  const url = URL.parse(inspector.url() ?? '')
  if (url === null) return { host: '127.0.0.1', port: process.debugPort }
  if (!hasOption) return undefined
  inspector.close()
  return { host: url.hostname.replaceAll(/[[\]]/g, ''), port: Number(url.port) }
}

/** Node.js prints the address, or why it cannot listen. Returns a function that frees the address. */
export function listenForDebugger({ host, port }: DebugAddress): () => void {
  const inspector = process.getBuiltinModule('node:inspector')
  if (inspector.url() === undefined) inspector.open(port, host)
  return () => inspector.close()
}
