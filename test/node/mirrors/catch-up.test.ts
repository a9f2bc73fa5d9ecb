// In-sync replicas have every acknowledged write, and streams are equal up to their baselines.
import { test } from 'vitest'
import { runCatchUpStory } from './catch-up-story.ts'

test.each([1, 2, 3, 4])('catch-up keeps its invariants with seed %i', runCatchUpStory)
