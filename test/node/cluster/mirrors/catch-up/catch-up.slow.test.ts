// In-sync replicas have every acknowledged write, and streams are equal up to their baselines.
import { test } from 'vitest'
import { runCatchUpStory } from './catch-up-story.ts'

// Seed 7040 wipes a disk, and later restores an older image that is longer than the new journal.
test.each([1, 2, 3, 4, 7040])('catch-up keeps its invariants with seed %i', runCatchUpStory)
