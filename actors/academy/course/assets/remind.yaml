title: Set a timer
order: 150
onDeploy: true
text: |
  Your code never waits. To do something later, call `after(milliseconds, name)`, and the academy runs `onTimer` when the time has come.

  ## Example

  ```js
  function onEnter() {
    after(2000, 'tea')
  }

  function onTimer({ name }) {
    if (name === 'tea') say('The tea is ready')
  }
  ```

  `onEnter` sets the timer and ends at once. 2000 milliseconds, or 2 seconds, later `onTimer` runs with that timer's name.

  ## Your task

  When you hear "remind me", start a timer named "reminder" for 5 seconds. When it fires, say "time is up".
demo: |
  send('onEnter', { name: 'scout' })
  wait(2000); said('The tea is ready')
starter: |
  function onHear({ text }) {

  }

  function onTimer({ name }) {

  }
hints:
  - >-
    5 seconds are 5000 milliseconds: `after(5000, 'reminder')`.
scene: |
  send('onHear', { from: 'tutor', text: 'good morning' })
  wait(6000); neverSaid('time is up').or('Start the timer only when you hear "remind me".')
  send('onHear', { from: 'tutor', text: 'remind me' })
  check('"time is up" only later', ({ said }) => !/^time is up\W*$/im.test(said)).or('Say it when the timer fires.')
  wait(4900); neverSaid('time is up').or('That is too early: 5 seconds are 5000 ms.')
  wait(100); said('time is up').when(({ code }) => !/\bonTimer\b/.test(code), 'Add the function onTimer.')
  wait(6000)
  neverSaid('time is up').when(({ timers }) => timers.some(({ everyMs }) => everyMs > 0), 'Remind only once: use after, not every.')
solution: |
  function onHear({ text }) {
    if (text === 'remind me') after(5000, 'reminder')
  }

  function onTimer({ name }) {
    if (name === 'reminder') say('time is up')
  }
mistakes:
  - feedback: 'continue in function onTimer'
    code: |
      function onHear() { setTimeout(() => say('time is up'), 5000) }
  - feedback: 'Leave out await'
    code: |
      function onHear() {
        await sleep(5000)
      }
  - feedback: '5 seconds are 5000'
    code: |
      function onHear({ text }) { if (text === 'remind me') after(500, 'reminder') }
      function onTimer() { say('time is up') }
