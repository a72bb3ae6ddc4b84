package main

// The tests in this file open and continue what released versions have written. test/released/samples_test.go shows
// how each sample was made.

import (
	"archive/tar"
	"compress/gzip"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/coordinator/journal"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
	"github.com/sluice-engine/sluice/storage/stores"
)

// sampledReleases are the commits whose samples are in testdata/released.
var sampledReleases = []string{"675f2928", "5bd55cf9", "b5b0e890", "3e04a460", "99e2f7df", "87fea119", "45fae5d1"}

// sampleRows are the rows of the samples and those that the tests add, by id.
var sampleRows = map[int]string{
	1: "1,a,2026-01-30,1234.5", 2: "2,b,2026-01-30,2.25", 3: "3,a,2026-01-31,3.75", // landing/1.csv and 2.csv
	4: "4,b,2026-01-26,4.5", // monday.csv, which has the key monday
	5: "5,a,2026-02-13,5.5", // landing/3.csv, which the killed jobs have read
	6: "6,b,2026-02-01,1500.0", 7: "7,a,2026-03-02,2500.0",
}

// Only the stored forms show that these files have dates that begin with the day, and points between thousands.
const (
	sixthRow   = "id;shop;day;price\n6;b;01/02/2026;1.500\n"
	seventhRow = "id;shop;day;price\n7;a;02/03/2026;2.500\n"
)

// sampleOutput is a dataset or a table in a sample.
type sampleOutput struct {
	dir   string   // in the bucket
	write []string // options of a job that adds rows
	name  []string // arguments of gc and compact
	read  []string // arguments of a job that reads it
}

func sampleDataset(dir string) sampleOutput {
	url := "s3://lake/" + dir
	return sampleOutput{dir: dir, write: []string{"--out", url}, name: []string{url}, read: []string{url}}
}

func sampleDelta(dir string) sampleOutput {
	o := sampleDataset(dir)
	o.write = append(o.write, "--assume-safe-writers")
	return o
}

func sampleIceberg(name string) sampleOutput {
	return sampleOutput{
		dir: "warehouse/" + name, write: []string{"--out-table", name, "--catalog", "prod"},
		name: []string{name, "--catalog", "prod"}, read: []string{"table:" + name, "--catalog", "prod"},
	}
}

// sample is an output of a released version, restored in a bucket and a catalog of the test.
type sample struct {
	sampleOutput
	t       *testing.T
	lake    *storage.Bucket
	objects fs.FS
	disk    string // has the outputs that are not in the bucket
}

func openSample(t *testing.T, archive string, out sampleOutput) *sample {
	server, catalog := s3test.Start(t), icebergtest.NewCatalog(t)
	server.Bucket(t, "lake")
	s3test.Env(t, server.URL)
	t.Setenv("PYICEBERG_CATALOG__PROD__URI", catalog.URI)
	s := &sample{sampleOutput: out, t: t, objects: os.DirFS(filepath.Join(server.Dir, "lake")), disk: t.TempDir()}
	set := stores.New(stores.Options{Config: storage.Default()})
	t.Cleanup(func() { s.check(set.Close()) })
	var err error
	s.lake, err = set.Output(t.Context(), storage.URL{Scheme: storage.S3, Bucket: "lake"})
	s.check(err)

	f, err := os.Open("testdata/released/" + archive + ".tar.gz")
	s.check(err)
	defer f.Close()
	unzipped, err := gzip.NewReader(f)
	s.check(err)
	for files := tar.NewReader(unzipped); ; {
		header, err := files.Next()
		if errors.Is(err, io.EOF) {
			return s
		}
		s.check(err)
		content, err := io.ReadAll(files)
		s.check(err)
		place, name, _ := strings.Cut(header.Name, "/")
		switch token := header.PAXRecords["SLUICE.token"]; {
		case place == "catalog":
			s.check(catalog.Register(name, content))
		case place == "disk" && strings.HasSuffix(name, ".draft"):
			writeFile(t, s.draftOfThisBoot(filepath.Join(s.disk, name)), string(content))
		case place == "disk":
			writeFile(t, filepath.Join(s.disk, name), string(content))
		case strings.HasSuffix(name, "_alive"), strings.Contains(name, "/claim-"):
			s.put(name, s.onThisHost(content))
		case token != "":
			s.upload(name, token, content)
		default:
			s.put(name, string(content))
		}
	}
}

// draftOfThisBoot returns the name that the draft of a journal would have now. Those of other boots are not read.
func (s *sample) draftOfThisBoot(path string) string {
	path = regexp.MustCompile(`\.\w{8}\.draft$`).ReplaceAllString(path, "")
	s.check(os.MkdirAll(filepath.Dir(path), 0o755))
	draft, err := journal.NewDraft(path)
	s.check(err)
	s.check(draft.Close())
	names, err := filepath.Glob(path + ".*.draft")
	s.check(err)
	return names[0]
}

// onThisHost changes the host in the heartbeat of a killed job, the only change to the content of a sample. A process
// of another host counts as dead only after it was watched for publish.ClaimTimeout.
func (s *sample) onThisHost(heartbeat []byte) string {
	host, err := json.Marshal(publish.ThisProcess().Host)
	s.check(err)
	return regexp.MustCompile(`"host":"[^"]*"`).ReplaceAllLiteralString(string(heartbeat), `"host":`+string(host))
}

func (s *sample) check(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *sample) put(key, content string) {
	s.t.Helper()
	_, err := s.lake.PutAbsent(s.t.Context(), key, []byte(content), nil)
	s.check(err)
}

// upload restores an object that a job has staged. A job removes only objects with the tokens in its record.
func (s *sample) upload(key, token string, content []byte) {
	s.t.Helper()
	u, err := s.lake.Stage(s.t.Context(), key,
		storage.StageOptions{PartBytes: storage.PartBytes(0), Buffers: storage.NewBuffers(0), Token: token})
	s.check(err)
	_, err = u.Write(content)
	s.check(err)
	staged, err := u.Seal()
	s.check(err)
	_, err = s.lake.Complete(s.t.Context(), staged)
	s.check(err)
}

// add runs a job that must add a number of rows from an input in the bucket.
func (s *sample) add(rows int64, input string, options ...string) {
	s.t.Helper()
	args := slices.Concat([]string{"repartition", "s3://lake/" + input, "--partition-by", "shop", "-o", "json",
		"--temp-dir", s.t.TempDir()}, s.write, options)
	r := decode[model.Receipt](s.t, must(s.t, args...))
	if r.RowsIn != rows || r.RowsOut != rows {
		s.t.Fatalf("%q has read %d rows and written %d, want %d", args, r.RowsIn, r.RowsOut, rows)
	}
}

// wantRows requires that the output has exactly the sampleRows with some ids, which are given in ascending order.
func (s *sample) wantRows(ids ...int) {
	s.t.Helper()
	dir := s.t.TempDir()
	must(s.t, slices.Concat([]string{"repartition"}, s.read,
		[]string{"--select", "id,shop,day,price", "-n", "1", "--out", dir + "/rows", "--temp-dir", dir})...)
	want := "id,shop,day,price"
	for _, id := range ids {
		want += " " + sampleRows[id]
	}
	if got := csvRows(s.t, dir+"/rows"); got != want {
		s.t.Fatalf("the rows are\n%s, want\n%s", got, want)
	}
}

// wantTidy requires that a table has a number of data files, and no file of a job's record.
func (s *sample) wantTidy(dataFiles int) {
	s.t.Helper()
	var data []string
	s.check(fs.WalkDir(s.objects, s.dir, func(path string, e fs.DirEntry, err error) error {
		switch {
		case err != nil || e.IsDir():
		case strings.Contains(path, "/_sluice/"):
			s.t.Errorf("%s is left, want no record of a job", path)
		case strings.HasSuffix(path, ".parquet"):
			data = append(data, path)
		}
		return err
	}))
	if len(data) != dataFiles {
		s.t.Errorf("the data files are %q, want %d", data, dataFiles)
	}
}

// TestReleasedOutputsContinue requires that the keys, the read list and the forms of text of each output apply.
func TestReleasedOutputsContinue(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases {
		for _, c := range []struct {
			name, archive string
			out           sampleOutput
		}{
			{"dataset", "dataset", sampleDataset("mart")},
			{"delta", "tables", sampleDelta("delta")},
			{"iceberg", "tables", sampleIceberg("db.iceberg")},
		} {
			t.Run(commit+" "+c.name, func(t *testing.T) {
				s := openSample(t, c.archive+"-"+commit, c.out)
				s.wantRows(1, 2, 3, 4)
				s.add(0, "monday.csv", "--mode", "append", "--key", "monday")
				s.add(0, "landing", "--new")

				s.put("tuesday.csv", sixthRow)
				s.add(1, "tuesday.csv", "--mode", "append", "--key", "tuesday")
				s.put("landing/4.csv", seventhRow)
				known, _, err := s.lake.Get(t.Context(), "landing/1.csv")
				s.check(err)
				s.put("landing/copy.csv", string(known)) // the list has its content
				s.add(1, "landing", "--new")

				// The old key and the old files still count after this version has written the output.
				s.add(0, "monday.csv", "--mode", "append", "--key", "monday")
				s.add(0, "landing", "--new")
				s.wantRows(1, 2, 3, 4, 6, 7)
			})
		}
	}
}

// TestKilledJobsOfReleasesAreSettled opens tables with the record of a job that was killed during its commit. Its row
// must get into the table once, whether gc or the next job finds the record.
func TestKilledJobsOfReleasesAreSettled(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases {
		for _, c := range []struct {
			name      string
			out       sampleOutput
			committed bool
			fate      publish.Fate
		}{
			{"delta lost", sampleDelta("lost"), false, publish.FateUndone},
			{"delta committed", sampleDelta("committed"), true, publish.FateFinished},
			// The catalog could still accept the lost commit, so gc sends it again.
			{"iceberg lost", sampleIceberg("db.lost"), false, publish.FateFinished},
			{"iceberg committed", sampleIceberg("db.committed"), true, publish.FateFinished},
		} {
			collect := func(s *sample) []publish.Leftover {
				return decode[[]publish.Leftover](s.t, must(s.t, slices.Concat([]string{"gc", "-o", "json"}, s.name)...))
			}
			t.Run(commit+" "+c.name+" gc", func(t *testing.T) {
				s := openSample(t, "killed-"+commit, c.out)
				if left := collect(s); len(left) != 1 || left[0].Fate != c.fate {
					t.Fatalf("gc reports %+v, want one job that is %s", left, c.fate)
				}
				if c.fate == publish.FateUndone {
					s.wantRows(1, 2, 3)
					s.wantTidy(2)
					s.add(1, "landing", "--new")
				}
				s.add(0, "landing", "--new")
				s.wantRows(1, 2, 3, 5)
				s.wantTidy(3)
			})
			t.Run(commit+" "+c.name+" next job", func(t *testing.T) {
				s := openSample(t, "killed-"+commit, c.out)
				s.put("landing/4.csv", seventhRow)
				s.add(map[bool]int64{true: 1, false: 2}[c.committed], "landing", "--new")
				collect(s)
				s.wantRows(1, 2, 3, 5, 7)
				s.wantTidy(map[bool]int{true: 4, false: 3}[c.committed])
			})
		}
	}
}

// TestInterruptedKeepOptionsOfReleasesIsFinished follows the command that the read list has stored.
func TestInterruptedKeepOptionsOfReleasesIsFinished(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases[1:] {
		s := openSample(t, "options-"+commit, sampleDataset("mart"))
		scene := &scene{T: t, says: "rows are missing", env: map[string]string{"SLUICE_TEMP_DIR": t.TempDir()}}
		scene.told("status s3://lake/mart").follow()
		s.wantRows(1, 7) // only the stored options show that one date begins with the day, and the other with the month
		scene.wantSaid(scene.must("status s3://lake/mart"), "Warning", false)
		s.add(0, "landing", "--new")
	}
}

func TestKilledExpiriesOfReleasesAreFinished(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases[1:] {
		for record, out := range map[string]sampleOutput{
			"_sluice.expired": sampleDelta("delta"), "data/_sluice/expiry-*": sampleIceberg("db.iceberg"),
		} {
			t.Run(commit+" "+out.dir, func(t *testing.T) {
				s := openSample(t, "expiries-"+commit, out)
				if found, err := fs.Glob(s.objects, s.dir+"/"+record); len(found) != 1 {
					t.Fatalf("the sample has %q (%v), want one %s", found, err, record)
				}
				if r := s.compact("--expire-snapshots", "0s"); r.Table.ExpiredFiles == 0 {
					t.Errorf("got %+v, want removed files", r.Table)
				}
				s.wantTidy(2)
				s.wantRows(1, 2, 3)
			})
		}
	}
}

func (s *sample) compact(options ...string) model.Receipt {
	s.t.Helper()
	return decode[model.Receipt](s.t, must(s.t, slices.Concat(
		[]string{"compact", "-o", "json", "--assume-safe-writers", "--temp-dir", s.t.TempDir()}, s.name, options)...))
}

func TestRowsThatAReleaseHasDeletedDoNotComeBack(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases[2:] {
		s := openSample(t, "changes-"+commit, sampleDataset("mart"))
		s.add(0, "monday.csv", "--mode", "append", "--key", "monday", "--refill")
		r := sluice(t, "repartition", "s3://lake/landing", "--out", "s3://lake/mart", "--partition-by", "shop", "--new",
			"--again", "--where", "shop = 'b'")
		if r.code != exitUsage || !strings.Contains(r.stderr, "has changed rows of shop=b") {
			t.Errorf("exit code %d and %q, want that the partition is not read again", r.code, r.stderr)
		}
		s.wantRows(1, 3)
	}
}

func TestHiddenDescriptionsOfReleasesApply(t *testing.T) {
	testpart.Only(t, "gate")
	for _, commit := range sampledReleases[3:] {
		s := openSample(t, "directories-"+commit, sampleOutput{})
		s.put("tuesday.csv", sixthRow)
		for name, ids := range map[string][]int{"mart": {1, 2, 3, 6}, "emptied": {6}} {
			dir := filepath.Join(s.disk, name)
			if hidden, err := filepath.Glob(dir + "/" + publish.HiddenPrefix + "*"); len(hidden) == 0 {
				t.Fatalf("%s has no hidden description (%v)", name, err)
			}
			s.write, s.read = []string{"--out", dir, "--mode", "append"}, []string{dir}
			s.add(0, "landing", "--key", "first")
			s.add(1, "tuesday.csv")
			s.wantRows(ids...)
		}
	}
}
