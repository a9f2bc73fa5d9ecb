// A program that handles a failure of S3 itself gets that failure before its ask or task runs out of time.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { S3Client } from 'troupe'
import type { Run } from './support.ts'

export async function buckets({ observe }: Run) {
  let requests = 0
  await using server = createServer(({ url, socket }, response) => {
    requests++
    if (url!.includes('reset')) socket.destroy()
    else response.writeHead(503).end('<Error><Code>SlowDown</Code></Error>')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const endpoint = `http://127.0.0.1:${(server.address() as { port: number }).port}`
  const client = new S3Client({ endpoint, bucket: 'pictures', accessKeyId: 'key', secretAccessKey: 'secret' })
  for (const key of ['reset', 'throttled']) {
    requests = 0
    const failure = await client.get(key).catch(({ code, name }) => code ?? name)
    observe(`the failure and the requests of a ${key} read`, [failure, requests])
  }
}
