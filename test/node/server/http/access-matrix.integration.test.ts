// Every command of the runtime and of every built-in app, for every role, over every transport.
import { Fault } from 'troupe'
import { afterAll, expect, test, vi } from 'vitest'
import { optionName } from '../../../../node/commands/framework/usage.ts'
import { describeCommand } from '../../../../node/commands/framework/description.ts'
import { familyModule, familyNames } from '../../../../node/platform/modules/families.ts'
import { commandBinding, restBindings } from '../../../../node/server/http/command-paths.ts'
import { serveInProcess } from '../../../support/serve.ts'
import { app as shop } from '../../../support/shop-app.ts'

const modules = await Promise.all(familyNames().map((name) => import(familyModule(name))))
const apps = [...modules.flatMap(({ app }) => app ?? []), shop]
const service = await serveInProcess({ apps, http: { requestsPerSecondMax: 1e9 } })
afterAll(() => service.stop())

const { runner, access } = service.node.apps
const commands = await runner.all()
const roles = ['anonymous', 'user', ...access.roles]
const tokenOf = (role: string) => (role === 'anonymous' ? '' : `as-${role}`)
const clients = new Map(roles.map((role) => [role, service.client(tokenOf(role))]))

/** Written independently of the implementation. */
function grants(held: string, needed: string): boolean {
  if (needed === 'public' || held === 'admin') return true
  if (held === 'anonymous') return false
  const builtIn = { trace: ['view'], operate: ['view', 'trace'] }[held]
  const included = builtIn ?? apps.flatMap(({ spec }) => spec.roles?.[held]?.includes ?? [])
  return needed === 'user' || needed === held || included.some((role) => grants(role, needed))
}

function sampleOf({ kind, min = 1, choices }) {
  if (['count', 'number', 'duration'].includes(kind)) return min
  return kind === 'json' ? 1 : (choices?.[0] ?? 'x')
}

/** Each function makes one request and returns its fault code, if any. */
function transportsOf(command) {
  const { name, parameters, isHidden, isBuiltIn } = describeCommand(command, !runner.added.includes(command))
  const required = Object.entries(parameters).filter(([, { isRequired }]) => isRequired)
  const input = Object.fromEntries(required.map(([key, parameter]) => [key, sampleOf(parameter)]))
  const words = required.map(
    ([key, { place, kind }]) =>
      `${place === 'option' ? `--${optionName(key)}=` : ''}${input[key]}${kind === 'duration' ? 'ms' : ''}`,
  )
  const transports = {
    websocket(role) {
      const client = clients.get(role)
      const result =
        command.answers === 'once' ? client.call(name, input) : Array.fromAsync(client.stream(name, input))
      return result.then(
        () => undefined,
        ({ code }) => code,
      )
    },
  }
  if (!isHidden) {
    transports['console'] = async (role) => {
      const records = await Array.fromAsync(
        clients.get(role).stream('console', { line: [name, ...words].join(' ') }),
      )
      return records.at(-1)?.error?.code
    }
  }
  for (const { method, path } of [commandBinding(name), ...restBindings(command, isBuiltIn)]) {
    const url = `/api/v1${path.replaceAll(/:(\w+)/g, (_, key) => sampleOf(parameters[key]))}?${new URLSearchParams(input)}`
    transports[`${method} ${path}`] = async (role) => {
      const response = await service.fetch(url, {
        method,
        headers: { authorization: `Bearer ${tokenOf(role)}` },
      })
      return /"code":"([\w-]+)"/.exec(await response.text())?.[1]
    }
  }
  return transports
}

test.each(commands)('$name requires $role', async (command) => {
  // The command's effect is replaced, so that "kill" and "drain" can be tried like the rest.
  using _ = vi.spyOn(command, 'run').mockImplementation(() => {
    throw new Fault('test-reached', 'The command ran', { hint: '' })
  })
  // A sample cannot satisfy every schema, and a terminal cannot upload. Validation follows authorization.
  const mayBeInvalid = Object.values(command.parameters).some(
    ({ schema, kind }) => schema !== undefined || kind === 'content',
  )
  const allowed = mayBeInvalid ? /^(test-reached|argument-invalid)$/ : /^test-reached$/
  for (const [transport, request] of Object.entries(transportsOf(command))) {
    const codes = await Promise.all(roles.map(request))
    for (const [index, role] of roles.entries()) {
      const refusal = role === 'anonymous' ? 'auth-required' : 'access-denied'
      expect(codes[index], `${role} over ${transport}`).toMatch(
        grants(role, command.role) ? allowed : refusal,
      )
    }
  }
})

test('no built-in command changes anything for a viewer, or runs without a login', () => {
  const builtIn = commands.filter((command) => !runner.added.includes(command))
  expect(builtIn.length).toBeGreaterThan(40)
  expect(
    builtIn
      .filter(({ risk, role }) => grants(risk === 'high' ? 'trace' : 'user', role))
      .map(({ name }) => name),
  ).toEqual([])
})
