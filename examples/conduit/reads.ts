// Everything that Conduit shows. The REST routes call these reads, and the page watches them.
import { defineRead } from 'troupe'
import { z } from 'zod'
import { article, comment, favorite, notFound, user } from './entities.ts'
import type { ReadContext } from 'troupe'

export interface Profile {
  readonly username: string
  readonly bio: string | null
  readonly image: string | null
  readonly following: boolean
}

type Shown<Fields> = Omit<Fields, 'author'> & {
  slug: string
  author: Profile
  favorited: boolean
  favoritesCount: number
}
export type Preview = Shown<{ title: string; description: string; tagList: string[] }>

const name = z.string().max(200)
const filter = z.object({
  tag: name.optional(),
  author: name.optional(),
  favorited: name.optional(),
  words: name.optional(),
  isFeed: z.boolean().default(false),
  limit: z.coerce.number().int().min(1).max(100).default(20),
})

const numberedPage = filter.extend({ offset: z.coerce.number().default(0) })

export const reads = [
  defineRead({ name: 'article list', role: 'public', input: numberedPage, run: listArticles }),
  defineRead({
    name: 'article feed',
    role: 'user',
    input: numberedPage,
    run: (input, context) => listArticles({ ...input, isFeed: true }, context),
  }),
  defineRead({
    name: 'article page',
    role: 'public',
    input: filter.extend({ after: z.string().optional(), until: z.string().optional() }),
    async run({ after, until, ...input }, context) {
      const { articles, next } = await findArticles(input, { after, until }, context)
      return { rows: articles.map((shown) => Object.assign(shown, { key: shown.slug })), next }
    },
  }),
  defineRead({
    name: 'article show',
    role: 'public',
    input: z.object({ slug: name }),
    async run({ slug }, context) {
      const fields = (await context.get(article, slug)) ?? notFound('article')
      return { article: (await withAuthorsAndLikes([{ key: slug, fields }], context))[0] }
    },
  }),
  defineRead({
    name: 'comment list',
    role: 'public',
    input: z.object({ slug: name }),
    async run({ slug }, context) {
      const { rows } = await context.query(comment, { where: { slug }, orderBy: 'createdAt' })
      if (rows.length === 0 && (await context.get(article, slug)) === undefined) notFound('article')
      const profileOf = await profiles(
        rows.map(({ fields }) => fields.author),
        context,
      )
      return {
        comments: rows.map(({ fields: { id, body, createdAt, author } }) => ({
          id,
          body,
          createdAt,
          updatedAt: createdAt,
          author: profileOf(author),
        })),
      }
    },
  }),
  defineRead({
    name: 'profile show',
    role: 'public',
    input: z.object({ username: name }),
    async run({ username }, context) {
      const id = (await idOf(username, context)) || notFound('profile')
      return { profile: (await profiles([id], context))(id) }
    },
  }),
  defineRead({
    name: 'tag list',
    role: 'public',
    async run(_, { query }) {
      const { groups = [] } = await query(article, { groupBy: 'tagList', limit: 20 })
      return { tags: groups.map(({ value }) => String(value)) }
    },
  }),
] as const

async function listArticles(
  input: z.infer<typeof numberedPage>,
  context: ReadContext,
): Promise<{ articles: Preview[]; articlesCount: number }> {
  const { articles, total = 0 } = await findArticles(input, { offset: input.offset, count: true }, context)
  return { articles, articlesCount: total }
}

async function findArticles(
  { tag, author, favorited, words, isFeed, limit }: z.infer<typeof filter>,
  page: { offset?: number; count?: boolean; after?: string | undefined; until?: string | undefined },
  context: ReadContext,
): Promise<{ articles: Preview[]; total: number | undefined; next: string | null }> {
  const { query } = context
  const liked =
    favorited === undefined
      ? undefined
      : await query(favorite, { where: { fan: await idOf(favorited, context) } })
  const { rows, total, next } = await query(article, {
    where: {
      ...(tag !== undefined && { tagList: { contains: tag } }),
      ...(author !== undefined && { author: await idOf(author, context) }),
      ...(isFeed && { author: { in: await followed(context) } }),
    },
    ...(liked && { keys: liked.rows.map(({ fields }) => fields.slug) }),
    words,
    orderBy: 'createdAt',
    descending: true,
    limit,
    ...page,
  })
  return { articles: await withAuthorsAndLikes(rows, context), total, next }
}

async function withAuthorsAndLikes<Fields extends { author: string }>(
  rows: readonly { key: string; fields: Fields }[],
  context: ReadContext,
): Promise<Shown<Fields>[]> {
  const { query, caller } = context
  const authors = rows.map(({ fields }) => fields.author)
  // In a cluster, queries that run together share one check for new writes.
  const [profileOf, { groups = [] }] = await Promise.all([
    profiles(authors, context),
    query(favorite, { where: { slug: { in: rows.map(({ key }) => key) } }, groupBy: 'slug' }),
  ])
  const own = await query(favorite, { keys: groups.map(({ value }) => `${String(value)}/${caller.id}`) })
  return rows.map(({ key: slug, fields }) => ({
    slug,
    ...fields,
    author: profileOf(fields.author),
    favorited: own.rows.some((row) => row.fields.slug === slug),
    favoritesCount: groups.find(({ value }) => value === slug)?.count ?? 0,
  }))
}

/** Only these fields of a user reach other users. */
async function profiles(ids: readonly string[], context: ReadContext): Promise<(id: string) => Profile> {
  // Pages with the same authors then ask the same query.
  const keys = [...new Set(ids)].toSorted()
  const [{ rows }, following] = await Promise.all([context.query(user, { keys }), followed(context)])
  const byId = new Map(rows.map(({ key, fields }) => [key, fields]))
  return (id) => {
    const { username = '(deleted)', bio = null, image = null } = byId.get(id) ?? {}
    return { username, bio, image, following: following.includes(id) }
  }
}

async function followed({ query, caller }: ReadContext): Promise<string[]> {
  return (await query(user, { keys: [caller.id] })).rows[0]?.fields.following ?? []
}

/** Empty if nobody has this name. */
async function idOf(username: string, { query }: ReadContext): Promise<string> {
  return (await query(user, { where: { username } })).rows[0]?.key ?? ''
}
