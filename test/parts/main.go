// Parts runs the gate and the parts of the release check. `make gate` and `make release-check` call it.
//
// A unit test belongs to `make test`, whose name here is "test", unless its first statement names other parts:
//
//	testpart.Only(t, "NAME", ...)
//
// An end-to-end test names its parts with a line
//
//	//sluice:part NAME...
//
// at the end of its comment, or before the package clause for all tests of the file that have no such line. A Python
// file has "# sluice:part NAME".
//
// Usage:
//
//	parts run [PART...]         runs these parts, or all except the gate
//	parts select KIND PART...   prints the arguments that select the tests of these parts, for the Makefile
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
)

func main() {
	passOnTermination()
	if err := command(os.Stdout, os.Args[1:]); err != nil {
		if !errors.Is(err, errFailed) { // the last line of a part reports its failures
			fmt.Fprintln(os.Stderr, "parts:", err)
		}
		os.Exit(1)
	}
}

func command(out io.Writer, args []string) error {
	root, err := findRoot()
	if err != nil {
		return err
	}
	find := func() ([]test, error) { return findTests(os.DirFS(root)) }
	switch {
	case len(args) > 0 && args[0] == "run":
		return (&runner{root: root, tests: find, out: out}).runAll(args[1:])
	case len(args) > 2 && args[0] == "select":
		tests, err := find()
		if err != nil {
			return err
		}
		selection, err := arguments(tests, kind(args[1]), args[2:])
		if err != nil {
			return err
		}
		_, err = fmt.Fprintln(out, selection)
		return err
	}
	return errors.New("usage: parts run [PART...], or parts select KIND PART")
}

// findRoot returns the checkout that contains the working directory.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, skipsFile)); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("the working directory is not in a checkout of Sluice")
}
