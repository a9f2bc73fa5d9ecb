// Uses the tools of an MCP server, over standard I/O or streamable HTTP. A thread's agents share one session.
import { Fault, withTimeout } from 'troupe'
import { ToolOutput, isMedia } from './tool-output.ts'
import type { Client } from '@modelcontextprotocol/sdk/client/index.js'
import type { Transport } from '@modelcontextprotocol/sdk/shared/transport.js'
import type { CallToolResult } from '@modelcontextprotocol/sdk/types.js'
import type { AgentFile, McpServer, Tool } from './types.ts'

/** By node, because a process can run several nodes, and a session's timers end with a simulated node. */
const connectionsByNode = new WeakMap<object, WeakMap<McpServer, McpConnection>>()
/** The HTTP status, the negative JSON-RPC code, or the socket's error code. */
const codeOf = (error: unknown): string => {
  const { code, cause } = Object(error) as { code?: string | number; cause?: { code?: string } }
  return String(code ?? cause?.code)
}
const notDelivered = /^(404|429|ECONNREFUSED|ENOTFOUND|EAI_AGAIN|UND_ERR_CONNECT_TIMEOUT)$/
const interrupted = /^(408|5\d\d|-3200[01]|E(CONNRESET|PIPE|TIMEDOUT|\w+UNREACH)|UND_ERR_\w+)$/

function unavailable(cause: unknown, outcome: 'known' | 'unknown'): Fault {
  return new Fault('tool-unavailable', `An MCP server does not answer: ${String(cause)}`, {
    hint: 'The task continues when the server is back.',
    outcome,
    cause,
  })
}

/** For a failure before any tool is called. A command that cannot start is not an outage. */
function setupFault(cause: unknown, server: McpServer): Fault {
  if (Fault.is(cause)) return cause
  const code = codeOf(cause)
  if ('url' in server && code !== '404' && (notDelivered.test(code) || interrupted.test(code)))
    return unavailable(cause, 'known')
  return new Fault('mcp-unavailable', `Cannot use an MCP server: ${String(cause)}`, {
    hint:
      code === 'ERR_MODULE_NOT_FOUND'
        ? 'Run npm install @modelcontextprotocol/sdk.'
        : "Check the server's command or URL, and its tool names.",
    cause,
  })
}

export class McpConnection {
  readonly #server: McpServer
  #session: { client: Promise<Client>; requests: number } | undefined
  #users = 0

  private constructor(server: McpServer) {
    this.#server = server
  }

  /** The session ends when all who opened it have closed it. */
  static open(server: McpServer, node: object): McpConnection {
    const connections = connectionsByNode.get(node) ?? new WeakMap<McpServer, McpConnection>()
    connectionsByNode.set(node, connections)
    const connection = connections.get(server) ?? new McpConnection(server)
    connections.set(server, connection)
    connection.#users++
    return connection
  }

  async close(): Promise<void> {
    const session = this.#session
    if (--this.#users > 0 || session === undefined) return
    this.#session = undefined
    await end(session.client)
  }

  async tools(): Promise<Map<string, Tool>> {
    const { tools: names, needsApproval = [], idempotent = [] } = this.#server
    const tools = new Map<string, Tool>()
    try {
      let cursor: string | undefined
      do {
        const position = cursor === undefined ? {} : { cursor }
        const page = await this.#request((client) => client.listTools(position))
        for (const { name, description = name, inputSchema } of page.tools.filter((tool) =>
          names.includes(tool.name),
        ))
          tools.set(name, {
            description,
            parameters: inputSchema,
            needsApproval: needsApproval.includes(name),
            isIdempotent: idempotent.includes(name),
            run: (input, context) => this.#call(name, input, context),
          })
        cursor = page.nextCursor
      } while (cursor !== undefined)
      const missing = names.find((name) => !tools.has(name))
      if (missing !== undefined) throw new Error(`it has no tool "${missing}"`)
      return tools
    } catch (error) {
      throw setupFault(error, this.#server)
    }
  }

  async #call(
    name: string,
    ...[input, { signal, caller, idempotencyKey }]: Parameters<Tool['run']>
  ): Promise<ToolOutput> {
    const call = {
      name,
      arguments: input,
      _meta: { 'troupe/idempotencyKey': idempotencyKey, 'troupe/caller': caller },
    }
    // The ping finds an outage or an ended session while it is still certain that the tool has not run.
    await this.#request((client) => client.ping({ signal })).catch((error: unknown) => {
      if (codeOf(error) !== '-32601') throw setupFault(error, this.#server)
    })
    // The signal has the agent's timeout, which replaces the SDK's minute.
    const result = await this.#request((client) =>
      client.callTool(call, undefined, { signal, timeout: 2 ** 31 - 1 }),
    ).catch((error: unknown) => {
      if (notDelivered.test(codeOf(error))) throw unavailable(error, 'known')
      throw Fault.is(error) || /^(4\d\d|-3260[0-2])$/.test(codeOf(error))
        ? error
        : unavailable(error, 'unknown')
    })
    return outputOf(result as CallToolResult)
  }

  async #request<T>(send: (client: Client) => Promise<T>, isRepeat = false): Promise<T> {
    const session = (this.#session ??= { client: connect(this.#server), requests: 0 })
    let client: Client | undefined
    let wasClosed = false
    session.requests++
    try {
      client = await session.client
      wasClosed = client.transport === undefined
      return await send(client)
    } catch (error) {
      // The specification has 404 for an ended session, and many servers send 400.
      const hasEnded = wasClosed || /^40[04]$/.test(codeOf(error))
      if ((hasEnded || !client) && this.#session === session) this.#session = undefined
      if (hasEnded && !isRepeat) return await this.#request(send, true)
      throw error
    } finally {
      if (--session.requests === 0 && this.#session !== session) void end(session.client)
    }
  }
}

async function connect(server: McpServer): Promise<Client> {
  try {
    const sdk = await import('@modelcontextprotocol/sdk/client/index.js')
    const client = new sdk.Client({ name: 'troupe', version: '1' })
    await client.connect(await transportOf(server))
    return client
  } catch (error) {
    throw setupFault(error, server)
  }
}

/** Tells the server, if it still answers. */
async function end(opening: Promise<Client>): Promise<void> {
  const [opened] = await Promise.allSettled([opening])
  if (opened.status === 'rejected') return
  const transport = opened.value.transport as { terminateSession?(): Promise<void> } | undefined
  await Promise.allSettled([withTimeout(1_000, () => transport?.terminateSession?.())])
  await opened.value.close()
}

function outputOf({ content, structuredContent, isError }: CallToolResult): ToolOutput {
  const files: AgentFile[] = []
  const attach = (filename: string, data: string, mediaType = 'binary') => {
    if (!isMedia(mediaType)) return `[${filename}: ${mediaType} content cannot be shown]`
    files.push({ filename, url: `data:${mediaType};base64,${data}` })
    return `[${filename}: attached]`
  }
  const texts = content.map((part) => {
    if (part.type === 'text') return part.text
    if (part.type === 'resource_link') return `[${part.name}](${part.uri}) ${part.description ?? ''}`.trim()
    if (part.type !== 'resource') return attach(part.type, part.data, part.mimeType)
    const { resource } = part
    return 'text' in resource
      ? `${resource.uri}:\n${resource.text}`
      : attach(resource.uri, resource.blob, resource.mimeType)
  })
  if (isError) throw new Error(texts.join('\n'))
  const json = structuredContent && JSON.stringify(structuredContent)
  return new ToolOutput((json ? [json, ...texts.filter((text) => text !== json)] : texts).join('\n'), files)
}

async function transportOf(server: McpServer): Promise<Transport> {
  if ('command' in server) {
    const { StdioClientTransport } = await import('@modelcontextprotocol/sdk/client/stdio.js')
    return new StdioClientTransport(server)
  }
  const { StreamableHTTPClientTransport } = await import('@modelcontextprotocol/sdk/client/streamableHttp.js')
  return new StreamableHTTPClientTransport(new URL(server.url), {
    requestInit: { headers: server.headers ?? {} },
  })
}
