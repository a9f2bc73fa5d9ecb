// RealWorld's REST API: its paths, its `Authorization: Token` header and its shape of errors.
import { Fault } from 'troupe'
import { authenticate } from './accounts.ts'
import type { AppSpec } from 'troupe'

type Fields = Record<string, unknown>

interface Route {
  readonly command: string
  /** Replaces the request's body. */
  readonly input?: object
  /** The read whose result is the response. */
  readonly shows?: string
  readonly status?: number
}

const table: Readonly<Record<string, Route>> = {
  'POST /users': { command: 'account register', status: 201 },
  'POST /users/login': { command: 'account login' },
  'GET /user': { command: 'account show' },
  'PUT /user': { command: 'account update' },
  'GET /profiles/:username': { command: 'profile show' },
  'POST /profiles/:username/follow': {
    command: 'profile follow',
    input: { isOn: true },
    shows: 'profile show',
  },
  'DELETE /profiles/:username/follow': {
    command: 'profile follow',
    input: { isOn: false },
    shows: 'profile show',
  },
  'GET /articles': { command: 'article list' },
  'GET /articles/feed': { command: 'article feed' },
  'POST /articles': { command: 'article publish', shows: 'article show', status: 201 },
  'GET /articles/:slug': { command: 'article show' },
  'PUT /articles/:slug': { command: 'article edit', shows: 'article show' },
  'DELETE /articles/:slug': { command: 'article delete' },
  'POST /articles/:slug/favorite': { command: 'article like', input: { isOn: true }, shows: 'article show' },
  'DELETE /articles/:slug/favorite': {
    command: 'article like',
    input: { isOn: false },
    shows: 'article show',
  },
  'GET /articles/:slug/comments': { command: 'comment list' },
  'POST /articles/:slug/comments': { command: 'comment post' },
  'DELETE /articles/:slug/comments/:id': { command: 'comment delete' },
  'GET /tags': { command: 'tag list' },
}

export const routes: NonNullable<AppSpec['routes']> = (http, app) => {
  // RealWorld's clients declare JSON even when they send no body.
  const parse = http.getDefaultJsonParser('error', 'error')
  http.addContentTypeParser<string>(
    'application/json',
    { parseAs: 'string' },
    (request, body, done) => void parse(request, body || '{}', done),
  )

  http.setErrorHandler((error, _, reply) => {
    if (!Fault.is(error) || !/^argument-|^name-taken$/.test(error.code)) throw error
    return reply.code(422).send({ errors: { body: [error.message] } })
  })

  for (const [line, { command, input, shows, status = 200 }] of Object.entries(table)) {
    const [method = '', path] = line.split(' ')
    http.route<{ Params: Fields; Querystring: Fields; Body: Fields }>({
      method,
      url: `/api${path}`,
      // Each command has its own role.
      config: { role: 'public' },
      async handler({ headers, query, body, params, caller: visitor }, reply) {
        const caller =
          (await authenticate(app.node, headers.authorization?.replace(/^Token /, '') ?? '')) ?? visitor
        const result = await app.call<object | undefined>(
          command,
          { ...query, ...(input ?? body), ...params },
          { caller },
        )
        reply.code(status)
        return shows === undefined
          ? (result ?? {})
          : await app.call(shows, { ...params, ...result }, { caller })
      },
    })
  }
}
