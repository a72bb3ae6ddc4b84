package confine

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const (
	token   = "a-token-of-the-cluster-0123456789"
	runDir  = "temp/executor-20260101-120000-0123456789ab"
	deadDir = "lake/old/executor-20250101-120000-0123456789ab"
)

// machine is a directory with the files of a cluster.
type machine struct {
	t   *testing.T
	dir string
}

func newMachine(t *testing.T) machine {
	t.Helper()
	m := machine{t, routeOf(t.TempDir()).end()}
	for name, text := range map[string]string{
		"lake/in/a.csv": "id\n1\n", "private/b.csv": "id\n2\n", "keys/tokens": "# no token in its text\n",
		"data/journal/log": "jobs", "data/history/a.json": "{}", "temp/user.csv": "id\n3\n",
		runDir + "/lock": "", runDir + "/job/block": "rows", deadDir + "/lock": "", deadDir + "/block": "rows",
		"lake/follower/" + ServerFile: "id", "lake/follower/journal/log": "jobs",
		"lake/export-20260101-120000-0123456789ab/a.csv": "id\n4\n",
		"lake/ca-key.pem": "-----BEGIN EC PRIVATE KEY-----\n", "lake/ada": "# Ada\n" + token + "\n",
		"lake/aws": "[default]\naws_secret_access_key = key\n", "lake/keys.csv": "aws_secret_access_key,user\n",
	} {
		m.must(os.MkdirAll(filepath.Dir(m.at(name)), 0o777))
		m.must(os.WriteFile(m.at(name), []byte(text), 0o600))
	}
	for name, target := range map[string]string{
		"mount": "lake", "lake/inside": "in", "lake/out.csv": "../private/b.csv", "lake/outside": m.at("private"),
		"lake/up": "..", "lake/dangling": "../private/new", "lake/tokens.csv": "../keys/tokens",
		"lake/process": "/proc/self/root" + m.at("lake/in"), "lake/past": "../data/history", "lake/loop": "loop",
	} {
		m.must(os.Symlink(target, m.at(name)))
	}
	m.must(os.Link(m.at("keys/tokens"), m.at("lake/hard.csv")))
	m.must(os.Link(m.at("data/journal/log"), m.at("lake/journal.csv")))
	return m
}

func (m machine) must(err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m machine) at(name string) string {
	if filepath.IsAbs(name) || strings.Contains(name, "://") {
		return name
	}
	return filepath.Join(m.dir, name)
}

func (m machine) guard(allow ...string) *Guard {
	a := model.Access{Secret: []string{m.at("data")}, History: []string{m.at("data/history"), "s3://lake/in/history"}}
	for _, prefix := range allow {
		a.Allow = append(a.Allow, m.at(prefix))
	}
	g := New(a, func(word string) bool { return word == token })
	g.Protect(model.Access{Secret: []string{m.at("keys/tokens")}, Temp: []string{m.at("temp")}})
	return g
}

// expect checks that use is refused for the paths in refused, and for none in permitted.
func (m machine) expect(what string, use func(path string) error, permitted, refused string) {
	m.t.Helper()
	for _, name := range strings.Fields(permitted) {
		if err := use(m.at(name)); err != nil {
			m.t.Errorf("%s %s: want no error, got %v", what, name, err)
		}
	}
	for _, name := range strings.Fields(refused) {
		err := use(m.at(name))
		var f *model.Failure
		if !errors.As(err, &f) || f.Reason != model.ReasonUser || !strings.Contains(f.Message, "may not use") {
			m.t.Errorf("%s %s: want a refusal, got %v", what, name, err)
		}
	}
}

func TestPathsThatAJobNames(t *testing.T) {
	const protected = "keys/tokens data data/journal/log " + runDir + "/job " + deadDir + " lake/follower/journal " +
		"lake/tokens.csv lake/process /proc/self/environ /sys/kernel /run/secrets/a /var/run/secrets/a /dev/fd/0 "
	const outside = "private lake-2 lake/../private lake/out.csv lake/outside/*.csv lake/dangling lak* " +
		"s3://lake/other s3://lake/in* s3://lake/in/../other s3://other/in s3://lake/other/../in "
	m := newMachine(t)
	for option, spec := range map[string]func(string) model.JobSpec{
		"input":  func(p string) model.JobSpec { return model.JobSpec{Input: []string{p}} },
		"inputs": func(p string) model.JobSpec { return model.JobSpec{Inputs: map[string]model.InputPaths{"t": {p}}} },
		"schema": func(p string) model.JobSpec { return model.JobSpec{Schema: p} },
		"keys":   func(p string) model.JobSpec { return model.JobSpec{Matching: p} },
		"out":    func(p string) model.JobSpec { return model.JobSpec{Out: p} },
		"list":   func(p string) model.JobSpec { return model.JobSpec{ReadList: p} },
	} {
		with := func(g *Guard) func(string) error { return func(p string) error { return g.CheckJob(spec(p)) } }
		m.expect(option, with(m.guard()), "private temp/mart lake/export-20260101-120000-0123456789ab", protected)
		for _, prefix := range []string{"lake", "mount"} {
			m.expect(option+" with --allow "+prefix, with(m.guard(prefix, "s3://lake/in/")),
				"lake/in mount/in lake/inside lake/new/deep s3://lake/in/a s3a://lake/in/a", protected+outside)
		}
		const history = "data/history data/history/new lake/past s3://lake/in/history/a s3://lake/in//history"
		if option == "out" || option == "list" {
			m.expect(option, with(m.guard()), "", history+" . / keys temp lake/up s3://lake s3://lake/in")
		} else {
			m.expect(option, with(m.guard("lake")), "data/history lake/past s3://lake/in/history/a", "")
		}
	}
}

func TestRowsNextToAPrefixAreRefusedWithTheRemedy(t *testing.T) {
	m := newMachine(t)
	for _, rows := range []string{m.at("_sluice-rows-1.tmp"), "s3://lake/_sluice-rows-1.tmp"} {
		err := m.guard("lake", "s3://lake/mart").CheckJob(model.JobSpec{Input: []string{rows}})
		if want := "choose an output below"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want a refusal with %q", rows, err, want)
		}
	}
}

func opener(fsys vfs.FS) func(string) error {
	return func(path string) error {
		_, err := vfs.ReadFile(fsys, path, 1<<10)
		return err
	}
}

func TestFilesThatAJobReaches(t *testing.T) {
	const secrets = "keys/tokens lake/tokens.csv lake/hard.csv lake/journal.csv lake/process/a.csv "
	m := newMachine(t)
	for _, prefix := range []string{"lake", "mount"} {
		fsys := m.guard(prefix).FS(vfs.OS)
		m.expect("open", opener(fsys), "lake/in/a.csv mount/inside/a.csv data/history/a.json lake/keys.csv",
			secrets+"lake/out.csv mount/outside/b.csv lake/up/private/b.csv lake/ada lake/ca-key.pem lake/aws "+
				deadDir+"/block")
		m.expect("stat", func(path string) error { _, err := fsys.Stat(path); return err }, "mount lake/inside lake/past",
			"keys/tokens lake/hard.csv lake/out.csv mount/outside lake/up lake/process")
		m.expect("list", func(path string) error { _, err := fsys.ReadDir(path); return err }, ". temp lake/in",
			"data lake/follower lake/outside lake/up /proc "+runDir)
		if _, err := fsys.Stat(m.at("lake/loop")); err == nil || errors.Is(err, fs.ErrPermission) {
			t.Errorf("a cycle of links: want the error of the system, got %v", err)
		}
	}
	m.expect("open without --allow", opener(m.guard().FS(vfs.OS)), "lake/out.csv temp/user.csv", secrets)
	m.expect("open in an attempt", opener(m.guard("lake").AttemptFS(vfs.OS, m.at(runDir+"/job"))),
		"lake/in/a.csv data/history/a.json "+runDir+"/job/block", secrets+"private/b.csv lake/out.csv "+runDir+"/lock")
}

// The paths of a publication come from control files in the output, and from links there.
func TestFilesThatAJobChanges(t *testing.T) {
	const everywhere = "private/new lake/outside/new lake/past/new data/new lake/follower/new " + runDir + "/new"
	m := newMachine(t)
	fsys := m.guard("lake").FS(vfs.OS)
	m.expect("mkdir", fsys.MkdirAll, "lake/new/deep _sluice-job.tmp/stage", everywhere+" lake/dangling private/_sluice-a")
	m.expect("create", func(path string) error { return vfs.WriteFile(fsys, path, nil) }, "lake/inside/new", everywhere)
	m.expect("rename to", func(path string) error { return fsys.Rename(m.at("lake/in/a.csv"), path) }, "", everywhere)
	m.expect("link from", func(path string) error { return fsys.Link(path, m.at("lake/copy")) }, "",
		"keys/tokens private/b.csv")
	m.expect("remove", fsys.RemoveAll, "lake/outside _sluice-job.tmp", "private . data/history lake/past/a.json")
	m.expect("remove without --allow", m.guard().FS(vfs.OS).RemoveAll, "temp/user.csv", ". keys temp data "+deadDir)
	if _, err := os.Stat(m.at("private/b.csv")); err != nil {
		t.Errorf("want the target of a removed link unchanged, got %v", err)
	}
}

func TestSecretsOfAProcess(t *testing.T) {
	m := newMachine(t)
	m.must(os.MkdirAll(m.at("volume/..2026"), 0o777))
	m.must(os.Symlink("..2026", m.at("volume/..data")))
	m.must(os.Symlink("..data/token", m.at("volume/token")))
	env := map[string]string{"HOME": m.at("home"), "GOOGLE_APPLICATION_CREDENTIALS": m.at("lake/out.csv")}
	got := Secrets(func(name string) string { return env[name] }, "", m.at("volume/token"))
	for _, want := range []string{"home/.aws", "lake/out.csv", "private/b.csv", "volume"} {
		if !slices.Contains(got, m.at(want)) {
			t.Errorf("want %s among the secrets %q", want, got)
		}
	}
}
