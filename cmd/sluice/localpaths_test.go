package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// TestURLsInLocalPathsAreRefused gives a URL to each flag and key that takes a path on this machine. No local directory
// with the name of a scheme may appear.
func TestURLsInLocalPathsAreRefused(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.WriteFile("a.csv", []byte("id\n1\n"), 0o666); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile("job.yaml", []byte("input: [a.csv]\nout: out\nn: 1\ntemp_dir: [s3://lake/tmp]\n"),
		0o666); err != nil {
		t.Fatal(err)
	}
	for want, args := range map[string]string{
		"--receipt s3://lake/r.json":      "repartition a.csv -n 1 --out out --receipt s3://lake/r.json",
		"--temp-dir s3://lake/tmp":        "repartition a.csv -n 1 --out out --temp-dir s3://lake/tmp",
		"--duckdb gs://lake/duckdb":       "repartition a.csv -n 1 --out out --duckdb gs://lake/duckdb",
		"--write-schema s3://lake/s.yaml": "plan a.csv -n 1 --write-schema s3://lake/s.yaml",
		"--file s3://lake/job.yaml":       "run -f s3://lake/job.yaml",
		"--data-dir s3://lake/journal":    "coordinator --data-dir s3://lake/journal",
		"--token-file s3://lake/token":    "executor --token-file s3://lake/token",
		"job.yaml: temp_dir s3://lake":    "run -f job.yaml",
	} {
		if r := sluice(t, strings.Fields(args)...); r.code != 2 || !strings.Contains(r.stderr, want) ||
			!strings.Contains(r.stderr, "not a URL") {
			t.Errorf("%s: exit %d: %s", args, r.code, r.stderr)
		}
	}
	dir, err := os.Getwd()
	if err != nil {
		t.Fatal(err)
	}
	receipt := "file://" + filepath.Join(dir, "receipt.json")
	must(t, "repartition", "a.csv", "-n", "1", "--out", "out", "--receipt", receipt)
	if _, err := os.Stat("receipt.json"); err != nil {
		t.Error(err)
	}
	if made, err := filepath.Glob("*:"); err != nil || len(made) > 0 {
		t.Errorf("there is %q, %v", made, err)
	}
}

// TestHomeDirectory reads and writes below ~ with each kind of path in a job file, and with flags that the shell does
// not expand.
func TestHomeDirectory(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		filepath.Join(home, "in", "a.csv"): "id\n1\n",
		filepath.Join(home, "schema.sql"):  "id string",
		"job.yaml":                         "input: [~/in]\nout: ~/mart\nschema: ~/schema.sql\nreceipt: ~/r.json\ntemp_dir: [~/tmp]\nno_shuffle: true\n",
		"all.yaml":                         "input: [~/in]\nout: '~'\nno_shuffle: true\n",
		"null.yaml":                        "input: [~/in]\nout: ~\nno_shuffle: true\n",
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o777); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	must(t, "run", "-f", "job.yaml")
	must(t, "repartition", "~/in", "--no-shuffle", "--out=~/second", "--receipt=~/second.json")
	for _, name := range []string{"mart/_SUCCESS", "r.json", "tmp", "second/_SUCCESS", "second.json"} {
		if _, err := os.Stat(filepath.Join(home, name)); err != nil {
			t.Error(err)
		}
	}
	for file, want := range map[string]string{"all.yaml": "output " + home + " and input",
		"null.yaml": "a ~ alone needs quotes"} {
		if r := sluice(t, "run", "-f", file); r.code != 2 || !strings.Contains(r.stderr, want) {
			t.Errorf("%s: exit %d: %s", file, r.code, r.stderr)
		}
	}
	if _, err := os.Stat("~"); err == nil {
		t.Error("there is a directory with the name ~")
	}
}
