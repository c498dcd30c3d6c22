# shellcheck shell=bash
# Checks the format and the layers, and runs the linters.

mapfile -t PRODUCT < <(sed -nE 's|.*"room": "([a-z]+)["/].*|\1|p' cmake/rooms.json | sort -u)

check_deps() {
  deps "$(clang_format_package)" clang-tidy-22 flake8 git mypy shellcheck node-typescript
}

# check [REVISION | all [FOLDER]], or check --record
check() {
  local format failed=0 status=0
  check_deps
  format=$(command -v clang-format-14 || command -v clang-format)

  echo "check: format"
  find "${PRODUCT[@]}" tests \( -name '*.h' -o -name '*.cpp' \) -print0 |
    xargs -0 -r "$format" --dry-run -Werror || failed=1
  echo "check: layers"
  /usr/bin/python3 tests/check_layers.py --selftest || failed=1
  /usr/bin/python3 tests/check_layers.py || failed=1
  echo "check: the page's types"
  tsc -p dashboards/page || failed=1
  echo "check: scripts"
  /usr/bin/python3 -B tests/lint_test.py --quiet || failed=1
  /usr/bin/python3 -B cmake/lint.py scripts || status=$?
  ((status != 77 || failed)) || return 77 # no history
  ((failed == 0 && status == 0)) || die "check failed: see above"

  build check gen/base/wire/wire.pb.h >/dev/null # only configures, and generates what some tests include
  /usr/bin/python3 -B cmake/lint.py sources build/check "$@" || die "check failed: see above"
  echo "check: all is well"
}
