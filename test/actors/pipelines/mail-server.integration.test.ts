// Mail through a real server that behaves like a stock Postfix.
import { execFileSync, spawn } from 'node:child_process'
import { sendAlert } from 'troupe/healing'
import { expect, onTestFinished, test } from 'vitest'
import { sendResult } from '../../../actors/pipelines/orchestration/result-mail.ts'
import { freePort } from '../../support/programs.ts'
import { acceptsConnections } from '../../support/readiness.ts'
import { eventually, project } from './fixtures.ts'
import { python, smtpTarget } from './mailed-report.ts'

const handler = `
from aiosmtpd.handlers import Debugging
class Stock(Debugging):
    deferred = 0
    async def handle_RCPT(self, server, session, envelope, address, options):
        if envelope.mail_from.startswith('bad'): return '554 5.7.1 <bad>: Sender address rejected: Access denied'
        if address.startswith('gone'): return '550 5.1.1 <gone>: Recipient address rejected: User unknown'
        if address.startswith('grey') and self.deferred < 1:
            self.deferred += 1
            return '451 4.3.0 Try again later'
        envelope.rcpt_tos.append(address)
        return '250 OK'
    async def handle_DATA(self, server, session, envelope):
        print('For:', *envelope.rcpt_tos)
        return await super().handle_DATA(server, session, envelope)
`

/** It requires STARTTLS, and has a self-signed certificate. */
async function startServer() {
  const [port, { folder: cwd }] = [await freePort(), project({ 'stock.py': handler })]
  const request =
    'req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=mail -keyout key -out cert'
  execFileSync('openssl', request.split(' '), { cwd, stdio: 'ignore' })
  const options = `-u -m aiosmtpd -n -l 127.0.0.1:${port} --tlscert cert --tlskey key -c stock.Stock`
  const server = spawn(`${python}/python`, options.split(' '), { cwd })
  onTestFinished(() => void server.kill())
  let output = ''
  server.stdout.on('data', (chunk) => (output += chunk))
  await expect.poll(() => acceptsConnections(port), eventually).toBe(true)
  return { target: smtpTarget(port), mails: () => output.split('END MESSAGE').slice(0, -1) }
}

const readersOf = (mail) => /For: (.*)/.exec(mail)[1]

test.skipIf(python === undefined)('an alert reaches a deferred recipient, and the others once', async () => {
  const { target, mails } = await startServer()
  const to = ['archive@example.com', 'grey@example.com']
  await sendAlert({ ...target, to }, { id: '1', status: 'firing', title: 'Full', text: '' })
  await expect.poll(() => mails().map(readersOf), eventually).toEqual(to)
})

test.skipIf(python === undefined)(
  'a result hides its readers, and waits while its sender is refused',
  async () => {
    const { target, mails } = await startServer()
    const delivery = { runId: '1', name: 'sales', title: 'Sales', asOfMs: 0, results: [] }
    const send = (fields) =>
      sendResult({ ...target, ...fields }, delivery, { store() {} }, new AbortController().signal)
    const to = ['ada@example.com', 'bob@example.com']
    await expect(send({ to, from: 'bad@example.com' })).rejects.toThrow('Sender address rejected')
    expect(await send({ to: 'gone@example.com' })).toEqual({ deferred: [], refused: ['gone@example.com'] })
    expect(await send({ to })).toEqual({ deferred: [], refused: [] })
    await expect.poll(() => mails().map(readersOf), eventually).toEqual([to.join(' ')])
    expect(mails()[0].replace(/For: .*/, '')).not.toMatch(/ada@|bob@/)
  },
)
