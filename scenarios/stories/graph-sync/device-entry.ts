// One device: a standalone service that ends with its parent process.
import { startService } from 'troupe'

const [name, data = ''] = process.argv.slice(2)
process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'))
const { url, token } = await startService({
  apps: ['graph'],
  config: { graph: { name } },
  data,
  threads: 0,
  http: { listen: '127.0.0.1:0' },
})
process.send?.({ url, token })
