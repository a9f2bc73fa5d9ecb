// Browser sessions: the one-time login URL, and setting, reading and clearing the session cookie.
import { Fault } from '../../../../runtime/faults/fault.ts'
import { readName } from '../client-message.ts'
import { publicRoute } from '../http-context.ts'
import { asObject } from '../json.ts'
import { redeemLoginCode } from '../login/peer-login.ts'
import type { FastifyInstance, FastifyReply } from 'fastify'
import type { Caller } from '../../../commands/framework/access.ts'
import type { HttpContext } from '../http-context.ts'

export function addSessionRoutes(http: FastifyInstance, context: HttpContext): void {
  const { node, authenticator, cookieName, version } = context
  const { access } = node.apps

  const setCookie = (reply: FastifyReply, value: string): void => {
    const secure = reply.request.protocol === 'https'
    const options = { path: '/', httpOnly: true, sameSite: 'strict', secure } as const
    reply.header(
      'set-cookie',
      http.serializeCookie(cookieName, value, value === '' ? { ...options, maxAge: 0 } : options),
    )
  }
  http.decorateReply('startSession', function startSession(this: FastifyReply, token: string) {
    setCookie(this, authenticator.cookieFor(token))
  })
  const sessionOf = (caller: Caller): object => ({
    caller,
    roles: [...access.rolesOf(caller)],
    node: node.name,
    version,
    apps: node.apps.running.map(({ spec }) => spec.name),
    pages: pagesFor(node, caller),
  })

  // A HEAD request from a link preview must not use up the code.
  http.get('/login', { ...publicRoute, exposeHeadRoute: false }, async (request, reply) => {
    const session = await redeemLoginCode(
      authenticator,
      node.cluster,
      readName('code', asObject(request.query)['code']),
    )
    if (session !== undefined) {
      setCookie(reply, session)
      access.audit({ action: 'login', caller: 'admin' })
    } else if (request.caller.kind === 'anonymous') {
      const fault = new Fault('auth-invalid', 'Cannot log in: the link has been used or has expired', {
        hint: 'Get a new one with "troupe service login --data DIR".',
      })
      if (request.headers.accept?.includes('text/html') !== true) throw fault
      return reply.code(401).type('text/plain; charset=utf-8').send(`${fault.message}.\n${fault.hint}\n`)
    }
    return reply.redirect(node.apps.specs.some(({ web }) => web !== undefined) ? '/inspector/' : '/')
  })
  http.get('/api/v1/session', publicRoute, ({ caller }, reply) =>
    reply.header('cache-control', 'no-store').send(sessionOf(caller)),
  )
  http.post('/api/v1/session', publicRoute, async (request, reply) => {
    const token = readName('token', asObject(request.body)['token'])
    const caller = await authenticator.authenticate(token, request.raw)
    if (caller.kind === 'anonymous')
      throw new Fault('auth-invalid', 'Cannot log in: the token is invalid or expired', {
        hint: 'Check the token.',
      })
    reply.startSession(token)
    access.audit({ action: 'session start', caller })
    return sessionOf(caller)
  })
  http.delete('/api/v1/session', publicRoute, async (request, reply) => {
    setCookie(reply, '')
    await authenticator.endSession(context.tokenOf(request.raw))
    return {}
  })
}

function pagesFor({ apps }: HttpContext['node'], caller: Caller): object[] {
  const inAnyProject = apps.roles.of({
    ...caller,
    roles: caller.roles.map((role) => role.replace(/@.*/, '')),
  })
  return apps
    .pages()
    .filter(({ role }) => apps.roles.has(caller, role))
    .map((page) => {
      const { id, title, role, icon, app, module } = page
      return {
        id,
        title,
        role,
        icon,
        app,
        isListed: page.isListed?.(inAnyProject) ?? true,
        isHome: page.isHome,
        hasModule: module !== undefined,
      }
    })
}
