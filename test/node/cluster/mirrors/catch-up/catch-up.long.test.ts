// The story of catch-up.test.ts with fresh seeds.
import { test } from 'vitest'
import { runCatchUpStory } from './catch-up-story.ts'

const first = Number(process.env.TEST_SEED ?? Math.floor(Math.random() * 1_000_000))

test.each(Array.from({ length: 300 }, (_, index) => first + index))(
  'catch-up keeps its invariants with seed %i',
  runCatchUpStory,
)
