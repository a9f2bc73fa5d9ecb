// An MCP server on standard I/O with two tools.
import { McpServer } from '@modelcontextprotocol/sdk/server/mcp.js'
import { StdioServerTransport } from '@modelcontextprotocol/sdk/server/stdio.js'
import { z } from 'zod'

const server = new McpServer({ name: 'test', version: '1' })
server.registerTool('double', { inputSchema: { n: z.number() } }, ({ n }) => ({
  content: [{ type: 'text', text: String(2 * n) }],
}))
server.registerTool('hidden', {}, () => ({ content: [] }))
await server.connect(new StdioServerTransport())
