package e2e

import (
	"os"
	"strings"
	"sync"
	"testing"
)

// variables contains what setenv has set, as NAME=VALUE, by the name of the test.
var variables = struct {
	sync.Mutex
	of map[string][]string
}{of: map[string][]string{}}

// setenv sets a variable for the processes that a test and its subtests start from now on. Unlike t.Setenv, it permits
// t.Parallel.
func setenv(t testing.TB, name, value string) {
	variables.Lock()
	defer variables.Unlock()
	variables.of[t.Name()] = append(variables.of[t.Name()], name+"="+value)
	t.Cleanup(func() {
		variables.Lock()
		defer variables.Unlock()
		delete(variables.of, t.Name())
	})
}

// environment returns the environment for the processes of a test. If a variable occurs twice, package exec uses the
// last value.
func environment(t testing.TB) []string {
	env := plainEnvironment()
	variables.Lock()
	defer variables.Unlock()
	levels := strings.Split(t.Name(), "/")
	for i := range levels {
		env = append(env, variables.of[strings.Join(levels[:i+1], "/")]...)
	}
	return env
}

// plainEnvironment returns the environment of this process, without the variables that configure the program.
func plainEnvironment() []string {
	var env []string
	for _, v := range os.Environ() {
		if !strings.HasPrefix(v, "SLUICE_") {
			env = append(env, v)
		}
	}
	return env
}
