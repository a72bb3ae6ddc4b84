# golangci-lint v2; the version is pinned in .make/tools.mk (`make lint`).
# Linters are listed alphabetically. A finding is fixed, not silenced; where it
# cannot be, `//nolint:name // reason` stands on its line.
version: "2"

linters:
  default: none
  enable:
    - copyloopvar
    - durationcheck
    - errcheck
    - errorlint
    - forbidigo
    - govet
    - ineffassign
    - makezero
    - misspell
    - nilerr
    - nolintlint
    - revive
    - staticcheck
    - unconvert
    - unused
    - usetesting
    - wastedassign
  settings:
    errcheck:
      # A value that is asserted to a type and found to be another is a panic.
      check-type-assertions: true
    errorlint:
      # io.EOF is compared directly where io.Reader's contract promises it bare;
      # the linter knows these calls.
      comparison: true
      asserts: true
      errorf: true
    forbidigo:
      # Resolve the package behind an import, so that a renamed one is found too.
      analyze-types: true
      forbid:
        - pattern: ^fmt\.Print(|f|ln)$
          msg: a library does not write to the terminal; return the value, or log it
        - pattern: ^(print|println)$
          msg: left over from debugging
        - pattern: ^time\.Sleep$
          msg: a test waits for a state with a deadline, or uses testing/synctest
    nolintlint:
      require-explanation: true
      require-specific: true
    revive:
      rules:
        - name: exported
          arguments:
            # block.BlockHeader is block.Header: the package is part of the name.
            - sayRepetitiveInsteadOfStutters
            # A method that fulfils an interface is documented there.
            - disableChecksOnMethods
        - name: package-comments
    staticcheck:
      checks:
        - all
        # Comments on packages and exported names are revive's business here.
        - -ST1000
        - -ST1020
        - -ST1021
        - -ST1022
  exclusions:
    generated: strict
    rules:
      # The command line and its examples exist to print.
      - linters: [forbidigo]
        path: ^(cmd|bench)/|_test\.go$
        text: fmt\.Print
      # Journals and snapshots of released versions are stored in S2, so its successor is no replacement.
      - linters: [staticcheck]
        text: s2\.Encode is deprecated
      # Outside tests a pause is a matter of review (backoff, polling a file).
      - linters: [forbidigo]
        path-except: _test\.go$
        text: time\.Sleep
      # A test's read-only file is closed by the end of the test at the latest.
      - linters: [errcheck]
        path: _test\.go$
        source: Close\(\)
      # A wrong type assertion in a test is a failed test.
      - linters: [errcheck]
        path: _test\.go$
        source: \.\([^)]
      # Test helpers and fakes are named for the reader of the test.
      - linters: [revive]
        path: _test\.go$
        text: exported

issues:
  # Show everything: a list that is cut hides what the next run will show.
  max-issues-per-linter: 0
  max-same-issues: 0
