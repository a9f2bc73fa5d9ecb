// Mail through a real server that behaves like a stock Postfix.
import { spawn } from 'node:child_process'
import { sendAlert } from 'troupe/healing'
import { expect, onTestFinished, test } from 'vitest'
import { sendResult } from '../../../actors/pipelines/orchestration/result-mail.ts'
import { freePort } from '../../support/programs.ts'
import { acceptsConnections } from '../../support/readiness.ts'
import { eventually, project, selfSign } from './fixtures.ts'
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
  selfSign(cwd)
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

const withLogin = `
import ssl, sys, threading
from aiosmtpd.controller import Controller
from aiosmtpd.handlers import Debugging
from aiosmtpd.smtp import AuthResult
context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH)
context.load_cert_chain('cert', 'key')
def check(server, session, envelope, mechanism, login):
    return AuthResult(success=login.password == b'p@ss', handled=False)
Controller(Debugging(), hostname='127.0.0.2', port=int(sys.argv[1]), tls_context=context,
    require_starttls=True, auth_required=True, authenticator=check).start()
print('ready')
threading.Event().wait()
`

// Troupe treats 127.0.0.2 like another host, and only Linux has that address.
test.skipIf(python === undefined || process.platform !== 'linux')(
  'another host needs its certificate, and takes a login over TLS',
  async () => {
    const [port, { folder: cwd, path }, other] = [await freePort(), project(), project()]
    for (const folder of [cwd, other.folder]) selfSign(folder)
    const server = spawn(`${python}/python`, ['-u', '-c', withLogin, String(port)], { cwd })
    onTestFinished(() => void server.kill())
    let output = ''
    server.stdout.on('data', (chunk) => (output += chunk))
    await expect.poll(() => output, eventually).toContain('ready')
    const send = (password, certificate?) =>
      sendAlert(
        { ...smtpTarget(port), url: `smtp://ada:${password}@127.0.0.2:${port}`, certificate },
        { id: '1', status: 'firing', title: 'Full', text: '' },
        { attemptsMax: 1 },
      )
    await expect(send('p%40ss')).rejects.toThrow('certificate')
    await expect(send('p%40ss', other.path('cert'))).rejects.toThrow('certificate')
    await expect(send('wrong', path('cert'))).rejects.toThrow('535')
    await send('p%40ss', path('cert'))
    await expect.poll(() => output.split('END MESSAGE').length, eventually).toBe(2)
  },
)
