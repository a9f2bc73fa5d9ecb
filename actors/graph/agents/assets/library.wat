;; Memory and JSON helpers, included by each agent. Addresses below 1024 hold constants.
(memory (export "memory") 1)
(global $free (mut i32) (i32.const 1024))
(data (i32.const 16) "[[{\"op\":\"put\",\"id\":\00")

;; Consecutive allocations are adjacent, so appending is allocating and copying.
(func $alloc (export "alloc") (param $length i32) (result i32)
  (local $start i32) (local $missing i32)
  (local.set $start (global.get $free))
  (global.set $free (i32.add (local.get $start) (local.get $length)))
  (local.set $missing (i32.sub (i32.add (i32.shr_u (global.get $free) (i32.const 16)) (i32.const 1)) (memory.size)))
  (if (i32.gt_s (local.get $missing) (i32.const 0))
    (then (if (i32.lt_s (memory.grow (local.get $missing)) (i32.const 0)) (then unreachable))))
  (local.get $start))

(func $free_all (global.set $free (i32.const 1024)))

(func $next (param $at i32) (result i32) (i32.add (local.get $at) (i32.const 1)))

(func $is (param $at i32) (param $byte i32) (result i32) (i32.eq (i32.load8_u (local.get $at)) (local.get $byte)))

;; A string is identified by the address of its opening quote. Returns the address after its closing quote.
(func $string_end (param $at i32) (result i32)
  (loop $scan
    (if (call $is (local.get $at) (i32.const 0x5c)) (then (local.set $at (call $next (local.get $at)))))
    (local.set $at (call $next (local.get $at)))
    (br_if $scan (i32.eqz (call $is (local.get $at) (i32.const 0x22)))))
  (call $next (local.get $at)))

;; Skips strings that are separated by one colon or comma each.
(func $skip (param $at i32) (param $count i32) (result i32)
  (loop $strings
    (local.set $at (call $next (call $string_end (local.get $at))))
    (br_if $strings (local.tee $count (i32.sub (local.get $count) (i32.const 1)))))
  (local.get $at))

;; The input begins with [{"id":"…","type":"…","title":"…","text":"…".
(func $id (param $input i32) (result i32) (i32.add (local.get $input) (i32.const 7)))
(func $title (param $input i32) (result i32) (call $skip (call $id (local.get $input)) (i32.const 4)))
(func $text (param $input i32) (result i32) (call $skip (call $id (local.get $input)) (i32.const 6)))

(func $lower (param $at i32) (result i32)
  (local $byte i32)
  (local.set $byte (i32.load8_u (local.get $at)))
  (select (i32.or (local.get $byte) (i32.const 0x20)) (local.get $byte)
    (i32.lt_u (i32.sub (local.get $byte) (i32.const 0x41)) (i32.const 26))))

;; Counts the occurrences of one string in another, ignoring the case of ASCII letters.
(func $count (param $at i32) (param $word i32) (result i32)
  (local $last i32) (local $length i32) (local $index i32) (local $count i32)
  (local.set $length (i32.sub (i32.sub (call $string_end (local.get $word)) (local.get $word)) (i32.const 2)))
  (local.set $last (i32.sub (i32.sub (call $string_end (local.get $at)) (local.get $length)) (i32.const 2)))
  (loop $positions
    (if (i32.gt_s (local.get $at) (local.get $last)) (then (return (local.get $count))))
    (local.set $index (local.get $length))
    (block $mismatch
      (loop $bytes
        (br_if $mismatch (i32.ne
          (call $lower (i32.add (local.get $at) (local.get $index)))
          (call $lower (i32.add (local.get $word) (local.get $index)))))
        (br_if $bytes (local.tee $index (i32.sub (local.get $index) (i32.const 1)))))
      (local.set $count (i32.add (local.get $count) (i32.const 1))))
    (local.set $at (i32.add (local.get $at) (i32.const 1)))
    (br $positions))
  unreachable)

(func $append_byte (param $byte i32) (i32.store8 (call $alloc (i32.const 1)) (local.get $byte)))

;; Appends a zero-terminated constant.
(func $append (param $at i32)
  (loop $bytes
    (call $append_byte (i32.load8_u (local.get $at)))
    (br_if $bytes (i32.load8_u (local.tee $at (call $next (local.get $at)))))))

(func $append_string (param $at i32)
  (local $length i32)
  (local.set $length (i32.sub (call $string_end (local.get $at)) (local.get $at)))
  (memory.copy (call $alloc (local.get $length)) (local.get $at) (local.get $length)))

;; Starts the arguments of `update` for the input's node, and returns their address.
(func $begin_put (param $input i32) (result i32)
  (global.get $free)
  (call $append (i32.const 16))
  (call $append_string (call $id (local.get $input))))

(func $submit (param $start i32)
  (drop (call $update (local.get $start) (i32.sub (global.get $free) (local.get $start)))))
