//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"
)

// TestMemoryLimitHolds measures the peak memory of jobs whose data is larger than their limit. It may exceed the limit
// by a tenth. The jobs are difficult in different ways: sorting by an id merges all rows, text rows must be in memory
// as a whole, and with many columns each partition has as many open pages.
func TestMemoryLimitHolds(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	text := newJob(t)
	text.mustRepartition(t, in, "-n", "8", "--format", "ndjson")
	byType := []string{"--partition-by", "type"}
	for _, c := range []struct {
		name, in string
		args     []string
	}{
		{"unsorted", in, byType},
		{"sorted", in, append(byType, "--sort-within", "event_id")},
		{"text", text.out, append(byType, "--schema", input(t, in).Files[0])},
		{"wide", wideTable(t), []string{"--by", "id", "-n", "64"}},
		{"long texts", longTexts(t), []string{"--by", "id", "-n", "16"}},
		// These outputs are not compared, because it would take DuckDB longer than the jobs.
		{"many columns", manyColumns(t), []string{"-n", "2", "--verify", "content"}},
		{"many sorted columns", randomColumns(t), []string{"-n", "2", "--sort-within", "c0", "--verify", "content"}},
		{"constants", constants(t), []string{"--by", "k", "-n", "2", "--verify", "content"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			j := newJob(t)
			p := start(t, commandDeadline, j.arguments(c.in, append(c.args, "--memory-limit", "512MiB", "--threads", "2")...)...)
			peak := p.peakMemory()
			p.wait().mustExit(t, 0)
			switch {
			case slices.Contains(c.args, "content"):
			case c.in == in:
				checkEventJob(t, in, j, readReceipt(t, j.receipt))
			case c.in == text.out:
				sameRows(t, in, j.out, "type")
			default:
				sameRows(t, c.in, j.out)
			}
			if peak == 0 || peak > 512*11/10 {
				t.Errorf("the job used %d MiB, but its limit is 512", peak)
			}
		})
	}
}

// A huge page takes 2 MiB if one byte of it is used. The machine of the test may be one on which Sluice avoids them.
func TestMemoryLimitsHoldWithHugePages(t *testing.T) {
	setenv(t, "SLUICE_TEST_HUGE_PAGES", "1")
	t.Run("limit", TestMemoryLimitHolds)
	t.Run("threads", TestMemoryLimitsTheThreads)
	t.Run("partitions", TestMemoryOfManyPartitions)
	t.Run("narrow rows", TestMemoryOfNarrowRows)
	t.Run("recommended", TestRecommendedMemoryLimitIsSufficient)
	t.Run("bounds", TestMemoryOfLongBounds)
}

// TestMemoryLimitsTheThreads has the processors of a large machine.
func TestMemoryLimitsTheThreads(t *testing.T) {
	in := events(t, eventRows, eventFiles)
	setenv(t, "GOMAXPROCS", "32")
	for _, threads := range []string{"0", "32"} {
		j := newJob(t)
		p := start(t, commandDeadline,
			j.arguments(in, "--partition-by", "type", "--memory-limit", "256MiB", "--threads", threads)...)
		peak := p.peakMemory()
		p.wait().mustExit(t, 0)
		if peak == 0 || peak > 256 {
			t.Errorf("--threads %s: the job used %d MiB, but its limit is 256", threads, peak)
		}
		if notes := fmt.Sprint(readReceipt(t, j.receipt).Notes); !strings.Contains(notes, "4 of 32 threads") {
			t.Errorf("--threads %s: the notes are %s", threads, notes)
		}
	}
}

// TestMemoryOfManyPartitions measures jobs with little data whose partitions have 240,000 column chunks. A limit of 128
// MiB may be exceeded by half, because the program itself takes a large part of it.
func TestMemoryOfManyPartitions(t *testing.T) {
	columns := make([]string, 120)
	for i := range columns {
		columns[i] = fmt.Sprintf("i * %d AS c%d", i+1, i)
	}
	in := t.TempDir()
	writeParquet(t, filepath.Join(in, "products.parquet"),
		fmt.Sprintf("SELECT i %% 2000 AS product, i AS id, %s FROM range(8000) t(i)", strings.Join(columns, ", ")))
	for name, args := range map[string][]string{
		"values":  {"--partition-by", "product"},
		"staged":  {"--partition-by", "product", "--execution", "staged"},
		"numbers": {"--by", "product", "-n", "20000"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			p := start(t, commandDeadline,
				j.arguments(in, append(args, "--memory-limit", "128MiB", "--threads", "2", "--no-fsync", "--verify",
					"content")...)...)
			peak := p.peakMemory()
			p.wait().mustExit(t, 0)
			if peak == 0 || peak > 128*3/2 {
				t.Errorf("the job used %d MiB, but its limit is 128", peak)
			}
		})
	}
}

// TestMemoryOfNarrowRows measures jobs whose rows take almost no bytes in files, in one row group.
func TestMemoryOfNarrowRows(t *testing.T) {
	in := t.TempDir()
	if err := judge.Exec(t.Context(), fmt.Sprintf(`COPY (SELECT i %% 2 AS k, NULL::VARCHAR AS note, false AS flag
		FROM range(16000000) t(i)) TO '%s' (FORMAT parquet, ROW_GROUP_SIZE 16000000)`,
		filepath.Join(in, "narrow.parquet"))); err != nil {
		t.Fatal(err)
	}
	for name, args := range map[string][]string{
		"values":   {"--partition-by", "k", "--verify", "content"},
		"copied":   {"--no-shuffle"},
		"shuffled": {"--shuffle-rows", "1"},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			p := start(t, commandDeadline, j.arguments(in, append(args, "--memory-limit", "256MiB", "--threads", "2")...)...)
			peak := p.peakMemory()
			p.wait().mustExit(t, 0)
			if peak == 0 || peak > 256*11/10 {
				t.Errorf("the job used %d MiB, but its limit is 256", peak)
			}
		})
	}
}

// TestRecommendedMemoryLimitIsSufficient checks that the memory limit in the message is sufficient. A page of 100 MB
// does not fit into 256 MiB with LZ4, whose pages are not decoded in parts.
func TestRecommendedMemoryLimitIsSufficient(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "pages.parquet")
	if err := judge.Exec(t.Context(),
		fmt.Sprintf("COPY (SELECT i AS id, repeat(md5(i::VARCHAR), 128) AS body FROM range(40000) t(i)) TO '%s' (FORMAT parquet, COMPRESSION lz4)", file)); err != nil {
		t.Fatal(err)
	}
	j := newJob(t)
	p := sluice(t, "plan", dir, "--by", "id", "-n", "4", "--memory-limit", "256MiB", "--threads", "2")
	p.mustExit(t, 0)
	_, rest, _ := strings.Cut(p.stdout, file)
	named := regexp.MustCompile(`--memory-limit ([0-9]+)MiB is enough`).FindStringSubmatch(
		strings.Join(strings.Fields(rest), " "))
	if named == nil || !strings.Contains(rest, `"body"`) {
		t.Fatalf("the message recommends no limit:\n%s", p.stdout)
	}
	limit, err := strconv.ParseInt(named[1], 10, 64)
	if err != nil {
		t.Fatal(err)
	}
	run := start(t, commandDeadline,
		j.arguments(dir, "--by", "id", "-n", "4", "--memory-limit", named[1]+"MiB", "--threads", "2")...)
	peak := run.peakMemory()
	run.wait().mustExit(t, 0)
	if peak == 0 || peak > limit*11/10 {
		t.Errorf("the job used %d MiB, but the message recommends %d", peak, limit)
	}
}

// manyColumns returns two files with 1,600 columns.
func manyColumns(t *testing.T) string {
	t.Helper()
	columns := make([]string, 1600)
	for i := range columns {
		columns[i] = fmt.Sprintf("(i * %d) %% 1009 AS c%d", 2*i+1, i)
	}
	dir := t.TempDir()
	for f := range 2 {
		writeParquet(t, filepath.Join(dir, fmt.Sprintf("%d.parquet", f)),
			fmt.Sprintf("SELECT %s FROM range(%d, %d) t(i)", strings.Join(columns, ", "), f*8000, f*8000+8000))
	}
	return dir
}

// randomColumns returns a file with 1,600 columns of numbers that do not repeat.
func randomColumns(t *testing.T) string {
	t.Helper()
	columns := make([]string, 1600)
	for i := range columns {
		columns[i] = fmt.Sprintf("hash(i + %d) AS c%d", i<<20, i)
	}
	dir := t.TempDir()
	writeParquet(t, filepath.Join(dir, "random.parquet"),
		fmt.Sprintf("SELECT %s FROM range(12000) t(i)", strings.Join(columns, ", ")))
	return dir
}

// constants returns eight million rows in a file of a few kilobytes.
func constants(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	writeParquet(t, filepath.Join(dir, "constants.parquet"),
		"SELECT 1 AS k, NULL::VARCHAR AS a, 'the same text in every row' AS b FROM range(8000000)")
	return dir
}

// wideTable returns 600,000 rows with 100 random numbers and an id. Each column chunk is one large page.
func wideTable(t *testing.T) string {
	t.Helper()
	columns := make([]string, 100)
	for i := range columns {
		columns[i] = fmt.Sprintf("random() AS c%d", i)
	}
	dir := t.TempDir()
	writeParquet(t, filepath.Join(dir, "wide.parquet"),
		fmt.Sprintf("SELECT i AS id, %s FROM range(600000) t(i)", strings.Join(columns, ", ")))
	return dir
}

// longTexts returns two files with 600,000 rows of texts of 512 bytes. The texts of a file are a few pages in one row
// group.
func longTexts(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	for i := range 2 {
		if err := judge.Exec(t.Context(),
			fmt.Sprintf("COPY (SELECT i AS id, repeat(md5(i::VARCHAR), 16) AS body FROM range(%d, %d) t(i)) TO '%s/%d.parquet' (FORMAT parquet, ROW_GROUP_SIZE 600000)",
				i*600_000, (i+1)*600_000, dir, i)); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

// peakMemory returns the peak memory of a process in MiB. The system's figure for a process that has ended would
// include the memory of its parent.
func (p *process) peakMemory() (peak int64) {
	again := time.NewTicker(5 * time.Millisecond)
	defer again.Stop()
	for p.running() {
		status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
		if _, line, ok := strings.Cut(string(status), "VmHWM:"); err == nil && ok {
			var kib int64
			if _, err := fmt.Sscan(line, &kib); err == nil {
				peak = kib >> 10
			}
		}
		<-again.C
	}
	return peak
}

// TestMemoryOfLongBounds measures a job with 16,000 column chunks of documents, each of which has bounds of 8 KiB.
func TestMemoryOfLongBounds(t *testing.T) {
	in := t.TempDir()
	for file := range 20 {
		writeParquet(t, filepath.Join(in, fmt.Sprintf("%02d.parquet", file)), fmt.Sprintf(
			`SELECT i %% 2000 AS site, page || 1 AS a, page || 2 AS b, page || 3 AS c, page || 4 AS d
			FROM (SELECT i, repeat(md5(i::VARCHAR), 1100) AS page FROM range(%d, %d) t(i))`, file*200, file*200+200))
	}
	p := start(t, commandDeadline, newJob(t).arguments(in, "--partition-by", "site", "--memory-limit", "256MiB",
		"--threads", "2", "--no-fsync", "--verify", "content")...)
	peak := p.peakMemory()
	p.wait().mustExit(t, 0)
	if peak == 0 || peak > 256*11/10 {
		t.Errorf("the job used %d MiB, but its limit is 256", peak)
	}
}

// These pages are small on the disk and can be decoded in parts, but their values cannot.
func TestThePlanWarnsOfHugeValues(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "values.parquet")
	if err := judge.Exec(t.Context(),
		"COPY (SELECT i AS id, repeat(md5(i::VARCHAR), 400000) AS body FROM range(4) t(i)) TO '"+file+"'"); err != nil {
		t.Fatal(err)
	}
	p := mustSluice(t, "plan", file, "--sort-within", "id", "--memory-limit", "256MiB", "--threads", "1")
	if !strings.Contains(strings.Join(strings.Fields(p.stdout), " "), "with 1 thread, so the job may use more") {
		t.Errorf("the plan has no note about the memory:\n%s", p.stdout)
	}
}
