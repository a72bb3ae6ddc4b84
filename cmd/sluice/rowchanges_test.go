package main

import (
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

const upsertOrders = "repartition batch.csv --out mart --mode upsert --unique-by id --newest-by ts"

// inBothOutputs runs a test with storedOrders in a directory, and in a Delta table.
func inBothOutputs(t *testing.T, test func(s *scene, isTable bool)) {
	for _, format := range []string{"parquet", "delta"} {
		t.Run(format, func(t *testing.T) {
			s := newScene(t, "", "")
			s.write("landing/a.csv", storedOrders)
			s.must("repartition landing --partition-by type --out mart --format " + format)
			test(s, format == "delta")
		})
	}
}

// refused runs a command line that must fail with some words.
func (s *scene) refused(line string, code int, words ...string) result {
	s.Helper()
	r := s.try(line)
	if r.code != code {
		s.Errorf("sluice %s: got the exit code %d, want %d\n%s", line, r.code, code, r.stderr)
	}
	for _, word := range words {
		s.wantSaid(r, word, true)
	}
	return r
}

func (s *scene) onlyFile(pattern string) string {
	s.Helper()
	files, err := filepath.Glob(pattern)
	if err != nil || len(files) != 1 {
		s.Fatalf("%s: got %q, %v, want one file", pattern, files, err)
	}
	return files[0]
}

func TestABatchThatLacksAColumnErasesNothing(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		const upsert = " --out mart --mode upsert --unique-by id --merge-schema"
		s.write("short.csv", "id,type\n2,a\n")
		s.write("full.csv", "id,ts,type\n7,2025-01-01,a\n")
		s.write("short.ndjson", `{"id":2,"type":"a"}`+"\n")
		s.must("convert short.csv short.parquet")
		s.must("convert full.csv full.parquet")
		for _, input := range []string{"short.csv", "full.csv short.csv", "full.parquet short.parquet", "short.ndjson"} {
			s.refused("repartition "+input+upsert, exitUsage, "short.", `lack column "ts"`)
		}
		s.refused("repartition full.csv --select id,type"+upsert, exitUsage, `"ts"`)
		s.wantOrders("mart", strings.Fields(storedOrders)[1:]...)
		s.wantChanges("repartition short.ndjson --type ts=date"+upsert, "", [4]int64{0, 1, 0, 0})
	})
}

func TestNewFilesOfAnUpsertAreReadInTheOrderOfTheirInputs(t *testing.T) {
	testpart.Only(t, "gate")
	for _, format := range []string{"parquet", "delta"} {
		s := newScene(t, "", "")
		job := "repartition z y --out mart --new --settle 0 --mode upsert --unique-by id --format " + format
		s.write("z/1.csv", "id,ts,type\n1,2024-01-01,first\n2,2024-01-01,first\n")
		s.write("y/1.csv", "id,ts,type\n1,2024-01-01,second\n")
		s.wantChanges(job, "", [4]int64{2, 0, 1, 0})
		s.write("z/2.csv", "id,type\n1,short\n")
		s.write("z/3.csv", "id,ts,type\n2,2023-01-01,third\n")
		s.refused(job, exitUsage, "2.csv", "--exclude")
		s.must(job + " --exclude 2.csv")
		s.wantOrders("mart", "1,2024-01-01,second", "2,2023-01-01,third")
	}
}

func TestAnEmptyTextInAPartitionIsTheKeyNull(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		s.write("batch.ndjson", `{"id":1,"ts":"2025-01-01","type":""}`+"\n")
		const upsert = "repartition batch.ndjson --out mart --mode upsert --unique-by type,id"
		s.wantChanges(upsert+` --partition-by "nullif(type, '')"`, "", [4]int64{1, 0, 0, 0})
		s.wantChanges(upsert, "", [4]int64{0, 1, 0, 0})
	})
}

func TestOnlyADamagedFileThatMightMatchFailsAJob(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		damaged := s.onlyFile("mart/type=a/*.parquet")
		content, err := os.ReadFile(damaged)
		s.check(err)
		s.write(damaged, strings.Repeat("x", len(content)))
		s.write("batch.csv", "id,ts,type\n1,2026-01-01,b\n")
		for _, line := range []string{"delete mart --where 'id = 1'", "compact mart --unique-by id", upsertOrders} {
			s.refused(line, exitFailed, filepath.Base(damaged))
		}
		s.wantChanges(`delete mart --where "type = 'b' and id = 3"`, "", [4]int64{0, 0, 0, 1})
		s.wantChanges("repartition batch.csv --out mart --mode upsert --unique-by type,id", "", [4]int64{0, 1, 0, 0})
		s.wantChanges(`compact mart --unique-by id --where "type = 'b'"`, "", [4]int64{})
	})
}

func TestKeysAreReadWithTheTypesOfTheDatasetAndStoredNowhere(t *testing.T) {
	testpart.Only(t, "gate")
	for _, format := range []string{"parquet", "delta"} {
		s := newScene(t, "", "")
		s.env["SLUICE_HISTORY"] = "history"
		s.write("in.csv", "code,n\n0047110815,1\n47110815,2\nx,3\n")
		s.must("repartition in.csv --out mart --format " + format)
		s.write("keys/codes.csv", "code\n47110815\n")
		s.wantChanges("delete mart --matching keys/codes.csv", "", [4]int64{0, 0, 0, 1})
		s.write("keys/headless.csv", "ann@secret.example\nbob@secret.example\n")
		s.write("keys/words.csv", "n\n1\nann@secret.example\n")
		s.write("keys/words.ndjson", `{"n":"ann@secret.example"}`+"\n")
		s.write("keys/ragged.csv", "code,n\nx,3\nann@secret.example,1,2\n")
		s.must("convert keys/words.csv keys/words.parquet --history ''")
		for _, file := range []string{"headless.csv", "words.csv", "words.ndjson", "words.parquet", "ragged.csv"} {
			r := s.try("delete mart --matching keys/" + file)
			s.wantSaid(r, "secret", false)
			if r.code == exitDone || !strings.Contains(r.stderr, file) {
				s.Errorf("%s: got the exit code %d and %s, want an error that names the file", file, r.code, r.stderr)
			}
		}
		if text := s.contentBelow("history"); strings.Contains(text, "secret") || strings.Contains(text, "47110815") {
			s.Errorf("the history has a key: %s", text)
		}
	}
}

func TestAKeyWithAnEmptyTextIsFoundInThePartitionOfNull(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		s.write("more.ndjson", `{"id":7,"ts":"2025-01-01","type":""}`+"\n")
		s.write("keys.ndjson", `{"id":7,"type":""}`+"\n")
		s.must(`repartition more.ndjson --out mart --mode append --partition-by "nullif(type, '')"`)
		s.wantChanges("delete mart --matching keys.ndjson", "", [4]int64{0, 0, 0, 1})
	})
}

func TestADeleteRemovesNoRowOfAnExcludedFile(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, isTable bool) {
		s.write("job.yaml", "mode: delete\ninput: [mart]\nout: mart\nwhere: id = 1\nexclude: [type=a]\n")
		if isTable {
			s.refused("run -f job.yaml", exitUsage, "exclude")
		} else {
			s.wantChanges("run -f job.yaml", "", [4]int64{0, 0, 0, 1})
		}
	})
}

func TestAValueOutsideOfTheSampleGivesAKeyAnotherType(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	var text strings.Builder
	text.WriteString("id,n\n")
	for i := range 400_000 {
		id := fmt.Sprint(i % 1000)
		if i == 333_333 {
			id = "late"
		}
		fmt.Fprintf(&text, "%s,%d\n", id, i)
	}
	s.write("in.csv", text.String())
	s.wantChanges("repartition in.csv --out mart --unique-by id", "", [4]int64{1001, 0, 398_999, 0})
}

func TestMistakesWithKeysAreNamed(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		s.write("batch.csv", "id,ts,type,other\n1,2026-01-01,b,1\n,2026-01-01,b,2\n")
		s.refused(upsertOrders+" --merge-schema", exitUsage, "batch.csv", "row 2")
		s.refused("repartition batch.csv --out mart --mode upsert --unique-by other --merge-schema", exitUsage,
			`has no column "other"`)
		s.refused("delete mart --where 'idd = 1'", exitUsage, `did you mean "id"`)
		s.refused("compact mart --unique-by id --newest-by tss", exitUsage, "--newest-by", `"tss"`)
		s.refused("delete marts --where 'id = 1'", exitUsage, "marts")
		s.must("convert batch.csv one.parquet")
		s.refused("delete one.parquet --where 'id = 1'", exitUsage, "is a single file")
		s.refused("repartition landing --out mart --mode append --key id", exitUsage, "--unique-by id")
	})
}

func TestADeleteOfAllRowsCanBeRepeated(t *testing.T) {
	testpart.Only(t, "gate")
	inBothOutputs(t, func(s *scene, _ bool) {
		s.wantChanges("delete mart --where 'id > 0'", "", [4]int64{0, 0, 0, 5})
		s.wantChanges("delete mart --where 'id > 0'", "", [4]int64{})
		s.write("batch.csv", "id,ts,type\n1,2026-01-01,b\n")
		s.wantChanges(upsertOrders+" --partition-by type", "", [4]int64{1, 0, 0, 0})
		s.wantOrders("mart", "1,2026-01-01,b")
	})
}

// pausing is a log that calls a function when the first attempt of a job starts, and so delays this attempt.
type pausing struct {
	once sync.Once
	do   func()
	mu   sync.Mutex
	text strings.Builder
}

func (p *pausing) Write(b []byte) (int, error) {
	if strings.Contains(string(b), "attempt starts") {
		p.once.Do(p.do)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.text.Write(b)
}

// nextTo runs a command line, and another writer after its plan. It returns how often the job was planned again.
func (s *scene) nextTo(line string, writer func()) (replans int) {
	s.Helper()
	history, log := s.TempDir(), &pausing{do: writer}
	a := newApp(strings.NewReader(""), io.Discard, log, func(name string) string { return s.env[name] })
	args := append(s.words(line), "--history", history, "--log-level", "debug")
	if code := a.execute(s.Context(), args); code != exitDone {
		s.Fatalf("sluice %s: exit code %d\n%s", line, code, log.text.String())
	}
	if m := regexp.MustCompile(`"replans": ?(\d)`).FindStringSubmatch(s.contentBelow(history)); m != nil {
		return int(m[1][0] - '0')
	}
	return 0
}

// contentBelow returns the content of all files below a directory, which must have some.
func (s *scene) contentBelow(dir string) (all string) {
	s.Helper()
	s.check(filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := os.ReadFile(path)
		all += string(text)
		return err
	}))
	if all == "" {
		s.Fatalf("%s has no content", dir)
	}
	return all
}

// addsOrders returns a writer that adds rows to a partition of the mart.
func (s *scene) addsOrders(isTable bool, partition, rows string) func() {
	s.write("other.csv", "id,ts,type\n"+rows)
	if isTable {
		return func() { must(s.T, "repartition", "other.csv", "--out", "mart", "--mode", "append") }
	}
	s.must("convert other.csv other.parquet --select id,ts")
	return func() {
		s.check(os.MkdirAll("mart/type="+partition, 0o755))
		s.check(os.Rename("other.parquet", "mart/type="+partition+"/other.parquet"))
	}
}

func TestAnUpsertIsPlannedAgainOnlyIfAnAddedFileMayHaveItsKeys(t *testing.T) {
	testpart.Only(t, "gate")
	for rows, replans := range map[string]int{"2,2027-01-01,c\n": 1, "99,2027-01-01,c\n": 0} {
		inBothOutputs(t, func(s *scene, isTable bool) {
			s.write("batch.csv", "id,ts,type\n2,2026-01-01,b\n3,2026-01-01,b\n")
			if got := s.nextTo(upsertOrders, s.addsOrders(isTable, "c", rows)); got != replans {
				s.Errorf("next to the row %s the job was planned again %d times, want %d", rows, got, replans)
			}
			want := []string{"1,2024-05-01,a", "1,2025-02-01,b", "3,2026-01-01,b", "4,,b", strings.TrimSpace(rows)}
			if replans == 0 {
				want = append(want, "2,2026-01-01,b")
			}
			s.wantOrders("mart", want...)
		})
	}
}

func TestAJobIsPlannedAgainIfTheFileOfAWinnerGoes(t *testing.T) {
	testpart.Only(t, "gate")
	for _, line := range []string{"compact mart --unique-by id --newest-by ts", upsertOrders} {
		inBothOutputs(t, func(s *scene, isTable bool) {
			s.write("batch.csv", "id,ts,type\n1,2024-01-01,a\n")
			winner := s.onlyFile("mart/type=b/*.parquet")
			replans := s.nextTo(line, func() {
				if isTable {
					must(s.T, "delete", "mart", "--where", "type = 'b'")
				} else {
					s.check(os.Remove(winner))
				}
			})
			if replans != 1 {
				s.Errorf("%s was planned again %d times, want once", line, replans)
			}
			s.wantOrders("mart", "1,2024-05-01,a", "2,2024-06-01,a")
		})
	}
}

func TestDoubtfulKeysAndNamesGetWarnings(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("a.ndjson", `{"id":1,"v":"9"}`+"\n"+`{"id":1,"v":"10"}`+"\n"+`{"id":2,"v":"1"}`+"\n")
	s.wantPrinted("convert a.ndjson - --format csv --unique-by id --newest-by v", "id,v\n1,10\n2,1\n")

	s.check(os.MkdirAll("mart/month=01", 0o755))
	s.must("convert a.ndjson mart/month=01/2024-01-31.parquet")
	s.write("padded.csv", "month\n1\n")
	s.wantSaid(s.must("delete mart --matching padded.csv"), "a directory has the value 01", true)
	s.write("some.csv", "id\n2\n8\n9\n9\n")
	r := s.must("delete mart --matching some.csv")
	s.wantSaid(r, "no row for 2 keys", true)
	s.wantSaid(r, "gets a UUID", false)
}

func TestAnEmptiedDirectoryOfAnotherWriterKeepsItsPartitioning(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("batch.csv", "id,ts,type\n1,2026-01-01,b\n")
	s.check(os.MkdirAll("mart/type=a", 0o755))
	s.must("convert batch.csv mart/type=a/part-0.parquet --select id,ts")
	s.wantChanges("delete mart --where 'id = 1'", "", [4]int64{0, 0, 0, 1})
	s.wantChanges(upsertOrders, "", [4]int64{1, 0, 0, 0})
	s.onlyFile("mart/type=b/*.parquet")
}
