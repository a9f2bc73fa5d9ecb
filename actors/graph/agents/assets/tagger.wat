;; Adds a tag for each keyword in a note. The settings map keywords to tags.
(module
  (import "troupe" "settings" (func $settings (param i32 i32) (result i64)))
  (import "troupe" "update" (func $update (param i32 i32) (result i64)))
  ;; include library.wat
  (data (i32.const 128) ",\"addTags\":[\00")
  (data (i32.const 160) "]}]]\00")

  (func (export "on_change") (param $input i32) (param i32) (result i64)
    (local $keyword i32) (local $start i32)
    ;; The first keyword follows the 10 bytes {"value":{ of the response.
    (local.set $keyword (i32.add (i32.const 10)
      (i32.wrap_i64 (i64.shr_u (call $settings (i32.const 0) (i32.const 0)) (i64.const 32)))))
    (loop $rules
      (if (call $is (local.get $keyword) (i32.const 0x22))
        (then
          (if (i32.or
                (call $count (call $title (local.get $input)) (local.get $keyword))
                (call $count (call $text (local.get $input)) (local.get $keyword)))
            (then
              (local.set $start (call $begin_put (local.get $input)))
              (call $append (i32.const 128))
              (call $append_string (call $skip (local.get $keyword) (i32.const 1)))
              (call $append (i32.const 160))
              (call $submit (local.get $start))))
          (local.set $keyword (call $skip (local.get $keyword) (i32.const 2)))
          (br $rules))))
    (call $free_all)
    (i64.const 0)))
