// What Conduit stores. No access rule opens these entities, so clients reach them only through commands and reads.
import { defineEntity, Fault } from 'troupe'

/** A query's `in` takes this many values. */
const followedMax = 1_000

export interface Account {
  username: string
  email: string
  bio: string | null
  image: string | null
  passwordHash: string
  /** Changes with the password, which ends all logins. */
  tokenSalt: string
}

/** Its key is a random id, so that a new name changes nothing else. */
export const user = defineEntity('user', {
  state: (): Account & { following: string[] } => ({
    username: '',
    email: '',
    bio: null,
    image: null,
    passwordHash: '',
    tokenSalt: '',
    following: [],
  }),
  index: ({ username, email, bio, image, tokenSalt, following }) => ({
    username,
    email,
    bio,
    image,
    tokenSalt,
    following,
  }),
  carries: ['bio', 'image', 'tokenSalt', 'following'],
  indexVersion: 1,
  on: {
    account: ({ state }): Account => state,
    update: ({ state }, changes: Partial<Account>) => void Object.assign(state, changes),
    follow({ state }, { id, isOn }: { id: string; isOn: boolean }) {
      state.following = [...state.following.filter((other) => other !== id), ...(isOn ? [id] : [])]
      if (state.following.length > followedMax)
        throw new Fault('follow-refused', `You can follow ${followedMax} people`)
    },
  },
})

/** Makes a name or an address unique. It changes in one transaction with its user. */
export const claim = defineEntity('claim', {
  state: () => ({ owner: null as string | null }),
  on: {
    take({ state }, { owner, field }: { owner: string; field: string }) {
      if ((state.owner ??= owner) !== owner) throw new Fault('name-taken', `${field} has already been taken`)
    },
    release: ({ state }) => void (state.owner = null),
  },
})

export interface Draft {
  title: string
  description: string
  body: string
  tagList: string[]
}

/** Its key is the slug, which stays when the title changes. */
export const article = defineEntity('article', {
  state: () => ({
    author: '',
    title: '',
    description: '',
    body: '',
    tagList: [] as string[],
    createdAt: '',
    updatedAt: '',
  }),
  index: ({ author, tagList, createdAt, title, description, updatedAt }) => ({
    author,
    tagList,
    createdAt,
    title,
    description,
    updatedAt,
  }),
  orders: [
    ['author', 'createdAt'],
    ['tagList', 'createdAt'],
  ],
  carries: ['title', 'description', 'updatedAt'],
  search: ({ title, description }) => `${title} ${description}`,
  indexVersion: 1,
  on: {
    publish(self, { by, ...draft }: Draft & { by: string }) {
      const now = new Date().toISOString()
      self.state = { ...draft, author: by, createdAt: now, updatedAt: now }
    },
    edit({ state }, { by, ...changes }: Partial<Draft> & { by: string }) {
      checkAuthor(state, by, 'article')
      Object.assign(state, changes, { updatedAt: new Date().toISOString() })
    },
    checkAuthor: ({ state }, by: string) => checkAuthor(state, by, 'article'),
    remove: (self) => self.forget(),
  },
})

/** Its key is `SLUG/ID`. */
export const comment = defineEntity('comment', {
  state: () => ({ slug: '', id: 0, author: '', body: '', createdAt: '' }),
  index: (state) => state,
  orders: [['slug', 'createdAt']],
  carries: ['id', 'author', 'body'],
  indexVersion: 1,
  on: {
    post: (self, posted: { slug: string; id: number; author: string; body: string }) =>
      (self.state = { ...posted, createdAt: new Date().toISOString() }),
    checkAuthor: ({ state }, by: string) => checkAuthor(state, by, 'comment'),
    remove: (self) => self.forget(),
  },
})

/** Its key is `SLUG/USER`. A like is one small write, and the counts come from `groupBy`. */
export const favorite = defineEntity('favorite', {
  state: () => ({ slug: '', fan: '', isOn: false }),
  index: ({ slug, fan, isOn }) => (isOn ? { slug, fan } : undefined),
  indexVersion: 1,
  on: {
    set: (self, next: { slug: string; fan: string; isOn: boolean }) => void (self.state = next),
    remove: (self) => self.forget(),
  },
})

export function notFound(what: string): never {
  throw new Fault(`${what}-unknown`, `${what} not found`)
}

function checkAuthor({ author }: { author: string }, by: string, what: string): void {
  if (author === '') notFound(what)
  if (author !== by) throw new Fault('access-denied', `This is not your ${what}`)
}
