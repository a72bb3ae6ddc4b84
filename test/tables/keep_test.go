//sluice:part keep

package tables

import (
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	ice "github.com/apache/iceberg-go"
	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

var (
	soakTime  = flag.Duration("soak", 10*time.Minute, "for how long the writers of TestKeepNextToWriters run")
	soakKills = flag.Int("soak-kills", 50, "how often TestKeepNextToWriters kills keep")
)

// TestKeepNextToWriters keeps 30 tables that other engines change, and kills keep again and again.
func TestKeepNextToWriters(t *testing.T) {
	k := newKit(t)
	k.startCatalog(t.TempDir())
	k.script("check_keep.py", k.sluice, "--seconds", fmt.Sprint(soakTime.Seconds()), "--kills", fmt.Sprint(*soakKills),
		"--seed", fmt.Sprint(*firstSeed))
}

// TestMemoryForALargeIcebergTable plans a table of 100,000 files: with nothing to do, and with all of them small.
func TestMemoryForALargeIcebergTable(t *testing.T) {
	const files, limit = 100_000, 256 << 20
	p, catalog := newProgram(t), icebergtest.NewCatalog(t)
	for name, partitions := range map[string]int{"db.good": files, "db.small": 500} {
		w := catalog.Create(t, name, nil)
		w.PartitionBy(icebergtest.By("part", icebergtest.Part, "identity"))
		w.PerManifest = 10_000
		w.Commit(linkedFiles(t, w, files, partitions)...)
		for _, args := range [][]string{{"compact", name, "--dry-run"}, {"keep", "table:" + name, "--dry-run"},
			{"compact", name}} {
			peak := p.peakMemory(append(args, "--catalog", catalog.URI, "--memory-limit", "256MiB")...)
			t.Logf("%v: %d MiB", args, peak>>20)
			if peak > limit {
				t.Errorf("%v takes %d MiB, want at most 256", args, peak>>20)
			}
		}
		if data, _ := w.Entries(); len(data) != partitions {
			t.Errorf("%s has %d files, want %d", name, len(data), partitions)
		}
	}
}

// linkedFiles returns data files in some partitions. They are links to few files, which takes less time than writing.
func linkedFiles(t *testing.T, w *icebergtest.Table, n, partitions int) (files []ice.DataFile) {
	spec := w.Metadata().PartitionSpec()
	var first ice.DataFile
	for i := range n {
		if i%10_000 == 0 { // a file system limits the links of a file
			first = w.DataFiles(icebergtest.Rows(i, i+1, "new"))[0]
		}
		name := fmt.Sprintf("%s/data/%05d-0-%s.parquet", w.Dir, i, uuid.NewString())
		must(t, os.Link(icebergtest.Local(first.FilePath()), name))
		partition := map[int]any{ice.PartitionDataIDStart: fmt.Sprint("p", i%partitions)}
		b, err := ice.NewDataFileBuilder(spec, ice.EntryContentData, "file://"+name, ice.ParquetFile, partition, nil, nil, 1,
			first.FileSizeBytes())
		must(t, err)
		files = append(files, b.Build())
	}
	return files
}

// peakMemory runs a command that must succeed, and returns its largest resident size. The peak that the system reports
// for a child includes the memory of its parent before the start, so a small process starts the command.
func (p *program) peakMemory(args ...string) int64 {
	p.Helper()
	const measure = `import resource, subprocess, sys
subprocess.run(sys.argv[1:], check=True, stdout=subprocess.DEVNULL)
print(resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * (1 if sys.platform == "darwin" else 1024))`
	python := &program{T: p.T, path: installPython(p.T), home: p.home, env: p.env}
	printed := python.run(append([]string{"-c", measure, p.path}, args...)...)
	peak, err := strconv.ParseInt(strings.TrimSpace(string(printed)), 10, 64)
	p.must(err)
	return peak
}
