title: Repeat with a timer
order: 160
text: |
  `every(milliseconds, name)` fires again and again, also while you are away, until you `cancel(name)`. Servers use this to show that they are alive.

  ## Example

  ```js
  function onStart() {
    every(2000, 'snore')
  }

  function onTimer() {
    say('Zzz')
  }

  function onEnter() {
    cancel('snore')
  }
  ```

  The avatar snores every 2 seconds until someone walks in. `cancel` finds the timer by its name.

  ## Your task

  From the start, tell `watchdog` the text `alive` once a second. Stop when a message says `stop`, and stay silent after a restart too.
demo: |
  wait(4000); said('Zzz')
  send('onEnter', { name: 'scout' })
  wait(4000); neverSaid('Zzz')
starter: |
  function onStart() {

  }
hints:
  - >-
    You need `onStart`, `onTimer` and `onMessage`.
  - >-
    Use the same name in `every(1000, 'beat')` and `cancel('beat')`.
scene: |
  const beat = ['tell', 'watchdog', 'alive']
  wait(3000)
  did(beat, beat, beat)
    .when(({ code }) => !/\bonTimer\b/.test(code), 'Add the function onTimer.')
    .when(({ code, actions, timers }) => /\bafter\b/.test(code) && actions.length === 1 && timers.length === 0, 'after fires once; every repeats.')
  send('onMessage', { from: 'watchdog', text: 'good' })
  wait(1000); did(beat).when(({ timers }) => timers.length === 0, 'Stop only at "stop".')
  send('onMessage', { from: 'watchdog', text: 'stop' })
  wait(3000); did().when(({ timers }) => timers.length > 0, 'The timer still runs. Cancel it by the name that you gave it.')
  restart()
  wait(3000); did().or('The timer outlasted a restart, and a variable did not. Stop the timer with cancel.')
solution: |
  function onStart() {
    every(1000, 'beat')
  }

  function onTimer() {
    tell('watchdog', 'alive')
  }

  function onMessage({ text }) {
    if (text === 'stop') cancel('beat')
  }
mistakes:
  - feedback: 'every repeats'
    code: |
      function onStart() { after(1000) }
      function onTimer() { tell('watchdog', 'alive') }
  - feedback: 'The loop on line 3'
    code: |
      function onStart() {
        let n = 0
        for (;;) n++
      }
  - feedback: 'Stop the timer with cancel'
    code: |
      let stopped = false
      function onStart() { every(1000, 'beat') }
      function onTimer() { if (!stopped) tell('watchdog', 'alive') }
      function onMessage({ text }) { if (text === 'stop') stopped = true }
