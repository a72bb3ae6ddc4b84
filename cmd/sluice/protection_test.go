package main

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// The tests of this file run each way to write on a dataset whose partition shop=a has files with the protections x, y,
// x and y, in the order of their age. The files of shop=b have none, and must not get any. In the twin of each cell all
// files of shop=a have x, and the job must pass without a note.

// protectionHazard is a row of the table. Its texts are those of protectedPlace.describe.
type protectionHazard struct {
	name, x, y string
	// mixed is for a file with the rows of both, replacing for one with other rows in their place, and added for new
	// rows.
	mixed, replacing, added string
	// refusal is a part of the message if the rows must not be mixed.
	refusal string
	// lends states that added rows get the protection of their partition.
	lends bool
}

var (
	hazardsOnDisk = []protectionHazard{
		{name: "private mode", x: "600", y: "640", mixed: "600", replacing: "600"},
		{name: "shared ACL", x: "640 u7 g6000", y: "640 g6000", mixed: "640 g6000", replacing: "640 g6000"},
	}
	hazardsInBucket = []protectionHazard{
		{name: "two keys", x: "old", y: "new", refusal: "different encryption keys", replacing: "new", added: "new",
			lends: true},
		{name: "tags", x: "class=a%20b&team=x", y: "class=c&team=x", refusal: "different tags", replacing: "team=x"},
	}
)

// protectionVerb is a column of the table.
type protectionVerb struct {
	name, command string
	// writes has a letter for each kind of file that the job writes to shop=a: x, y, mixed, replacing or added.
	writes string
	// The reasons why the verb cannot run in a table, or on a cluster.
	noTable, noCluster string
}

const toOutput = " --out OUT --partition-by shop"

var protectionVerbs = []protectionVerb{
	{name: "compact", command: "compact OUT", writes: "xy"},
	{name: "keep", command: "keep OUT --compact-after 1ms; keep OUT --compact-after 1ms", writes: "xy"},
	{name: "delete", command: "delete OUT --where pay=1", writes: "xy"},
	{name: "upsert", command: "repartition DIR/new.csv --mode upsert --unique-by id" + toOutput, writes: "xyr"},
	{name: "widen", command: "repartition DIR/wide.csv --mode append --widen" + toOutput, writes: "m",
		noTable: "--widen does not rewrite the files of a table"},
	{name: "overwrite in place", command: "repartition OUT --mode overwrite --compression zstd" + toOutput, writes: "m"},
	{name: "query", command: "query from(t) --input t=OUT --mode overwrite" + toOutput, writes: "m"},
	{name: "overwrite", command: "repartition DIR/export --mode overwrite" + toOutput, writes: "r"},
	{name: "overwrite by query", command: "query from(t) --input t=DIR/export --mode overwrite" + toOutput, writes: "r"},
	{name: "overwrite partitions", command: "repartition DIR/export --mode overwrite_partitions" + toOutput, writes: "r"},
	{name: "replace-where", writes: "r",
		command: "repartition DIR/export --where shop='a' --mode overwrite --replace-where shop='a'" + toOutput},
	{name: "again", command: "repartition DIR/in --again --where shop='a'" + toOutput, writes: "r",
		noTable: "--again is only for plain files"},
	// The Python package starts this command, and sends its rows through the pipe.
	{name: "Python", command: "repartition - --input-format arrow --mode overwrite" + toOutput, writes: "r"},
	{name: "append", command: "repartition DIR/new.csv --mode append" + toOutput, writes: "a"},
	{name: "convert", command: "convert DIR/new.csv ROOT/single/shop=a/file.parquet --mode overwrite", writes: "x",
		noTable: "a table has no single files", noCluster: "a single file is written by the command itself"},
}

// want returns the protections of the new files in shop=a.
func (h protectionHazard) want(v protectionVerb) []string {
	kinds := map[rune]string{'x': h.x, 'y': h.y, 'm': h.mixed, 'r': h.replacing, 'a': h.added}
	all := map[string]bool{}
	for _, kind := range v.writes {
		all[kinds[kind]] = true
	}
	return slices.Sorted(maps.Keys(all))
}

func (h protectionHazard) twin() protectionHazard {
	twin := protectionHazard{name: "twin of " + h.name, x: h.x, y: h.x, mixed: h.x, replacing: h.x}
	if h.lends {
		twin.added = h.x
	}
	return twin
}

// protectedPlace is a disk or a bucket.
type protectedPlace struct {
	// root is the directory with its files, and url what commands call it.
	root, url string
	protect   func(t *testing.T, file, how string)
	// describe returns "" for a file without protection.
	describe func(t *testing.T, file string) string
}

// protectedDataset is the dataset of the table, which can be restored.
type protectedDataset struct {
	protectedPlace
	dir, format, coordinator string
	arrow                    string   // the rows of the input
	files                    []string // of shop=a, the oldest first
}

func newProtectedDataset(t *testing.T, place protectedPlace, format string) *protectedDataset {
	t.Setenv("SLUICE_DUCKDB", duckdbtest.Program(t).Path)
	d := &protectedDataset{protectedPlace: place, dir: t.TempDir(), format: format}
	const header = "id,pay,shop\n"
	writeFile(t, d.dir+"/new.csv", header+"0,5,a\n10,5,a\n")
	writeFile(t, d.dir+"/wide.csv", header+"99,1.5,b\n")
	for i, shop := range []string{"a", "a", "a", "a", "b", "b"} {
		rows := fmt.Sprintf("%d,1,%s\n%d,2,%[2]s\n", 10*i, shop, 10*i+1)
		writeFile(t, fmt.Sprintf("%s/in/%d.csv", d.dir, i), header+rows)
		d.must(t, "repartition DIR/in --new --settle 0s --format "+format+toOutput)
		for _, name := range d.dataFiles(t) {
			if strings.Contains(name, "shop=a") && !slices.Contains(d.files, name) {
				d.files = append(d.files, name)
			}
		}
	}
	for i, name := range d.files {
		age := time.Date(2020, 1, 1+i, 0, 0, 0, 0, time.UTC)
		if err := os.Chtimes(name, age, age); err != nil {
			t.Fatal(err)
		}
	}
	must(t, "convert", d.dir+"/new.csv", d.url+"/single/shop=a/file.parquet", "--select", "id,pay")
	d.arrow = must(t, "convert", d.dir+"/in", "-", "--format", "arrow")
	copyTree(t, d.dir+"/in", d.dir+"/export")
	copyTree(t, d.root, d.dir+"/saved")
	return d
}

// copyTree replaces the content of a directory. cp keeps the times, and the attributes in which the store has its
// ETags.
func copyTree(t *testing.T, from, to string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if said, err := exec.CommandContext(t.Context(), "cp", "-a", from, to).CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, said)
	}
}

func (d *protectedDataset) dataFiles(t *testing.T) []string {
	t.Helper()
	files, err := filepath.Glob(d.root + "/*/shop=*/*.parquet")
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// run runs the commands of a verb until one fails.
func (d *protectedDataset) run(t *testing.T, commands string) (all result) {
	t.Helper()
	for command := range strings.SplitSeq(commands, ";") {
		args := strings.Fields(strings.NewReplacer("OUT", d.url+"/mart", "DIR", d.dir, "ROOT", d.url).Replace(command))
		if i := slices.Index(args, "from(t)"); i >= 0 {
			args[i] = "from t"
		}
		if d.format == "delta" && d.url != d.root {
			args = append(args, "--assume-safe-writers")
		}
		if args[0] == "convert" {
			args = append(args, "--select", "id,pay")
		}
		env := map[string]string{"SLUICE_COORDINATOR": d.coordinator, "SLUICE_TEMP_DIR": filepath.Dir(d.root) + "/temp",
			"SLUICE_DUCKDB": os.Getenv("SLUICE_DUCKDB")}
		r := call{stdin: d.arrow, env: env}.run(t, args...)
		if all = (result{r.code, all.stdout + r.stdout, all.stderr + r.stderr}); r.code != 0 {
			break
		}
	}
	return all
}

func (d *protectedDataset) must(t *testing.T, command string) {
	t.Helper()
	if r := d.run(t, command); r.code != 0 {
		t.Fatalf("%s: exit code %d: %s", command, r.code, r.stderr)
	}
}

// restore brings the first state back, with the protections of a hazard.
func (d *protectedDataset) restore(t *testing.T, h protectionHazard) {
	t.Helper()
	copyTree(t, d.dir+"/saved", d.root)
	for _, name := range d.dataFiles(t) {
		switch i := slices.Index(d.files, name); {
		case i%2 == 0 || filepath.Base(name) == "file.parquet":
			d.protect(t, name, h.x)
		case i > 0:
			d.protect(t, name, h.y)
		default:
			d.protect(t, name, "")
		}
	}
}

// eachVerb runs a test for each verb that can write the dataset.
func (d *protectedDataset) eachVerb(t *testing.T, test func(*testing.T, protectionVerb)) {
	for _, v := range protectionVerbs {
		switch {
		case d.format == "delta" && v.noTable != "":
			t.Logf("%s: %s", v.name, v.noTable)
		case d.coordinator != "" && v.noCluster != "":
			t.Logf("%s: %s", v.name, v.noCluster)
		default:
			t.Run(v.name, func(t *testing.T) { test(t, v) })
		}
	}
}

func (d *protectedDataset) check(t *testing.T, h protectionHazard, v protectionVerb) {
	d.restore(t, h)
	before := d.dataFiles(t)
	r := d.run(t, v.command)
	said := strings.Join(strings.Fields(r.stdout+r.stderr), " ")
	if v.writes == "m" && h.refusal != "" {
		if r.code != 2 || !strings.Contains(said, h.refusal) || !slices.Equal(before, d.dataFiles(t)) {
			t.Errorf("%s: exit code %d, want a refusal that changes nothing: %s", h.name, r.code, said)
		}
		return
	}
	isNoted := func(word string) bool { return strings.Contains(strings.ToLower(said), word) }
	if r.code != 0 || (h.x == h.y && slices.ContainsFunc([]string{"permission", " tag", "encryption", "kms"}, isNoted)) {
		t.Fatalf("%s: exit code %d, want a quiet success: %s", h.name, r.code, said)
	}
	got := map[string]bool{}
	for _, name := range d.dataFiles(t) {
		how := d.describe(t, name)
		switch isSingle := filepath.Base(name) == "file.parquet"; {
		case strings.Contains(name, "shop=b"):
			if how != "" {
				t.Errorf("%s: %s has got %q", h.name, name, how)
			}
		case isSingle == (v.name == "convert") && (isSingle || !slices.Contains(before, name)):
			got[how] = true
		}
	}
	if all := slices.Sorted(maps.Keys(got)); !slices.Equal(all, h.want(v)) {
		t.Errorf("%s: the new files have %q, want %q", h.name, all, h.want(v))
	}
}

func (d *protectedDataset) checkAll(t *testing.T, hazards []protectionHazard) {
	t.Run(d.format, func(t *testing.T) {
		d.eachVerb(t, func(t *testing.T, v protectionVerb) {
			for _, h := range hazards {
				d.check(t, h, v)
				d.check(t, h.twin(), v)
			}
		})
	})
}

func TestEachVerbKeepsTheAccessOnADisk(t *testing.T) {
	testpart.Only(t, "guards")
	newProtectedDataset(t, protectedDisk(t), "parquet").checkAll(t, hazardsOnDisk)
}

func TestEachVerbKeepsTheAccessInATable(t *testing.T) {
	testpart.Only(t, "guards")
	newProtectedDataset(t, protectedDisk(t), "delta").checkAll(t, hazardsOnDisk)
}

func TestEachVerbKeepsKeysAndTagsInABucket(t *testing.T) {
	testpart.Only(t, "slow")
	for _, format := range []string{"parquet", "delta"} {
		newProtectedDataset(t, protectedBucket(t), format).checkAll(t, hazardsInBucket)
	}
}

func TestEachVerbKeepsTheProtectionOnACluster(t *testing.T) {
	testpart.Only(t, "slow")
	for _, format := range []string{"parquet", "delta"} {
		t.Run(format, func(t *testing.T) {
			onDisk, inBucket := newProtectedDataset(t, protectedDisk(t), format),
				newProtectedDataset(t, protectedBucket(t), format)
			onDisk.coordinator = startOwnCluster(t)
			inBucket.coordinator = onDisk.coordinator
			onDisk.checkAll(t, hazardsOnDisk[:1])
			inBucket.checkAll(t, hazardsInBucket)
		})
	}
}

func TestNoVerbLeavesItsWorkOpenToOthers(t *testing.T) {
	testpart.Only(t, "slow")
	for _, format := range []string{"parquet", "delta"} {
		d := newProtectedDataset(t, protectedDisk(t), format)
		t.Run(format, func(t *testing.T) {
			d.eachVerb(t, func(t *testing.T, v protectionVerb) {
				if v.writes == "a" {
					return // added rows are as open as their directory makes them
				}
				for how, wantsOpen := range map[string]bool{"600": false, "": true} {
					copyTree(t, d.dir+"/saved", d.root)
					for _, name := range d.dataFiles(t) {
						d.protect(t, name, how)
					}
					open := exposedFiles(filepath.Dir(d.root), func() { d.must(t, v.command) })
					if (len(open) > 0) != wantsOpen {
						t.Errorf("with the mode %q, others could read %q", how, open)
					}
				}
			})
		})
	}
}
