// Uses the tools of an MCP server, over standard I/O or streamable HTTP.
import { Fault } from 'troupe'
import type { Transport } from '@modelcontextprotocol/sdk/shared/transport.js'
import type { McpServer, Tool } from './types.ts'

export async function connectMcp(
  server: McpServer,
  cleanup: AsyncDisposableStack,
): Promise<Map<string, Tool>> {
  try {
    const { Client } = await import('@modelcontextprotocol/sdk/client/index.js')
    const client = cleanup.adopt(new Client({ name: 'troupe', version: '1' }), (opened) => opened.close())
    await client.connect(await transportOf(server))
    const tools = new Map<string, Tool>()
    let cursor: string | undefined
    do {
      const page = await client.listTools(cursor === undefined ? {} : { cursor })
      for (const { name, description = name, inputSchema } of page.tools.filter((tool) =>
        server.tools.includes(tool.name),
      )) {
        tools.set(name, {
          description,
          parameters: inputSchema,
          async run(input, { signal }) {
            if (client.transport === undefined) await client.connect(await transportOf(server))
            const result = await client.callTool({ name, arguments: input }, undefined, { signal })
            const text = (result.content as { type: string; text?: string }[])
              .map((part) => part.text ?? `[${part.type}]`)
              .join('\n')
            if (result.isError) throw new Error(text)
            return result.structuredContent ?? text
          },
        })
      }
      cursor = page.nextCursor
    } while (cursor !== undefined)
    const missing = server.tools.find((name) => !tools.has(name))
    if (missing !== undefined) throw new Error(`it has no tool "${missing}"`)
    return tools
  } catch (cause) {
    const isMissing = (cause as { code?: string }).code === 'ERR_MODULE_NOT_FOUND'
    throw new Fault('mcp-unavailable', `Cannot use an MCP server: ${String(cause)}`, {
      hint: isMissing
        ? 'Run npm install @modelcontextprotocol/sdk.'
        : "Check the server's command or URL, and its tool names.",
      cause,
    })
  }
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
