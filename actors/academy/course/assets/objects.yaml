title: Count with an object
order: 100
text: |
  An object keeps values under names: `{ gem: 2, apple: 1 }`. `counts[item]` reads or sets the value whose name is in `item`. A missing one is `undefined`, and `counts[item] ?? 0` turns that into 0.

  ## Example

  ```js
  const stock = { gem: 2 }
  const item = 'plum'
  stock[item] = (stock[item] ?? 0) + 5
  console.log(stock)
  ```

  `stock` has no plums yet, so the sum starts from 0. This prints `{"gem":2,"plum":5}`.

  ## Your task

  Make `count` return an object that tells how often each item occurs in the list. `count(['gem', 'apple', 'gem'])` is `{ gem: 2, apple: 1 }`.
demo: |
  printed('{"gem":2,"plum":5}')
starter: |
  function count(items) {
    const counts = {}

    return counts
  }
hints:
  - >-
    Loop over the items.
  - >-
    `counts[item] = (counts[item] ?? 0) + 1`
scene: |
  const item = pick('apple', 'plum', 'ore')
  call('count', ['gem', item, 'gem'])
  returned({ gem: 2, [item]: 1 })
    .when(({ result }) => result.gem === null, 'undefined + 1 is not a number: start from 0 with ?? 0.')
    .when(({ result }) => 'item' in result, 'counts.item uses the word "item". Write counts[item].')
  call('count', []); returned({})
  const [often, times] = [pick('fish', 'rope', 'coin'), random(3, 6)]
  call('count', [item, ...Array(times).fill(often), 'gem', item])
  returned({ [item]: 2, [often]: times, gem: 1 }).or('Any item can occur any number of times.')
solution: |
  function count(items) {
    const counts = {}
    for (const item of items) counts[item] = (counts[item] ?? 0) + 1
    return counts
  }
mistakes:
  - feedback: 'start from 0'
    code: |
      function count(items) { const c = {}; for (const i of items) c[i] += 1; return c }
  - feedback: 'any number of times'
    code: |
      function count(items) { const c = {}; for (const i of items) c[i] = c[i] ? 2 : 1; return c }
