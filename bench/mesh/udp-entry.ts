// Sends a datagram every 10 ms, or prints the machine's monotonic time whenever one arrives.
import { createSocket } from 'node:dgram'
import { machineMs } from '../../scenarios/chaos/members/machine-clock.ts'

const [own, to] = process.argv.slice(2)
const port = 4_002
const socket = createSocket('udp4').on('message', () => console.log(machineMs()))
socket.bind(port, own)
// Sending fails while there is no route.
if (to !== undefined) setInterval(() => socket.send('x', port, to, () => undefined), 10)
