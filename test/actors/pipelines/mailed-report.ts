// A report with readers, and a real mail server.
import { spawn } from 'node:child_process'
import { expect, onTestFinished } from 'vitest'
import { pythonBin } from '../../support/programs.ts'
import { acceptsConnections } from '../../support/readiness.ts'
import { eventually } from './fixtures.ts'

export const python = pythonBin('aiosmtpd')
export const tasks = {
  orders: { read: { path: 'orders.csv' } },
  totals: {
    inputs: ['orders'],
    sql: 'SELECT city, sum(amount)::INT AS total FROM orders GROUP BY 1 ORDER BY 1',
  },
  load: { inputs: ['totals'], write: { path: 'out.sqlite', table: 'totals', mode: 'replace' } },
}
const orders = 'city,amount,secret\nOslo,2,x\nOslo,3,y\nRiga,4,z\n'
export const totals = [
  { city: 'Oslo', total: 5 },
  { city: 'Riga', total: 4 },
]

export async function run(service, text = orders) {
  await service.call('pipeline upload', { file: { name: 'orders.csv', text } })
  await service.call('pipeline save', {
    definition: JSON.stringify({ name: 'sales', title: 'Sales by city', tasks }),
  })
  return service.call('pipeline run', { name: 'sales', wait: true })
}

export async function tokenOf(service, role) {
  const user = { name: role.replace(/\W/g, ''), password: crypto.randomUUID() }
  await service.call('user create', { ...user, role: [role] })
  return (await service.call('login', user)).token
}

export const smtpTarget = (port: number) => ({
  type: 'smtp',
  url: `smtp://127.0.0.1:${port}`,
  from: 'a@example.com',
  to: 'ops@example.com',
})

/** Runs until the test ends. Returns a function that lists the emails so far. */
export async function startMailServer(
  port: number,
  handler?: { folder: string; name: string },
): Promise<() => string[]> {
  const server = spawn(
    `${python}/python`,
    ['-u', '-m', 'aiosmtpd', '-n', '-l', `127.0.0.1:${port}`, ...(handler ? ['-c', handler.name] : [])],
    { cwd: handler?.folder },
  )
  onTestFinished(() => void server.kill())
  let output = ''
  server.stdout.on('data', (chunk) => (output += chunk))
  await expect.poll(() => acceptsConnections(port), eventually).toBe(true)
  return () => output.split('END MESSAGE').slice(0, -1)
}

export const messageIdOf = (mail: string) => /^Message-ID: .*/im.exec(mail)?.[0]
export const workbookOf = (mail: string) => Buffer.from(/^UEsD[\w+/=\s]+/m.exec(mail)![0], 'base64')
