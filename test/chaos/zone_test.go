package chaos

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	signer "github.com/aws/aws-sdk-go-v2/aws/signer/v4"

	"github.com/sluice-engine/sluice/storage/s3test"
)

// The files of a landing zone. File n has the ids from n*rowsPerFile on. Its rows belong to several partitions, and so
// to several files of the mart: a reader that sees a part of a commit sees a part of these rows.
const (
	rowsPerFile = 12
	// filesPerDay lets a new day begin every few seconds, so that the partitions of earlier days are compacted.
	filesPerDay = 20
	writeEvery  = 200 * time.Millisecond
	// maxUnread pauses the writer on a slow machine. Each kill could otherwise interrupt a longer job than the last.
	maxUnread = 60
)

// zone is a landing zone and its mart, in a directory or in a bucket.
type zone struct {
	t       testing.TB
	program string
	root    string // the path or the URL that contains both
	dir     string // the directory in which they are stored
	put     func(ctx context.Context, name string, body []byte) error
	files   atomic.Int64 // written so far
	visible atomic.Int64 // those whose rows the reader has found in the mart

	// What the reader has seen; only its goroutine uses these fields until it has ended.
	seen             map[int]bool // files
	readings, missed int
}

func newZone(t testing.TB, program string) *zone {
	dir := t.TempDir()
	put := func(_ context.Context, name string, body []byte) error {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o777); err != nil {
			return err
		}
		return errors.Join(os.WriteFile(path+".tmp", body, 0o666), os.Rename(path+".tmp", path))
	}
	return &zone{t: t, program: program, root: dir, dir: dir, put: put}
}

func newZoneInBucket(t testing.TB, program string, server *s3test.Server) *zone {
	server.Bucket(t, "lake")
	put := func(ctx context.Context, name string, body []byte) error {
		r, err := http.NewRequestWithContext(ctx, http.MethodPut, server.URL+"/lake/"+name, bytes.NewReader(body))
		if err != nil {
			return err
		}
		sum := sha256.Sum256(body)
		r.Header.Set("X-Amz-Content-Sha256", hex.EncodeToString(sum[:]))
		keys := aws.Credentials{AccessKeyID: s3test.AccessKey, SecretAccessKey: s3test.SecretKey}
		if err := signer.NewSigner().SignHTTP(ctx, keys, r, hex.EncodeToString(sum[:]), "s3", s3test.Region,
			time.Now()); err != nil {
			return err
		}
		answer, err := http.DefaultClient.Do(r)
		if err != nil {
			return err
		}
		if answer.StatusCode != http.StatusOK {
			err = fmt.Errorf("PUT %s: %s", name, answer.Status)
		}
		return errors.Join(err, answer.Body.Close())
	}
	return &zone{t: t, program: program, root: "s3://lake", dir: filepath.Join(server.Dir, "lake"), put: put}
}

// schedule returns the command line that reads the zone into the mart.
func (z *zone) schedule() []string {
	return []string{"repartition", z.root + "/landing/{batch}/*.json", "--out", z.root + "/mart", "--partition-by",
		"type,day(ts)", "--file-name-column", "source", "--new", "--settle", "0", "--every", "1s", "--compact",
		"--compact-after", "2s"}
}

// addFile writes the next file. Some files have a late row, which belongs to a partition that may be compacted.
func (z *zone) addFile() {
	n := int(z.files.Load())
	if n-int(z.visible.Load()) >= maxUnread {
		return
	}
	var b bytes.Buffer
	for i := range rowsPerFile {
		day := n / filesPerDay
		if i == 0 && n%17 == 0 {
			day /= 2
		}
		fmt.Fprintf(&b, `{"id":%d,"type":"t%d","ts":%q}`+"\n", n*rowsPerFile+i, i%3,
			time.Date(2024, 1, 1+day, 12, 0, 0, 0, time.UTC).Format(time.RFC3339))
	}
	if err := z.put(context.Background(), fmt.Sprintf("landing/%d/%d.json", n/100, n), b.Bytes()); err != nil {
		z.t.Errorf("writing file %d: %v", n, err)
		return
	}
	z.files.Add(1)
}

// repeat calls a function, with a pause after each call, until ctx is cancelled.
func repeat(ctx context.Context, pause time.Duration, do func()) {
	for ctx.Err() == nil {
		do()
		select {
		case <-ctx.Done():
		case <-time.After(pause):
		}
	}
}

// read reads the mart with Sluice, and checks that it has all rows of an input file once or none of them, and all that
// it had before. A reading can fail, as when a compaction removes a file that it has listed: then the error is
// returned.
func (z *zone) read(scratch string) error {
	out := filepath.Join(scratch, "ids")
	if err := os.RemoveAll(out); err != nil {
		return err
	}
	if _, err := call(z.t, z.program, "repartition", z.root+"/mart", "--select", "id", "--no-shuffle", "--format", "csv",
		"--compression", "none", "--csv-no-header", "--no-fsync", "--out", out, "--temp-dir", scratch, "--threads",
		"1"); err != nil {
		z.missed++
		return err
	}
	z.readings++
	ids, rows := map[int]bool{}, map[int]int{}
	names, _ := filepath.Glob(filepath.Join(out, "*.csv")) // the pattern is valid
	for _, name := range names {
		text, err := os.ReadFile(name)
		if err != nil {
			return err
		}
		for field := range strings.FieldsSeq(string(text)) {
			id, err := strconv.Atoi(field)
			if err != nil || ids[id] {
				z.t.Errorf("reading %d: the id %q is wrong, or is there twice", z.readings, field)
				return nil
			}
			ids[id] = true
			rows[id/rowsPerFile]++
		}
	}
	for file := range z.seen {
		if rows[file] == 0 {
			z.t.Errorf("reading %d lacks the rows of file %d, which an earlier one had", z.readings, file)
			return nil
		}
	}
	z.seen = map[int]bool{}
	for file, n := range rows {
		z.seen[file] = true
		if n != rowsPerFile {
			z.t.Errorf("reading %d has %d of the %d rows of file %d", z.readings, n, rowsPerFile, file)
			return nil
		}
	}
	z.visible.Store(int64(len(z.seen)))
	return nil
}

// The files that show how far a job is, in a directory and in a bucket. Their names differ from job to job.
var (
	claimSigns  = []string{"mart/_sluice/claim-*"}
	recordSigns = []string{"_sluice-*/record", "mart/_sluice/publish-*"}
	commitSigns = []string{"_sluice-*/commit", "mart/_sluice/commit-*"}
	listSigns   = []string{"mart/_sluice/read-*"}
)

// find returns the files that match one of the patterns.
func (z *zone) find(patterns []string) (names []string) {
	for _, p := range patterns {
		found, _ := filepath.Glob(filepath.Join(z.dir, p)) // the patterns are valid
		names = append(names, found...)
	}
	return slices.DeleteFunc(names, func(name string) bool {
		// In a bucket, the job that undoes another one leaves an empty object in the place of its commit object.
		if !strings.HasPrefix(filepath.Base(name), "commit-") {
			return false
		}
		info, err := os.Stat(name)
		return err != nil || info.Size() == 0
	})
}

// await waits until a file appears that matches one of the patterns, and reports whether that happened before the
// deadline.
func (z *zone) await(patterns []string) bool {
	before := z.find(patterns)
	for end := time.Now().Add(stateDeadline); time.Now().Before(end); <-time.After(2 * time.Millisecond) {
		now := z.find(patterns)
		if slices.ContainsFunc(now, func(name string) bool { return !slices.Contains(before, name) }) {
			return true
		}
		before = now // the number of a claim is used again
	}
	return false
}
