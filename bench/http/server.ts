// One server of the HTTP benchmark: bare Fastify, or a service with the given number of worker threads.
import { fastify } from 'fastify'
import { startService } from 'troupe'

async function start(
  threads: string | undefined,
): Promise<{ url: string; token: string; stop(): PromiseLike<unknown> }> {
  if (threads !== undefined) {
    const apps = [new URL('echo-app.ts', import.meta.url).href]
    return await startService({
      apps,
      temporary: true,
      threads: Number(threads),
      latencies: process.argv[3] !== 'untimed',
      http: { listen: '0' },
    })
  }
  const http = fastify()
  http.post<{ Body: Record<string, unknown> }>(
    '/api/v1/actors/ask',
    ({ body: { path, message, payload } }) => ({ path, message, reply: payload }),
  )
  return {
    url: await http.listen({ host: '127.0.0.1', port: 0 }),
    token: '0'.repeat(48),
    stop: () => http.close(),
  }
}

const server = await start(process.argv[2])
process.on('message', () => process.send?.(process.cpuUsage()))
process.on('disconnect', () => void server.stop())
process.send?.({ url: server.url, token: server.token })
