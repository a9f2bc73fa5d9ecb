// A generated application computes the same with default healing as without it.
import { test } from 'vitest'
import { expectNoHarm } from './generated-app.ts'

test.each([1, 2])('healing changes no result and loses no work, seed %i', expectNoHarm)
