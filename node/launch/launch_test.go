package launch

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log/slog"
	"math"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/memory"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/certs"
)

func write(t *testing.T, path, content string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(content), 0o700); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTheCommandFindsTheProgramWithAndWithoutAShell(t *testing.T) {
	dir := t.TempDir()
	own := write(t, filepath.Join(dir, "it's $HOME; `x`", "sluice"), "#!/bin/sh\necho own $VIA \"$@\"")
	old := write(t, filepath.Join(dir, "old"), "#!/bin/sh\nexit 2")
	write(t, filepath.Join(dir, "bin", "sluice"), "#!/bin/sh\necho found $VIA \"$@\"")
	t.Setenv("PATH", filepath.Join(dir, "bin")+":"+os.Getenv("PATH"))
	host, _ := os.Hostname()
	for program, want := range map[string]string{
		own:                        "own env " + Verb + "\n",
		filepath.Join(dir, "none"): "found env " + Verb + "\n",
		old:                        mark + " refuses - " + host + " lacks sluice ",
	} {
		words := append([]string{"env", "VIA=env"}, executorCommand(program)...)
		for _, args := range [][]string{words, {"sh", "-c", strings.Join(words, " ")}} {
			if got, _ := exec.Command(args[0], args[1:]...).CombinedOutput(); !strings.HasPrefix(string(got), want) {
				t.Errorf("%q prints %q, want %q", args, got, want)
			}
		}
	}
}

func TestAnEchoOfTheKeyIsRecognized(t *testing.T) {
	_, keys, err := certs.CreateHeld(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	echo, _ := json.Marshal(invitation{Keys: keys})
	body := strings.Split(keys.Key, "\n")[1]
	if !quotesKey(string(echo), keys.Key) || !quotesKey("0: "+body[33:57], keys.Key) {
		t.Error("a line with a part of the key would be printed")
	}
	if quotesKey("---------- Welcome. Load your PRIVATE KEY ----------", keys.Key) {
		t.Error("an ordinary line would be dropped")
	}
}

func TestTheNameOfALauncherHasNoArguments(t *testing.T) {
	all := []string{"KEY=secret /usr/bin/srun -N 8", "sshpass -p secret ssh a", "KEY=secret"}
	for i, want := range []string{"launcher 1 (srun)", "launcher 2 (sshpass)", "launcher 3 (KEY)"} {
		if got := nameOf(all, i); got != want {
			t.Errorf("%q is named %q, want %q", all[i], got, want)
		}
	}
}

func TestTheReceptionAnswersOnlyItsOwnExecutors(t *testing.T) {
	open := func(h certs.Held) *certs.Store {
		store, err := certs.Open(nil, h.Files(), "", slog.Default())
		if err != nil {
			t.Fatal(err)
		}
		return store
	}
	own, executor, err := certs.CreateHeld(time.Now())
	if err != nil {
		t.Fatal(err)
	}
	_, stranger, _ := certs.CreateHeld(time.Now())
	stranger.CA += own.CA
	c := &Cluster{o: Options{Launchers: []string{"env"}, Inputs: []string{t.TempDir()}}, roster: *newRoster("env")}
	c.closing, c.close = context.WithCancel(t.Context())
	defer func() { _ = c.Close() }()
	port, err := c.openReception(open(own))
	if err != nil {
		t.Fatal(err)
	}
	without := open(executor).Client(certs.Coordinator)
	without.GetClientCertificate = nil
	for config, answered := range map[*tls.Config]bool{
		without: false, open(stranger).Client(certs.Coordinator): false, open(executor).Client(certs.Coordinator): true,
	} {
		conn, err := tls.Dial("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(port)), config)
		if err != nil {
			t.Fatal(err)
		}
		_ = json.NewEncoder(conn).Encode(hello{ID: "a"})
		if n, err := io.ReadFull(conn, make([]byte, 1)); (n > 0) != answered {
			t.Errorf("got %d bytes and %v, want an answer: %v", n, err, answered)
		}
		_ = conn.Close()
	}
}

var zero = time.Unix(0, 0)

func newRoster(launchers ...string) *roster {
	return &roster{members: map[model.ExecutorID]*member{},
		sources: lists.Of(launchers, func(name string) source { return source{name: name} })}
}

func (r *roster) arrive(at time.Duration, id model.ExecutorID, launcher int, pools ...string) *member {
	m := r.reach(zero.Add(at), id, launcher, waiting)
	m.Pools = pools
	return m
}

func TestExecutorsAreAdmittedWhenArrivalsPause(t *testing.T) {
	r := newRoster("srun", "ssh")
	admits := func(at time.Duration, want int) {
		t.Helper()
		if r.admit(zero.Add(at)); len(r.at(admitted)) != want {
			t.Fatalf("after %v, %d are admitted, want %d", at, len(r.at(admitted)), want)
		}
	}
	a := r.arrive(0, "a", 0, "here")
	a.isLocal, a.via = true, "172.17.0.1"
	admits(longPause-1, 0) // ssh may still log in
	r.printed(zero.Add(time.Second), 1, "1: "+mark+" starts c")
	r.arrive(time.Second, "b", 0, "here").isLocal = true
	admits(9*time.Second, 0) // c looks for a way
	c := r.arrive(9*time.Second, "c", 1, "there")
	c.via = "10.0.0.1"
	admits(9*time.Second+pause-1, 0)
	admits(9*time.Second+pause, 3)
	late := r.arrive(time.Hour, "d", 0, "there")
	admits(time.Hour+pause, 4)
	for m, want := range map[*member]admission{
		a:    {Sharers: map[string]int{"here": 2}, Listen: "10.0.0.1"},
		c:    {Sharers: map[string]int{"there": 1}},
		late: {Sharers: map[string]int{"there": 2}},
	} {
		if got := <-m.admit; !reflect.DeepEqual(got, want) {
			t.Errorf("%s gets %+v, want %+v", m.ID, got, want)
		}
	}
}

func TestTheClusterEndsWithItsLastLauncher(t *testing.T) {
	r := newRoster("srun", "ssh")
	r.arrive(0, "a", 1)
	r.admit(zero.Add(longPause))
	r.printed(zero, 0, "srun: job 7 queued")
	r.reach(zero, "a", 1, gone)
	day := zero.Add(24 * time.Hour)
	if why, waits := r.exhausted(day), r.waitsFor(day); why != "" || !strings.HasSuffix(waits, ": srun: job 7 queued") {
		t.Fatalf("the cluster has ended with %q, and waits for %q; want it to wait for the queue", why, waits)
	}
	r.sources[0].status = "exit status 1"
	want := "srun has ended (exit status 1)\nsrun: job 7 queued\nssh still runs, but"
	if why := r.exhausted(day); !strings.Contains(why, want) {
		t.Errorf("got %q, want %q", why, want)
	}
}

func TestAShareKeepsEveryLimit(t *testing.T) {
	const gib = 1 << 30
	env := map[string]string{"SLURM_CPUS_ON_NODE": "16", "SLURM_MEM_PER_CPU": "2048"}
	slurm := slurmPool("n1", func(name string) string { return env[name] }, math.MaxUint64)
	pools := []pool{{key: "machine", cpus: 64, memory: memory.Limit{Bytes: 256 * gib}}, slurm}
	got := shareOf(pools, map[string]int{"machine": 4, slurm.key: 2})
	want := Share{CPUs: 8, Memory: []memory.Limit{{Bytes: 64 * gib}, {Bytes: 16 * gib, Cgroup: true}}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	pools[1] = slurmPool("n1", func(string) string { return "" }, gib)
	got = shareOf(pools, map[string]int{"machine": 128})
	if want := (Share{CPUs: 1, Memory: []memory.Limit{{Bytes: 2 * gib}}}); !reflect.DeepEqual(got, want) {
		t.Errorf("without Slurm: got %+v, want %+v", got, want)
	}
	got = shareOf([]pool{{key: "machine", cpus: 2}}, nil)
	if want := (Share{CPUs: 2, Memory: []memory.Limit{{}}}); !reflect.DeepEqual(got, want) {
		t.Errorf("with unknown memory: got %+v, want %+v", got, want)
	}
}

func TestADirectoryOfTheSameNameIsNotShared(t *testing.T) {
	lake := t.TempDir()
	in, out := filepath.Join(lake, "in", "*.csv"), filepath.Join(lake, "new", "out")
	write(t, filepath.Join(lake, "in", "a.csv"), "")
	for want, lacks := range map[string]string{"": "nothing", in: "a.csv", out: ".sluice-launch-"} {
		got, err := firstUnshared([]string{in}, []string{out}, func(paths []string) ([]string, error) {
			lacked := lists.Filter(paths, func(p string) bool { return strings.Contains(p, lacks) })
			return append(notSeen(paths), lacked...), nil
		})
		if got != want || err != nil {
			t.Errorf("an executor without %s: got %q, %v, want %q", lacks, got, err, want)
		}
	}
	if entries, _ := os.ReadDir(lake); len(entries) != 1 {
		t.Errorf("the probes have left %v", entries)
	}
}
