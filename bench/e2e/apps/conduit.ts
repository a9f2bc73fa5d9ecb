// The part of the Conduit API that the suite `conduit` uses, on Fastify and PostgreSQL. Needs DATABASE_URL, PORT and CONDUIT_SECRET.
// No cache. Like the Troupe app, it reads the user at every request, so that a new password ends all tokens.
import { createHmac, randomBytes, scrypt, timingSafeEqual } from 'node:crypto'
import { promisify } from 'node:util'
import { fastify } from 'fastify'
import pg from 'pg'

type Column =
  | 'id'
  | 'hash'
  | 'username'
  | 'bio'
  | 'image'
  | 'following'
  | 'body'
  | 'created'
  | 'updated'
  | 'slug'
  | 'title'
  | 'description'
  | 'tags'
  | 'favorited'
  | 'favorites'
  | 'total'
  | 'name'
type Row = Partial<Record<Column, string | number | boolean>>

interface Request {
  readonly params: { name: string; slug: string }
  readonly query: { limit: number; offset: number; tag?: string }
  readonly body: {
    user: { username: string; email: string; password: string }
    article: { title: string; description: string; body: string; tagList: string[] }
    comment: { body: string }
  }
}

interface RouteOptions {
  readonly login?: boolean
  readonly status?: number
  readonly body?: object
  readonly querystring?: object
}

const pool = new pg.Pool({
  connectionString: process.env['DATABASE_URL'],
  max: 10,
  idleTimeoutMillis: 0,
  options: '-c synchronous_commit=on',
})
const tables = `
  create table users (id serial primary key, username text not null unique, email text not null unique, hash text not null, bio text, image text);
  create table follows (follower int references users, followed int references users, primary key (follower, followed));
  create table articles (id serial primary key, slug text not null unique, author int not null references users, title text not null,
    description text not null, body text not null, tags text[] not null, favorites int not null default 0,
    created timestamptz not null default now(), updated timestamptz not null default now());
  create index on articles (author, id);
  create table tags (name text primary key, uses int not null);
  create table article_tags (tag text, article int references articles, primary key (tag, article));
  create table favorites (fan int references users, article int references articles, primary key (fan, article));
  create table comments (id serial primary key, article int not null references articles, author int not null references users,
    body text not null, created timestamptz not null default now());
  create index on comments (article, id)`
const { rowCount } = await pool.query("select from pg_tables where tablename = 'users'")
if (rowCount === 0) await pool.query(tables)

const names = new Map<string, string>()
/** Runs a prepared statement. */
async function sql(statement: string, ...values: unknown[]): Promise<Row[]> {
  const name = names.get(statement) ?? `s${names.size}`
  names.set(statement, name)
  return (await pool.query<Row>({ name, text: statement, values })).rows
}
const refuse = (statusCode: number, message: string): never => {
  throw Object.assign(new Error(message), { statusCode })
}
const first = (rows: Row[]): Row => rows[0] ?? refuse(404, 'not found')

const tokenOf = ({ id, hash }: Row, until = Date.now() + 43_200_000): string =>
  `${id}.${until}.${createHmac('sha256', process.env['CONDUIT_SECRET'] ?? '')
    .update(`${id} ${until} ${hash}`)
    .digest('base64url')}`
async function userOf(header = ''): Promise<Row | undefined> {
  const [, token = '', id, until] = /^Token ((\d{1,9})\.([1-9]\d{12})\.[\w-]{43})$/.exec(header) ?? []
  if (!(Number(until) > Date.now())) return undefined
  const [user] = await sql('select id, username, bio, image, hash from users where id = $1', id)
  return user && timingSafeEqual(Buffer.from(token), Buffer.from(tokenOf(user, Number(until))))
    ? user
    : undefined
}

const http = fastify()
function route(
  line: string,
  { login = false, status = 200, ...schema }: RouteOptions,
  run: (request: Request, me: Row) => Promise<object>,
): void {
  const [method = '', path] = line.split(' ')
  http.route({
    method,
    url: `/api${path}`,
    schema,
    async handler(request, reply) {
      const me =
        (await userOf(request.headers.authorization)) ?? (login ? refuse(401, 'log in first') : { id: 0 })
      reply.code(status)
      return await run(request as Request, me)
    },
  })
}
const text = { type: 'string', minLength: 1 }
const object = (properties: object): object => ({
  type: 'object',
  properties,
  required: Object.keys(properties),
})
const querystring = object({
  limit: { type: 'integer', minimum: 1, maximum: 100, default: 20 },
  offset: { type: 'integer', minimum: 0, default: 0 },
})

const authorColumns =
  'u.username, u.bio, u.image, exists (select from follows where follower = $1 and followed = u.id) following'
const articleColumns = `a.slug, a.title, a.description, a.tags, a.favorites, a.created, a.updated, ${authorColumns},
  exists (select from favorites where fan = $1 and article = a.id) favorited`
const profile = ({ username, bio, image, following = false }: Row): object => ({
  username,
  bio,
  image,
  following,
})
const comment = (row: Row): object => ({
  id: row.id,
  body: row.body,
  createdAt: row.created,
  updatedAt: row.created,
  author: profile(row),
})
const article = (row: Row): object => ({
  slug: row.slug,
  title: row.title,
  description: row.description,
  body: row.body,
  tagList: row.tags,
  createdAt: row.created,
  updatedAt: row.updated,
  favorited: row.favorited,
  favoritesCount: row.favorites,
  author: profile(row),
})
const one = async (me: Row, slug: string): Promise<object> => ({
  article: article(
    first(
      await sql(
        `select ${articleColumns}, a.body from articles a join users u on u.id = a.author where slug = $2`,
        me.id,
        slug,
      ),
    ),
  ),
})

/** `ids` selects the matching articles. Ids rise with time. Totals are counted, not kept. */
async function page(
  me: Row,
  { limit, offset }: Request['query'],
  ids: string,
  ...values: unknown[]
): Promise<object> {
  const [rows, [{ total } = {}]] = await Promise.all([
    sql(
      `select ${articleColumns} from articles a join users u on u.id = a.author
      where a.id = any (array(${ids.replace('$1', '$$4')} order by 1 desc limit $2 offset $3)) order by a.id desc`,
      me.id,
      limit,
      offset,
      ...values,
    ),
    sql(`select count(*)::int total from (${ids}) matches`, ...values),
  ])
  return { articles: rows.map(article), articlesCount: total }
}

route(
  'POST /users',
  { status: 201, body: object({ user: object({ username: text, email: text, password: text }) }) },
  async ({ body }) => {
    const [{ username, email, password }, salt] = [body.user, randomBytes(16).toString('hex')]
    const hash = `${salt}:${(await promisify<string, string, number, Buffer>(scrypt)(password, salt, 32)).toString('hex')}`
    const [user] = await sql(
      'insert into users (username, email, hash) values ($1, $2, $3) on conflict do nothing returning id, hash',
      username,
      email,
      hash,
    )
    return {
      user: {
        username,
        email,
        bio: null,
        image: null,
        token: tokenOf(user ?? refuse(422, 'has already been taken')),
      },
    }
  },
)
route('POST /profiles/:name/follow', { login: true }, async ({ params }, me) => ({
  profile: profile(
    first(
      await sql(
        `
  with u as (select * from users where username = $2), added as (insert into follows select $1, id from u on conflict do nothing)
  select username, bio, image, true following from u`,
        me.id,
        params.name,
      ),
    ),
  ),
}))
const draft = object({
  title: text,
  description: text,
  body: text,
  tagList: { type: 'array', items: text, maxItems: 20, default: [] },
})
route(
  'POST /articles',
  { login: true, status: 201, body: object({ article: draft }) },
  async (request, me) => {
    const { title, description, body, tagList } = request.body.article
    const slug = `${title
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}]+/gu, '-')
      .slice(0, 60)}-${randomBytes(8).toString('hex')}`
    await sql(
      `with a as (insert into articles (slug, author, title, description, body, tags) values ($1, $2, $3, $4, $5, $6) returning id, tags),
    linked as (insert into article_tags select unnest(tags), id from a)
    insert into tags select unnest(tags), 1 from a on conflict (name) do update set uses = tags.uses + 1`,
      slug,
      me.id,
      title,
      description,
      body,
      [...new Set(tagList)].toSorted(),
    )
    return await one(me, slug)
  },
)
route('GET /articles', { querystring }, ({ query }, me) =>
  query.tag !== undefined
    ? page(me, query, 'select article from article_tags where tag = $1', query.tag)
    : page(me, query, 'select id from articles'),
)
route('GET /articles/feed', { login: true, querystring }, ({ query }, me) =>
  page(me, query, 'select id from articles join follows on followed = author where follower = $1', me.id),
)
route('GET /articles/:slug', {}, ({ params }, me) => one(me, params.slug))
for (const [method, change, sign] of [
  ['POST', 'insert into favorites select $1, id from articles where slug = $2 on conflict do nothing', '+'],
  [
    'DELETE',
    'delete from favorites where fan = $1 and article = (select id from articles where slug = $2)',
    '-',
  ],
])
  route(`${method} /articles/:slug/favorite`, { login: true }, async ({ params }, me) => {
    await sql(
      `with changed as (${change} returning article) update articles set favorites = favorites ${sign} 1 where id = (select article from changed)`,
      me.id,
      params.slug,
    )
    return await one(me, params.slug)
  })
route(
  'POST /articles/:slug/comments',
  { login: true, body: object({ comment: object({ body: text }) }) },
  async ({ params, body }, me) => ({
    comment: comment({
      ...me,
      ...first(
        await sql(
          `insert into comments (article, author, body) select id, $1, $3 from articles where slug = $2
    returning id, body, created`,
          me.id,
          params.slug,
          body.comment.body,
        ),
      ),
    }),
  }),
)
route('GET /articles/:slug/comments', {}, async ({ params }, me) => {
  const { id } = first(await sql('select id from articles where slug = $1', params.slug))
  return {
    comments: (
      await sql(
        `select c.id, c.body, c.created, ${authorColumns} from comments c join users u on u.id = c.author
    where article = $2 order by c.id`,
        me.id,
        id,
      )
    ).map(comment),
  }
})
route('GET /tags', {}, async () => ({
  tags: (await sql('select name from tags where uses > 0 order by uses desc limit 20')).map(
    ({ name }) => name,
  ),
}))

await http.listen({ host: '127.0.0.1', port: Number(process.env['PORT']) })
