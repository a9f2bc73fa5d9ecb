;; Counts open and completed checkboxes. A count of zero removes its property.
(module
  (import "troupe" "update" (func $update (param i32 i32) (result i64)))
  ;; include library.wat
  (data (i32.const 128) ",\"properties\":{\"openTasks\":\00")
  (data (i32.const 160) ",\"doneTasks\":\00")
  (data (i32.const 192) "}}]]\00")
  (data (i32.const 208) "null\00")
  (data (i32.const 224) "\" [ ] \"")
  (data (i32.const 240) "\" [x] \"")

  (func $append_count (param $count i32)
    (if (i32.eqz (local.get $count)) (then (call $append (i32.const 208)) (return)))
    (if (i32.ge_u (local.get $count) (i32.const 10))
      (then (call $append_count (i32.div_u (local.get $count) (i32.const 10)))))
    (call $append_byte (i32.add (i32.const 0x30) (i32.rem_u (local.get $count) (i32.const 10)))))

  (func (export "on_change") (param $input i32) (param i32) (result i64)
    (local $start i32)
    (local.set $start (call $begin_put (local.get $input)))
    (call $append (i32.const 128))
    (call $append_count (call $count (call $text (local.get $input)) (i32.const 224)))
    (call $append (i32.const 160))
    (call $append_count (call $count (call $text (local.get $input)) (i32.const 240)))
    (call $append (i32.const 192))
    (call $submit (local.get $start))
    (call $free_all)
    (i64.const 0)))
