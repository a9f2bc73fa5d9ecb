// Fills a Conduit server with seeded data through its REST API, and checks each reply against that data.
import { ok } from 'node:assert/strict'
import { seededRandom } from '../../runtime/contracts/random.ts'
import { Connection } from '../e2e/connection.ts'
import type { Operation } from '../e2e/load.ts'

/** Each request's percentage of the mix. */
const shares = {
  article: 30,
  list: 15,
  tagged: 10,
  feed: 10,
  tags: 10,
  comments: 15,
  comment: 5,
  favourite: 5,
}
/** The row `publishing` is the mix with this share of new articles, which change every list's total. */
const publishedShare = 0.01
type Row = keyof typeof shares | 'mix' | 'publishing'
export const rows = [...Object.keys(shares), 'mix', 'publishing'] as readonly Row[]

const times = <T>(length: number, make: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => make(index))
const scale = Number(process.env['SCALE'] ?? 1)
const mix = Object.entries(shares).flatMap(([row, share]) => times(share, () => row as Row))
const vocabulary = times(500, (index) => ((index + 7) ** 3 * 97).toString(36))
const tags = times(50, (index) => `tag${index}`)

interface User {
  readonly username: string
  readonly follows: Set<string>
  readonly likes: Set<Article>
  token: string
  feed: number
  flipped?: Article | undefined
}

interface Article {
  readonly author: User
  readonly draft: { title: string; description: string; body: string; tagList: string[] }
  slug: string
  comments: number
}

type Shown = Article['draft'] & {
  slug: string
  createdAt: string
  favorited: boolean
  favoritesCount: number
  author: { username: string; following: boolean }
}

interface Reply {
  user: { token: string }
  article: Shown
  articles: Shown[]
  articlesCount: number
  comment: Pick<Shown, 'body' | 'author'>
  comments: Reply['comment'][]
  tags: string[]
}

class Visitor extends Connection {
  readonly me: User

  constructor(port: number, me: User) {
    super(port, `authorization: Token ${me.token}\r\n`)
    this.me = me
  }

  send(method: string, path: string, body: object = {}): Promise<Reply> {
    return this.request(method, `/api${path}`, method === 'GET' ? undefined : body) as Promise<Reply>
  }
}

export class Site {
  readonly #ports: readonly number[]
  readonly #random = seededRandom(1)
  readonly #users = times(Math.max(60, 60 * scale), newUser)
  readonly #articles = times(3_000 * scale, (): Article => {
    const tagList = [...new Set(times(this.#any([1, 2, 3]), () => this.#any(tags, 2.5)))]
    return {
      author: this.#any(this.#users, 2),
      slug: '',
      comments: 0,
      draft: { title: this.#words(6), description: this.#words(15), body: this.#words(300), tagList },
    }
  })
  /** Comments are read on these and posted on the others, so that a faster server gets no longer lists. */
  readonly #discussed = this.#articles.slice(0, 200 * scale)
  readonly #others = this.#articles.slice(200 * scale)
  readonly #uses = Map.groupBy(
    this.#articles.flatMap(({ draft }) => draft.tagList),
    String,
  )
  readonly #bySlug = new Map<string, Article>()
  /** The articles that are published during a run, by title, because a list can show one before its slug is known. */
  readonly #published = new Map<string, Article>()
  /** Their numbers for `all`, and for each tag and author. */
  readonly #sent = new Map<string, number>()
  readonly #acknowledged = new Map<string, number>()

  constructor(ports: readonly number[]) {
    this.#ports = ports
  }

  /** @param entryNodes the connections are spread over this many nodes */
  open(index: number, entryNodes: number = this.#ports.length): Connection {
    return new Visitor(this.#ports[index % entryNodes] ?? 0, this.#users[index] as User)
  }

  operation(row: Row): Operation {
    return (connection) => this.#act(row, connection as Visitor)
  }

  /** @param connections each needs a user of its own, so that replies can be checked */
  async fill(connections: number): Promise<void> {
    const authors = [...this.#users]
    const users = this.#users
    while (users.length < connections) users.push(newUser(users.length))
    await inParallel(users, async (user) => {
      const { username } = user
      user.token = (
        await this.#post(user, '/users', {
          user: { username, email: `${username}@example.com`, password: 'benchmark-password' },
        })
      ).user.token
    })
    await inParallel(this.#articles, async (article) => {
      article.slug = (await this.#post(article.author, '/articles', { article: article.draft })).article.slug
      this.#bySlug.set(article.slug, article)
    })
    await inParallel(
      times(1_500 * scale, () => this.#any(this.#discussed, 1.5)),
      async (article) => {
        article.comments++
        await this.#post(this.#any(authors), `/articles/${article.slug}/comments`, {
          comment: { body: this.#words(20) },
        })
      },
    )
    await inParallel(users, async (user) => {
      for (const other of times(12, () => this.#any(authors, 2)))
        if (other !== user) user.follows.add(other.username)
      times(5, () => user.likes.add(this.#any(this.#articles)))
      user.feed = this.#articles.filter(({ author }) => user.follows.has(author.username)).length
      for (const name of user.follows) await this.#post(user, `/profiles/${name}/follow`)
      for (const { slug } of user.likes) await this.#post(user, `/articles/${slug}/favorite`)
    })
  }

  async #act(row: Row, visitor: Visitor): Promise<void> {
    const { me } = visitor
    switch (row) {
      case 'article': {
        const { slug, draft } = this.#any(this.#articles, 2)
        const { article } = await visitor.send('GET', `/articles/${slug}`)
        ok(article.body === draft.body, 'body')
        return this.#check(me, article)
      }
      case 'list':
        return await this.#page(
          visitor,
          `?offset=${this.#any([0, 0, 0, 20, 40])}`,
          { seeded: this.#articles.length, groups: ['all'] },
          () => true,
        )
      case 'tagged': {
        const tag = this.#any(tags, 2.5)
        return await this.#page(
          visitor,
          `?tag=${tag}`,
          { seeded: this.#uses.get(tag)?.length ?? 0, groups: [tag] },
          ({ tagList }) => tagList.includes(tag),
        )
      }
      case 'feed':
        return await this.#page(
          visitor,
          '/feed',
          { seeded: me.feed, groups: [...me.follows] },
          ({ author }) => author.following,
        )
      case 'tags':
        return ok((await visitor.send('GET', '/tags')).tags.includes('tag0'), 'tags')
      case 'comments': {
        const article = this.#any(this.#discussed)
        const { comments } = await visitor.send('GET', `/articles/${article.slug}/comments`)
        return ok(
          comments.length === article.comments &&
            comments.every(({ author }) => author.following === me.follows.has(author.username)),
          'comments',
        )
      }
      case 'comment': {
        const body = this.#words(20)
        const { comment } = await visitor.send(
          'POST',
          `/articles/${this.#any(this.#others, 2).slug}/comments`,
          { comment: { body } },
        )
        return ok(comment.body === body && comment.author.username === me.username, 'comment')
      }
      case 'favourite': {
        // Every request changes something: it flips a favourite, or flips the last one back.
        const article = me.flipped ?? this.#any(this.#articles, 2)
        me.flipped = me.flipped === undefined ? article : undefined
        const wasOn = me.likes.delete(article)
        if (!wasOn) me.likes.add(article)
        return this.#check(
          me,
          (await visitor.send(wasOn ? 'DELETE' : 'POST', `/articles/${article.slug}/favorite`)).article,
        )
      }
      case 'mix':
        return await this.#act(this.#any(mix), visitor)
      case 'publishing':
        return await (this.#random.next() < publishedShare
          ? this.#publish(visitor)
          : this.#act('mix', visitor))
    }
  }

  async #publish(visitor: Visitor): Promise<void> {
    const draft = {
      title: `${this.#words(5)} ${this.#published.size}`,
      description: this.#words(15),
      body: this.#words(300),
      tagList: [this.#any(tags, 2.5)],
    }
    const count = (counts: Map<string, number>): void => {
      for (const group of ['all', visitor.me.username, ...draft.tagList])
        counts.set(group, (counts.get(group) ?? 0) + 1)
    }
    this.#published.set(draft.title, { author: visitor.me, draft, slug: '', comments: 0 })
    count(this.#sent)
    await visitor.send('POST', '/articles', { article: draft })
    count(this.#acknowledged)
  }

  async #page(
    visitor: Visitor,
    rest: string,
    { seeded, groups }: { seeded: number; groups: readonly string[] },
    belongs: (shown: Shown) => boolean,
  ): Promise<void> {
    const totalOf = (counts: Map<string, number>): number =>
      groups.reduce((sum, group) => sum + (counts.get(group) ?? 0), seeded)
    const least = totalOf(this.#acknowledged)
    const { articles, articlesCount } = await visitor.send('GET', `/articles${rest}`)
    const most = totalOf(this.#sent)
    ok(articlesCount >= least && articlesCount <= most, 'count')
    ok(articles.length >= Math.min(20, least) && articles.length <= Math.min(20, most), 'rows')
    ok(articles.every(belongs) && (articles[0]?.createdAt ?? '') >= (articles[19]?.createdAt ?? ''), 'page')
    for (const shown of articles) this.#check(visitor.me, shown)
  }

  #check(me: User, { slug, title, author, favorited, favoritesCount }: Shown): void {
    const article = this.#bySlug.get(slug) ?? this.#published.get(title)
    ok(title === article?.draft.title && author.username === article.author.username, 'article')
    ok(favorited === me.likes.has(article) && favoritesCount >= Number(favorited), 'favourite')
    ok(author.following === me.follows.has(author.username), 'author')
  }

  #post(user: User, path: string, body?: object): Promise<Reply> {
    const visitor = new Visitor(this.#ports[0] ?? 0, user)
    return visitor.send('POST', path, body).finally(() => visitor.close())
  }

  /** A skew above 1 favours the first items. */
  #any<T>(list: readonly T[], skew = 1): T {
    return list[Math.floor(this.#random.next() ** skew * list.length)] as T
  }

  #words(count: number): string {
    return times(count, () => this.#any(vocabulary)).join(' ')
  }
}

function newUser(index: number): User {
  return { username: `user${index}`, token: '', feed: 0, follows: new Set(), likes: new Set() }
}

async function inParallel<T>(items: readonly T[], work: (item: T) => Promise<void>): Promise<void> {
  const rest = items.values()
  await Promise.all(
    times(8, async () => {
      for (const item of rest) await work(item)
    }),
  )
}
