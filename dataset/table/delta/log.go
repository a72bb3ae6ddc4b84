package delta

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish/readfs"
	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// The names in a table.
const (
	logDir         = "_delta_log"
	sidecarDir     = "_sidecars"
	lastCheckpoint = "_last_checkpoint"
)

// The endings of the names of a version's files.
const (
	commitEnding     = ".json"
	checksumEnding   = ".crc"
	checkpointEnding = ".checkpoint.parquet"
)

const versionDigits = 20

func versionName(version int64, ending string) string {
	return fmt.Sprintf("%0*d%s", versionDigits, version, ending)
}

func (t *Table) inLog(name string) string { return join(t.root, logDir, name) }

// commitFile is a commit in the log, or its checksum file.
type commitFile struct {
	version  int64
	size     int64 // -1 if it is not known
	etag     string
	modified time.Time
}

// checkpoint is a complete checkpoint.
type checkpoint struct {
	version  int64
	parts    []logFile
	modified time.Time
}

// listing has the commits, the checkpoints and the checksum files of a log, ordered by version.
type listing struct {
	commits     []commitFile
	checkpoints []checkpoint
	checksums   []commitFile
}

var (
	singleCheckpoint = regexp.MustCompile(`^\.checkpoint\.(parquet|[0-9a-fA-F-]{36}\.(json|parquet))$`)
	checkpointPart   = regexp.MustCompile(`^\.checkpoint\.(\d{10})\.(\d{10})\.parquet$`)
)

// list lists the log. It does not use _last_checkpoint, which can be outdated or name an incomplete checkpoint.
func (t *Table) list(ctx context.Context) (*listing, error) {
	entries, err := t.store.List(ctx, join(t.root, logDir), "0")
	if err != nil {
		return nil, t.unreadable(join(t.root, logDir), err)
	}
	l := &listing{}
	parts := map[string][]logFile{} // by version and number of parts
	for _, e := range entries {
		if len(e.Name) <= versionDigits {
			continue
		}
		version, err := strconv.ParseInt(e.Name[:versionDigits], 10, 64)
		file := logFile{t.inLog(e.Name), e.Size, e.ETag}
		switch ending := e.Name[versionDigits:]; {
		case err != nil:
		case ending == commitEnding:
			l.commits = append(l.commits, commitFile{version, e.Size, e.ETag, e.Modified})
		case ending == checksumEnding:
			l.checksums = append(l.checksums, commitFile{version, e.Size, e.ETag, e.Modified})
		case e.Size == 0: // a checkpoint whose writer has just begun, or has failed
		case singleCheckpoint.MatchString(ending):
			l.checkpoints = append(l.checkpoints, checkpoint{version, []logFile{file}, e.Modified})
		case checkpointPart.MatchString(ending):
			numbers := checkpointPart.FindStringSubmatch(ending)
			set := e.Name[:versionDigits] + numbers[2]
			if numbers[1] == fmt.Sprintf("%010d", len(parts[set])+1) {
				parts[set] = append(parts[set], file)
				if numbers[1] == numbers[2] {
					l.checkpoints = append(l.checkpoints, checkpoint{version, parts[set], e.Modified})
				}
			}
		}
	}
	return l, nil
}

// noVersion is the version of a table that does not exist.
const noVersion = -1

// newest returns the newest version, or noVersion.
func (l *listing) newest() int64 {
	newest := int64(noVersion)
	if n := len(l.commits); n > 0 {
		newest = l.commits[n-1].version
	}
	if n := len(l.checkpoints); n > 0 {
		newest = max(newest, l.checkpoints[n-1].version)
	}
	return newest
}

// after returns the commits after a version, up to the last one.
func (l *listing) after(version, last int64) []commitFile {
	position := func(version int64) int {
		i, _ := slices.BinarySearchFunc(l.commits, version, func(c commitFile, version int64) int {
			return cmp.Compare(c.version, version)
		})
		return i
	}
	return slices.Clip(l.commits[position(min(version, last)+1):position(last+1)])
}

// consecutive is after for a caller that needs all commits. missing is the first version without one, or noVersion.
func (l *listing) consecutive(version, last int64) (commits []commitFile, missing int64) {
	commits = l.after(version, last)
	for i := range last - version {
		if i == int64(len(commits)) || commits[i].version != version+1+i {
			return nil, version + 1 + i
		}
	}
	return commits, noVersion
}

// segment returns the files that make up a version. The checkpoint has no parts if the commits begin with version 0.
func (l *listing) segment(version int64) (base checkpoint, commits []commitFile, missing int64) {
	base.version = noVersion
	for _, c := range l.checkpoints {
		if c.version <= version {
			base = c
		}
	}
	commits, missing = l.consecutive(base.version, version)
	return base, commits, missing
}

// readCommits calls visit for each action of the commits, in their order. Small commits are read ahead, because in a
// bucket each takes a round trip.
func (t *Table) readCommits(ctx context.Context, commits []commitFile, visit func(commitFile, *action) error) error {
	for len(commits) > 0 {
		files := t.aheadOf(commits)
		ahead, err := t.readSmall(ctx, files)
		if err != nil {
			return err
		}
		batch := commits[:len(files)]
		commits = commits[len(files):]
		for i, c := range batch {
			location := files[i].location
			each := func(a *action) error { return visit(c, a) }
			if ahead[i] == nil {
				err = t.readJSON(ctx, location, each)
			} else {
				err = t.visiting(location, each, func(each func(*action) error) error {
					return decodeActions(bytes.NewReader(ahead[i]), each)
				})
			}
			if err != nil {
				return err
			}
		}
	}
	return nil
}

// readJSON calls visit for each action of a file of any size.
func (t *Table) readJSON(ctx context.Context, location string, visit func(*action) error) error {
	const requestBytes = 4 << 20
	return t.visiting(location, visit, func(visit func(*action) error) error {
		f, size, err := t.store.Open(ctx, location)
		if err != nil {
			return err
		}
		r := bufio.NewReaderSize(io.NewSectionReader(f, 0, size), int(min(size, requestBytes)))
		return errors.Join(decodeActions(r, visit), f.Close())
	})
}

// readCheckpoint calls visit for the actions in a part of a checkpoint, or in a sidecar. It may omit those that are not
// in the columns.
func (t *Table) readCheckpoint(ctx context.Context, part logFile, columns []string,
	visit func(*action) error) error {
	location := part.location
	if strings.HasSuffix(location, commitEnding) {
		return t.readJSON(ctx, location, visit)
	}
	return t.visiting(location, visit, func(visit func(*action) error) error {
		if err := t.store.Guard.CheckInput(location); err != nil {
			return err
		}
		f, err := parquet.Open(t.kept.fileSystem(readfs.New(ctx, t.store.FS, t.store.Buckets), part), location)
		if err != nil {
			return err
		}
		return errors.Join(decodeCheckpoint(ctx, f, columns, visit), f.Close())
	})
}

// visiting reads a file with read. It returns an error of visit unchanged, and classifies the others and the
// flaws of actions.
func (t *Table) visiting(location string, visit func(*action) error, read func(func(*action) error) error) error {
	var stopped error
	err := read(func(a *action) error {
		a.flaw = t.unreadable(location, a.flaw)
		stopped = visit(a)
		return stopped
	})
	if stopped != nil {
		return stopped
	}
	return t.unreadable(location, err)
}

// errEnough ends the reading of a file.
var errEnough = errors.New("no more actions are needed")

// readInfo returns the provenance of a commit, which is empty if it has none. The error is fs.ErrNotExist if the log
// lacks the commit.
func (t *Table) readInfo(ctx context.Context, version int64) (info commitInfo, err error) {
	err = t.readJSON(ctx, t.inLog(versionName(version, commitEnding)), func(a *action) error {
		if a.CommitInfo == nil {
			return nil
		}
		info = a.info()
		return errEnough
	})
	if errors.Is(err, errEnough) {
		return info, nil
	}
	return info, err
}

// unreadable returns the failure for an error with a file of the log, and nil for nil. A file that is damaged, missing
// or forbidden refuses the table.
func (t *Table) unreadable(location string, err error) error {
	const advice = "restore the file from a backup"
	if err == nil {
		return nil
	}
	failure := model.AsFailure(err, model.ReasonIO)
	switch {
	case errors.Is(err, errDamaged):
		return t.refuse("%s %w; %s", location, err, advice)
	case errors.Is(err, fs.ErrNotExist):
		return model.Failf(model.ReasonUser, "the Delta table %s is refused: %s: %w; %s", t.root, location,
			errNotInLog, advice)
	case errors.Is(err, fs.ErrPermission):
		return t.refuse("%w", err)
	case failure.Reason == model.ReasonInput:
		return t.refuse("%w; %s", err, advice)
	}
	return failure
}

// gap returns the failure for a log that lacks a commit.
func (t *Table) gap(version int64) error {
	return t.refuse("its log has a gap: %s is missing, and no checkpoint replaces it; restore the file from a backup",
		t.inLog(versionName(version, commitEnding)))
}

func (t *Table) absent() error {
	return model.Failf(model.ReasonUser, "%s has no commit in %s: %w", t.root, logDir, table.ErrNoTable)
}
