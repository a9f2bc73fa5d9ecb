// Generated trees heal after an outage of a second to a minute.
import { test } from 'vitest'
import { trees } from './generated-trees.ts'
import { expectHealing } from './outage-property.ts'

test.each(trees)('tree $seed heals', (tree) => expectHealing(tree, [1_000, 20_000, 60_000][tree.seed % 3]))
