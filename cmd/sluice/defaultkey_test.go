package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheDefaultKeyAppliesToJobsWithoutOne(t *testing.T) {
	for _, c := range []struct{ inFile, flag, want string }{
		{"", "--name=n", "default"}, {"key: file", "--name=n", "file"}, {"", "--key=flag", "flag"},
	} {
		file := filepath.Join(t.TempDir(), "job.yaml")
		if err := os.WriteFile(file, []byte("input: [a]\nout: b\nno_shuffle: true\n"+c.inFile), 0o600); err != nil {
			t.Fatal(err)
		}
		got, err := resolve(t, map[string]string{defaultKeyEnv: "default"}, "-f", file, c.flag)
		if err != nil || got.Key != c.want {
			t.Errorf("%q and %s: the key is %q, %v; want %q", c.inFile, c.flag, got.Key, err, c.want)
		}
	}
}

func TestAnEmptyKeyIsRefused(t *testing.T) {
	for _, key := range []string{"--key=", "--key= "} {
		_, err := resolve(t, nil, "in", "--out=out", "--no-shuffle", key)
		if err == nil || !strings.Contains(err.Error(), "--key is empty") {
			t.Errorf("%q: the error is %v, want one about the empty key", key, err)
		}
	}
}
