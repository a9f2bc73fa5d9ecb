// Generated trees heal after an outage of an hour.
import { test } from 'vitest'
import { trees } from './generated-trees.ts'
import { expectHealing } from './outage-property.ts'

test.each(trees.slice(0, 4))('tree $seed heals', (tree) => expectHealing(tree, 3_600_000))
