// Alerts as an HTTP receiver and a real SMTP server see them.
import { spawn } from 'node:child_process'
import { parseAlertTargets, sendAlert } from 'troupe/healing'
import { expect, test } from 'vitest'
import { freePort, pythonBin } from '../../support/programs.ts'
import { eventually, startReceiver } from './support.ts'

const python = pythonBin('aiosmtpd')
const alert = { id: '1', status: 'firing', title: 'Disk <!channel>\r\nX-Extra: 1', text: 'a & b' } as const

test('keeps text as text in Slack, retries with one key and hides the URL in errors', async () => {
  using receiver = await startReceiver()
  receiver.reply.status = 500
  const sending = sendAlert({ type: 'slack', url: `${receiver.url}/secret` }, alert, { attemptsMax: 2 })
  await expect(sending).rejects.toThrow(/to 127.0.0.1:\d+: HTTP 500$/)
  const [first, second] = receiver.requests
  expect(first.body.text).toBe('[FIRING] Disk &lt;!channel&gt; X-Extra: 1\na &amp; b')
  expect(second.headers['idempotency-key']).toBe(first.headers['idempotency-key'])
})

test.skipIf(python === undefined)('delivers mail', async () => {
  const address = `127.0.0.1:${await freePort()}`
  using server = spawn(`${python}/python`, ['-u', '-m', 'aiosmtpd', '-n', '-l', address])
  let output = ''
  server.stdout.on('data', (chunk) => (output += chunk))
  const [target] = parseAlertTargets({
    type: 'smtp',
    url: `smtp://${address}`,
    from: 'a@example.com',
    to: 'b@example.com',
  })
  await eventually(() => sendAlert(target, alert))
  await eventually(() => expect(output).toContain('a & b'))
  expect(output).toContain('Subject: [FIRING] Disk <!channel> X-Extra: 1\n')
})
