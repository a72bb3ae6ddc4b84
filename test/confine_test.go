//sluice:part gate

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/glue/gluetest"
	"github.com/sluice-engine/sluice/internal/loopback"
	"github.com/sluice-engine/sluice/storage/s3test"
)

// sharedCluster is a coordinator and an executor whose files are next to the data, and a user with the role submit.
// Each process has a secret that the other one does not have.
type sharedCluster struct {
	t           *testing.T
	dir         string
	address     string
	coordinator *process
	executor    *process
}

var (
	memberToken   = strings.Repeat("m", 32)
	executorToken = strings.Repeat("e", 32)
	submitToken   = strings.Repeat("s", 32)
)

// startSharedCluster starts the cluster. allow are the values of --allow: URLs, or paths in its directory.
func startSharedCluster(t *testing.T, allow ...string) *sharedCluster {
	t.Helper()
	duckdb, err := filepath.Abs("../bin/duckdb")
	if path := os.Getenv("SLUICE_DUCKDB"); path != "" {
		duckdb = path
	}
	if _, serr := os.Stat(duckdb); err != nil || serr != nil {
		t.Skipf("needs DuckDB, which `make tool-duckdb` installs: %v, %v", err, serr)
	}
	c := &sharedCluster{t: t, dir: t.TempDir(), address: loopback.Address(t)}
	c.write("keys/tokens", memberToken+"\n"+submitToken+" submit ann\n")
	c.write("node/tokens", strings.Repeat("# a comment\n", 500)+executorToken+" read other\n"+memberToken+"\n")
	c.write("home/ann", submitToken)
	c.write("lake/in/a.csv", "id,note\n1,public\n")
	c.write("private/b.csv", "id,note\n2,confidential\n")
	flags := []string{"coordinator", "--listen", c.address, "--data-dir", c.at("data"), "--duckdb", duckdb,
		"--token-file", c.at("keys/tokens"), "--history", c.at("ops/history")}
	for _, prefix := range allow {
		if !strings.Contains(prefix, "://") {
			prefix = c.at(prefix)
		}
		flags = append(flags, "--allow", prefix)
	}
	c.coordinator = start(t, clusterLife, flags...)
	c.executor = start(t, clusterLife, "executor", "--coordinator", c.address, "--token-file", c.at("node/tokens"),
		"--allow-exec", "--temp-dir", c.at("temp"), "--threads", "1", "--memory-limit", "512MiB", "--duckdb", duckdb)
	waitFor(t, "an executor", stateDeadline, func() (bool, string) {
		r := c.run("get executors")
		return strings.Contains(r.stdout, "alive"), r.String()
	})
	return c
}

func (c *sharedCluster) at(name string) string { return filepath.Join(c.dir, name) }

func (c *sharedCluster) write(name, text string) {
	c.t.Helper()
	if err := os.MkdirAll(filepath.Dir(c.at(name)), 0o777); err != nil {
		c.t.Fatal(err)
	}
	if err := os.WriteFile(c.at(name), []byte(text), 0o600); err != nil {
		c.t.Fatal(err)
	}
}

func (c *sharedCluster) link(name, target string) {
	c.t.Helper()
	if err := os.MkdirAll(filepath.Dir(c.at(name)), 0o777); err != nil {
		c.t.Fatal(err)
	}
	if err := os.Symlink(c.at(target), c.at(name)); err != nil {
		c.t.Fatal(err)
	}
}

// run runs a command as the user. @ stands for the directory of the cluster. Each of more is one argument.
func (c *sharedCluster) run(command string, more ...string) result {
	c.t.Helper()
	args := append(strings.Fields(command), more...)
	for i := range args {
		args[i] = strings.ReplaceAll(args[i], "@", c.dir)
	}
	return sluice(c.t, append(args, "--coordinator", c.address, "--token-file", c.at("home/ann"))...)
}

// fails checks that a command fails with a message, and shows no secret.
func (c *sharedCluster) fails(message, command string, more ...string) {
	c.t.Helper()
	r := c.run(command, more...)
	if r.code == 0 || !strings.Contains(r.stderr, message) {
		c.t.Errorf("want a failure with %q\n%s", message, r)
	}
	for _, secret := range []string{memberToken, executorToken, "confidential"} {
		if strings.Contains(r.stdout+r.stderr, secret) {
			c.t.Errorf("want no secret in the output\n%s", r)
		}
	}
}

const notPermitted = "jobs on this cluster may not use"

func TestUsersSubmitNothingWithoutAllow(t *testing.T) {
	t.Parallel()
	c := startSharedCluster(t)
	for _, job := range []string{
		"repartition @/private --no-shuffle --out @/mart", "compact @/private", "delete @/private --where id=2",
		"repartition @/private --no-shuffle --new --every 1h --out @/mart",
	} {
		c.fails("start every coordinator with --allow DIR", job)
	}
	c.fails("start every coordinator with --allow DIR", "query --input t=@/private --out @/mart", "from t")
	if r := c.run("get jobs -o json"); r.code != 0 || strings.Contains(r.stdout, "private") {
		t.Errorf("want an empty list of jobs\n%s", r)
	}
	mustSluice(t, "repartition", c.at("private"), "--no-shuffle", "--out", c.at("mart"), "--coordinator", c.address,
		"--token-file", c.at("keys/tokens"))
}

func TestJobsReachNoSecretsOfTheCluster(t *testing.T) {
	t.Parallel()
	c := startSharedCluster(t, "..")
	c.link("lake/linked/t.csv", "node/tokens")
	for _, input := range []string{"@/keys/tokens", "@/keys", "@/n*/tok*", "@/lake/linked", "@/data", "@/temp", "@/home"} {
		c.fails(notPermitted, "repartition "+input+" --input-format csv --csv-header --partition-by day --out @/mart")
	}
	c.fails(notPermitted, "repartition @/lake/in --schema @/node/tokens --no-shuffle --out @/mart")
	c.fails(notPermitted, "repartition @/lake/in --new --read-list @/ops/history/list --no-shuffle --out @/mart")
	for _, out := range []string{"@/keys", "@/node", "@/data/journal", "@/temp", "@/ops", "@/ops/history/x", "@/home"} {
		c.fails(notPermitted, "repartition @/lake/in --no-shuffle --mode overwrite --out "+out)
	}
	c.fails(notPermitted, "compact @/ops/history")
	c.fails(notPermitted, "query --input t=@/keys --input-format csv --out @/mart", "from t")
	c.fails("Permission", "query --input t=@/lake/in --out @/mart",
		"select error(content) from t, read_text('@/keys/tokens')")
	c.run("repartition @/ops/history --no-shuffle --merge-schema --out @/temp/jobs").mustExit(t, 0)

	c.run("query --input t=@/lake/in --exec cat --out @/copy --columns", "id bigint, note varchar").mustExit(t, 0)
	r := c.run("query --input t=@/lake/in --out @/mart --columns", "id bigint", "--exec", "cat @/keys/tokens >&2")
	hasLandlock := !strings.Contains(c.executor.stderr.String(), "no Landlock")
	if hasLandlock && !strings.Contains(r.stderr, "Permission denied") {
		t.Errorf("want a command not to read the token\n%s", r)
	}
}

func TestAllowHoldsAfterLinks(t *testing.T) {
	t.Parallel()
	c := startSharedCluster(t, "mount", "marts/only")
	c.link("mount", "lake")
	c.run("repartition @/lake/in --partition-by id --out @/mount/mart").mustExit(t, 0)
	for range 2 { // files are staged next to an output, so here outside of the prefix
		c.run("repartition @/lake/in --partition-by id --mode overwrite --out @/marts/only").mustExit(t, 0)
	}
	c.run("repartition @/mount/in --new --settle 0 --no-shuffle --out @/lake/feed").mustExit(t, 0)

	c.link("lake/file/b.csv", "private/b.csv")
	c.link("lake/dir/below", "private")
	for _, input := range []string{"@/private", "@/lake/file", "@/lake/dir", "@/lake/d*/*/*.csv", "@/lake/dir/below"} {
		c.fails(notPermitted, "repartition "+input+" --no-shuffle --on-bad-file skip --out @/lake/out")
	}
	c.fails(notPermitted, "repartition @/lake/file --new --settle 0 --no-shuffle --out @/lake/out")
	c.fails(notPermitted, "repartition @/lake/in --no-shuffle --mode overwrite --out @/lake/dir/below")
	c.write("empty/.keep", "")
	c.link("lake/parts/id=1", "empty")
	c.fails(notPermitted, "repartition @/lake/in --partition-by id --mode append --out @/lake/parts")
	for _, dir := range []string{"private", "empty"} {
		if entries, err := os.ReadDir(c.at(dir)); err != nil || len(entries) != 1 {
			t.Errorf("want %s unchanged, got %v, %v", dir, entries, err)
		}
	}
}

func TestAllowCoversGlueAndItsLocations(t *testing.T) {
	store, catalog := s3test.Start(t), gluetest.Start(t)
	store.Bucket(t, "lake")
	s3test.Env(t, store.URL)
	catalog.Setenv(t)
	catalog.AddDatabase("db", "s3://lake/private")
	for name, location := range map[string]string{"db.open": "s3://lake/open/t", "db.closed": "s3://lake/private/t"} {
		catalog.AddTable(gluetest.Table{Name: name, Location: location, Columns: []string{"id int"},
			PartitionKeys: []string{"note string"}})
	}
	const load = "repartition @/lake/in --catalog glue --mode append --out-table "
	const read = "repartition --catalog glue --no-shuffle --mode overwrite --out @/lake/copy table:"
	startSharedCluster(t, "lake", "s3://lake/open").fails(catalog.URL, load+"db.open")
	if calls := catalog.Calls(); len(calls) > 0 {
		t.Errorf("a cluster without the catalog has called it: %v", calls)
	}

	c := startSharedCluster(t, "lake", "s3://lake/open", catalog.URL)
	for _, job := range []string{load + "db.open", read + "db.open", "delete db.open --catalog glue --where id=2"} {
		if r := c.run(job); r.code != 0 || len(catalog.Partitions("db.open")) != 1 {
			t.Fatalf("want one partition, got %v\n%s", catalog.Partitions("db.open"), r)
		}
	}
	catalog.AddPartition("db.open", "s3://lake/private/old", "old")
	for _, job := range []string{load + "db.closed", load + "db.new --format parquet", read + "db.closed", read + "db.open",
		"compact db.closed --catalog glue", "delete db.open --catalog glue --where id=2"} {
		c.fails(notPermitted, job)
	}
}
