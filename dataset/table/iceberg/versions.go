package iceberg

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"io/fs"
	"maps"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/metadatafile"
	"github.com/sluice-engine/sluice/internal/lazy"
)

const (
	// certainLogs is the number of logs that a line follows before it relies on the numbers in the names of files.
	certainLogs = 4
	// longestRace is how long after the winner's commit a losing writer can still write its metadata file.
	longestRace = time.Hour
)

// hadoopName matches the files of Hadoop's catalog, which commits by giving a file that name.
var hadoopName = lazy.Regexp(`/v\d+\.[^/]*$`)

// logEntry is an earlier metadata file of a table. Writers only build on committed versions, so it was committed.
type logEntry struct {
	File        string `json:"metadata-file"`
	TimestampMs int64  `json:"timestamp-ms"`
}

// versionFile is the part of a metadata file that tells which table it belongs to.
type versionFile struct {
	UUID       string         `json:"table-uuid"`
	ViewUUID   string         `json:"view-uuid"`
	UpdatedMs  int64          `json:"last-updated-ms"`
	Log        []logEntry     `json:"metadata-log"`
	Properties map[string]any `json:"properties"`
	Snapshots  []struct{}     `json:"snapshots"`

	location string
	text     json.RawMessage // nil if the file is gone, or has no JSON
}

// versions has the metadata files in the directory of a table, and sorts them into lines.
type versions struct {
	t *Table
	// locations has the files by their names, and numbered has these names by the numbers in them.
	locations map[string]string
	numbered  map[int][]string
	// placed has the names that belong to a line.
	placed map[string]bool
	// trustsNumbers permits a line to skip files without reading a log that names them.
	trustsNumbers bool
}

// A line is a version with its ancestors, as far as they can be traced without a gap.
type line struct {
	// replacedMs has their names, and when the next version was written; 0 if that is not known.
	replacedMs map[string]int64
	oldestMs   int64
	// links are the locations of the files whose logs were followed.
	links []string
}

func (l *line) has(file string) bool {
	_, found := l.replacedMs[path.Base(file)]
	return found
}

// numberIn returns 7 for 00007-UUID.metadata.json and for v7.metadata.json, and -1 for a name without a number.
func numberIn(name string) int {
	digits := strings.TrimPrefix(name[:max(strings.IndexAny(name, "-."), 0)], "v")
	if n, err := strconv.Atoi(digits); err == nil {
		return n
	}
	return -1
}

// add ignores a file that is no metadata file.
func (vs *versions) add(location string) {
	if name := path.Base(location); metadataName().MatchString(name) && vs.locations[name] == "" {
		vs.locations[name] = location
		vs.numbered[numberIn(name)] = append(vs.numbered[numberIn(name)], name)
	}
}

// newestFirst returns the names so that a version precedes its ancestors.
func (vs *versions) newestFirst() []string {
	return slices.SortedFunc(maps.Keys(vs.locations), func(a, b string) int {
		return cmp.Or(cmp.Compare(numberIn(b), numberIn(a)), cmp.Compare(b, a))
	})
}

// read returns an empty version if the file is gone, or if a failed writer has cut it.
func (vs *versions) read(ctx context.Context, location string) (*versionFile, error) {
	v := &versionFile{location: location}
	content, err := vs.t.readFile(ctx, location)
	if errors.Is(err, fs.ErrNotExist) {
		return v, nil
	}
	text, damage := metadatafile.Text(content)
	if damage != nil && !errors.Is(damage, io.ErrUnexpectedEOF) {
		return v, vs.t.refuse("%s cannot be read: %w", location, damage)
	}
	if json.Valid(text) {
		v.text = text
		_ = json.Unmarshal(text, v) // a field of another type stays empty, and the others are decoded
	}
	return v, err
}

// trace returns the line of a version, up to where it joins an earlier result. A log names only the last versions, so
// the line continues with the log of the oldest one.
func (vs *versions) trace(ctx context.Context, v *versionFile) (_ *line, err error) {
	l := &line{replacedMs: map[string]int64{}, oldestMs: math.MaxInt64}
	// place reports whether a file exists, and was in no line so far.
	place := func(name string, replacedMs int64) bool {
		l.replacedMs[name] = replacedMs
		if vs.locations[name] == "" || vs.placed[name] {
			return false
		}
		vs.placed[name] = true
		return true
	}
	place(path.Base(v.location), 0)
	for {
		oldest, atMs := "", v.UpdatedMs
		for _, e := range slices.Backward(v.Log) {
			if name := path.Base(e.File); place(name, atMs) {
				oldest = name
			}
			atMs = e.TimestampMs
		}
		if atMs > 0 {
			l.oldestMs = min(l.oldestMs, atMs)
		}
		// Most tables keep all their metadata files, and reading them would cost more each day. A second line shows in
		// numbers that occur twice.
		for n := numberIn(oldest); vs.trustsNumbers && len(l.links) >= certainLogs && n > 0; n-- {
			if len(vs.numbered[n]) != 1 || len(vs.numbered[n-1]) != 1 || !place(vs.numbered[n-1][0], 0) {
				break
			}
			oldest = vs.numbered[n-1][0]
		}
		if oldest == "" || len(vs.placed) == len(vs.locations) {
			return l, nil
		}
		if v, err = vs.read(ctx, vs.locations[oldest]); err != nil {
			return nil, err
		}
		l.links = append(l.links, v.location)
	}
}

// isLeftBy reports whether a version outside of a table's line shows that another catalog entry continues the table.
// Otherwise it is a failed commit, or is older than the line. The first commit of a copy mostly leaves the same file as
// a failed one.
func (l *line) isLeftBy(v *versionFile) bool {
	if len(v.Log) == 0 {
		return false
	}
	parent := v.Log[len(v.Log)-1]
	if replacedMs, isOwn := l.replacedMs[path.Base(parent.File)]; isOwn {
		isCommitted := hadoopName().MatchString(v.location)
		return isCommitted || (replacedMs > 0 && v.UpdatedMs-replacedMs > longestRace.Milliseconds())
	}
	return parent.TimestampMs > l.oldestMs || slices.ContainsFunc(v.Log, func(e logEntry) bool { return l.has(e.File) })
}
