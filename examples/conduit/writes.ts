// The commands that change articles, comments, likes and whom a user follows.
import { hash, randomUUID } from 'node:crypto'
import { defineCommand, param } from 'troupe'
import { z } from 'zod'
import { article, comment, favorite, notFound, user } from './entities.ts'
import type { AppContext } from 'troupe'

const line = z.string().trim().min(1).max(250)
const text = z.string().min(1).max(100_000)
const tagList = z
  .array(line)
  .max(20)
  .transform((tags) => [...new Set(tags)].toSorted())
const slugParameter = param.text('the article')
const isOnParameter = param.flag('whether to begin or to end')

export const writes = [
  defineCommand({
    name: 'article publish',
    summary: 'Publish an article.',
    role: 'user',
    parameters: {
      article: param.json(
        'its text and tags',
        z.object({ title: line, description: line, body: text, tagList: tagList.default([]) }),
      ),
    },
    async run({ article: draft }, { node, caller, idempotencyKey }) {
      const slug = `${draft.title
        .toLowerCase()
        .replaceAll(/[^a-z\d]+/g, '-')
        .slice(0, 50)}-${newId(idempotencyKey).toString('hex', 0, 8)}`
      await node.entity(article, slug).ask('publish', { ...draft, by: caller.id })
      return { slug }
    },
  }),
  defineCommand({
    name: 'article edit',
    summary: 'Change your article.',
    role: 'user',
    parameters: {
      slug: slugParameter,
      article: param.json(
        'the changed fields',
        z.object({
          title: line.exactOptional(),
          description: line.exactOptional(),
          body: text.exactOptional(),
          tagList: tagList.exactOptional(),
        }),
      ),
    },
    run: ({ slug, article: changes }, { node, caller }) =>
      node.entity(article, slug).ask('edit', { ...changes, by: caller.id }),
  }),
  defineCommand({
    name: 'article delete',
    summary: 'Delete your article, with its comments and likes.',
    role: 'user',
    parameters: { slug: slugParameter },
    async run({ slug }, { node, caller }) {
      await node.entity(article, slug).ask('checkAuthor', caller.id)
      const some = { where: { slug }, limit: 100 }
      for (let isDone = false; !isDone;) {
        const [comments, likes] = await Promise.all([node.query(comment, some), node.query(favorite, some)])
        await Promise.all(comments.rows.map(({ key }) => node.entity(comment, key).ask('remove')))
        await Promise.all(likes.rows.map(({ key }) => node.entity(favorite, key).ask('remove')))
        isDone = comments.rows.length + likes.rows.length === 0
      }
      // The article goes last, so that its author can repeat a deletion that was interrupted.
      await node.entity(article, slug).ask('remove')
    },
  }),
  defineCommand({
    name: 'article like',
    summary: 'Add an article to your favorites, or remove it.',
    role: 'user',
    parameters: { slug: slugParameter, isOn: isOnParameter },
    async run({ slug, isOn }, { node, caller }) {
      await checkArticle(node, slug)
      await node.entity(favorite, `${slug}/${caller.id}`).ask('set', { slug, fan: caller.id, isOn })
    },
  }),
  defineCommand({
    name: 'comment post',
    summary: 'Comment on an article.',
    role: 'user',
    parameters: { slug: slugParameter, comment: param.json('its text', z.object({ body: text.max(1_000) })) },
    async run({ slug, comment: { body } }, { node, caller, idempotencyKey }) {
      await checkArticle(node, slug)
      const [me = notFound('user')] = (await node.query(user, { keys: [caller.id] })).rows
      const id = newId(idempotencyKey).readUIntBE(0, 6)
      const { createdAt } = await node
        .entity(comment, `${slug}/${id}`)
        .ask('post', { slug, id, author: caller.id, body })
      const { username, bio, image } = me.fields
      return {
        comment: {
          id,
          body,
          createdAt,
          updatedAt: createdAt,
          author: { username, bio, image, following: false },
        },
      }
    },
  }),
  defineCommand({
    name: 'comment delete',
    summary: 'Delete your comment.',
    role: 'user',
    parameters: { slug: slugParameter, id: param.text('the comment') },
    async run({ slug, id }, { node, caller }) {
      const posted = node.entity(comment, `${slug}/${id}`)
      await posted.ask('checkAuthor', caller.id)
      await posted.ask('remove')
    },
  }),
  defineCommand({
    name: 'profile follow',
    summary: 'Follow an author, or stop following.',
    role: 'user',
    parameters: { username: param.text('the author'), isOn: isOnParameter },
    async run({ username, isOn }, { node, caller }) {
      const [author = notFound('profile')] = (await node.query(user, { where: { username } })).rows
      await node.entity(user, caller.id).ask('follow', { id: author.key, isOn })
    },
  }),
] as const

/** Each attempt of a call that has a key gets the same bytes, so a retry reaches the entity that the first attempt made. */
function newId(idempotencyKey: string = randomUUID()): Buffer {
  return hash('sha256', idempotencyKey, 'buffer')
}

async function checkArticle(node: AppContext['node'], slug: string): Promise<void> {
  if ((await node.query(article, { keys: [slug] })).rows.length === 0) notFound('article')
}
