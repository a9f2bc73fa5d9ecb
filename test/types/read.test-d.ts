// Compile-time tests of reads. Checked by tsc, never run.
import { z } from 'zod'
import { defineApp, defineEntity, defineRead } from '../../index.ts'
import { connect } from '../../node/client/index.ts'

const post = defineEntity('post', { state: () => ({ tag: '', likes: 0 }), index: (state) => state, on: {} })
const likes = defineRead({
  name: 'likes',
  role: 'user',
  input: z.object({ tag: z.string() }),
  async run({ tag }, { query }) {
    // @ts-expect-error There is no such field.
    await query(post, { where: { label: tag } })
    return (await query(post, { where: { tag } })).rows.map(({ fields }) => fields.likes)
  },
})
const app = defineApp({ name: 'blog', entities: [post], commands: [likes] })

export async function reads(): Promise<readonly number[] | undefined> {
  const client = connect<typeof app>()
  // @ts-expect-error The tag is a string.
  await client.call('likes', { tag: 1 })
  // @ts-expect-error There is no such read.
  client.watchRead('dislikes', { tag: 'tea' })
  // @ts-expect-error The result has numbers.
  ;(await client.call('likes', { tag: 'tea' })) satisfies readonly string[]
  return client.watchRead('likes', { tag: 'tea' }).state.value
}
