// A service outside the cluster. `restart FOLDER PORT` replaces its process, which ends when FOLDER is removed.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'

const [command, folder = '', port = ''] = process.argv.slice(2)
const pidFile = join(folder, 'service.pid')

if (command === 'restart') {
  // The old process exits when the file no longer names it.
  writeFileSync(pidFile, '')
  const child = spawn(process.execPath, [import.meta.filename, 'serve', folder, port], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  await once(child.stdout, 'data')
  process.exit(0)
}

let hangs = false
const server = createServer((request, response) => {
  if (!hangs) response.end('ok')
  hangs ||= request.url === '/hang'
})
server.on('error', () => setTimeout(() => server.listen(Number(port), '127.0.0.1'), 100))
await new Promise<void>((resolve) => server.listen(Number(port), '127.0.0.1', resolve))
writeFileSync(pidFile, String(process.pid))
console.log('ready')
while (existsSync(pidFile) && readFileSync(pidFile, 'utf8') === String(process.pid)) await sleep(100)
process.exit(0)
