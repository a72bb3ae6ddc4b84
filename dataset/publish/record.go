package publish

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// record is the publish record: the files that the job adds and removes.
type record struct {
	Job       model.JobID         `json:"job"`
	Side      string              `json:"side"`      // see model.TextOfPath
	Manifests []model.ManifestRef `json:"manifests"` // list the files to add
	Remove    []layout.OldFile    `json:"remove"`
	// Compaction is commit.StepArgs.Compacts, for the process that finishes the publication.
	Compaction bool `json:"compaction,omitempty"`
	// ChangesRows is that of layout.Replacement, for the same process.
	ChangesRows bool `json:"changes_rows,omitempty"`
	// Rewrites reports that new files get the access of old ones, before the commit point.
	Rewrites bool `json:"rewrites,omitempty"`
	// ReusesNames reports that new files can have the names of old ones. None is in the output before the commit point.
	ReusesNames bool `json:"reuses_names,omitempty"`
	// OldNames are given back when the old files are gone.
	OldNames []oldName `json:"old_names,omitempty"`
}

// sparesWriters is commit.StepArgs.SparesWriters.
func (r *record) sparesWriters() bool { return r.Compaction || r.ChangesRows }

// writeRecord is step 1: it writes the publish record.
func (l places) writeRecord(ctx context.Context, a commit.StepArgs, measure MeasureFunc) (commit.StepResult, error) {
	var added []model.StagedFile
	err := eachStaged(l.fs, a.Manifests, func(f model.StagedFile) error {
		added = append(added, model.StagedFile{Final: f.Final, Rows: f.Rows, Bytes: f.Bytes})
		return nil
	})
	if err != nil {
		return commit.StepResult{}, err
	}
	// These checks precede the record, so that a refusal has nothing to undo.
	if err := l.checkNames(a.Conf.Spec.FileName, added, a.Replacement.Files); err != nil {
		return commit.StepResult{}, err
	}
	if err := l.refuseLinks(&a.Replacement); err != nil {
		return commit.StepResult{}, err
	}
	r := record{Job: l.job, Side: model.TextOfPath(l.side), Manifests: a.Manifests, Compaction: a.Compacts(),
		ChangesRows: a.Replacement.ChangesRows, ReusesNames: a.Replacement.Names != ""}
	r.Rewrites = replacesData(&a.Replacement)
	removed, err := Removed(a, added)
	if err != nil {
		return commit.StepResult{}, err
	}
	paths, err := l.newMarkers(a, added, removed)
	if err != nil {
		return commit.StepResult{}, err
	}
	res, err := measure.Result(ctx, a, removed, added)
	if err != nil {
		return commit.StepResult{}, err
	}
	r.Remove, r.OldNames = Recorded(removed), oldNamesOf(&a, Finals(added))
	if err := MayReplace(l.out, r.Remove); err != nil {
		return commit.StepResult{}, err
	}
	var markers model.ManifestRef
	if len(paths) > 0 {
		// Markers are staged like data files, so that one commit publishes both.
		if markers, err = l.stageMarkers(paths); err != nil {
			return commit.StepResult{}, err
		}
		r.Manifests = append(slices.Clip(r.Manifests), markers)
	}
	b, err := json.Marshal(r)
	if err != nil {
		return commit.StepResult{}, err
	}
	if err := vfs.ReplaceFile(l.fs, l.record(), b); err != nil {
		return commit.StepResult{}, err
	}
	res.Record = commit.RecordRef{Path: l.record(), Bytes: int64(len(b)),
		CRC: crc32.Checksum(b, castagnoli), Markers: markers}
	return res, nil
}

// findRecord reads the publish record. It returns nil if there is none, or none any more.
func (l places) findRecord() (*record, error) { return readRecord(l.fs, l.record()) }

// readRecord returns nil if the file does not exist.
func readRecord(fsys vfs.FS, path string) (*record, error) {
	b, err := vfs.ReadFile(fsys, path, maxControlFile)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	var r record
	err = json.Unmarshal(b, &r)
	if err == nil {
		err = model.PathsOfText(&r.Side)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return &r, nil
}

// ParseManifest reads a manifest, which has one JSON object per line. Final names must be below the output.
func ParseManifest(b []byte) ([]model.StagedFile, error) {
	var files []model.StagedFile
	err := eachLine(bytes.NewReader(b), func(f model.StagedFile) error {
		files = append(files, f)
		return nil
	})
	return files, err
}

func eachLine(r io.Reader, do func(model.StagedFile) error) error {
	lines := bufio.NewReaderSize(r, 64<<10)
	for n := 1; ; n++ {
		line, err := lines.ReadBytes('\n')
		if len(line) == 0 && errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		var f model.StagedFile
		if err := json.Unmarshal(line, &f); err != nil {
			return fmt.Errorf("manifest line %d: %w", n, err)
		}
		if !filepath.IsLocal(f.Final) || !filepath.IsAbs(f.Staged) || f.Bytes < 0 || f.Rows < 0 {
			return fmt.Errorf("manifest line %d: %q is not a file below the output", n, f.Final)
		}
		if err := do(f); err != nil {
			return err
		}
	}
}

// eachStaged calls do for the staged files of some attempts, one after another: a job may have a million. Nothing is
// done for the files of a damaged manifest.
func eachStaged(fsys vfs.FS, manifests []model.ManifestRef, do func(model.StagedFile) error) error {
	for _, m := range manifests {
		if err := readManifest(fsys, m, do); err != nil {
			return err
		}
	}
	return nil
}

// StagedFiles returns the staged files in some local manifests.
func StagedFiles(fsys vfs.FS, manifests []model.ManifestRef) (all []model.StagedFile, err error) {
	err = eachStaged(fsys, manifests, func(f model.StagedFile) error {
		all = append(all, f)
		return nil
	})
	return all, err
}

func readManifest(fsys vfs.FS, m model.ManifestRef, do func(model.StagedFile) error) (err error) {
	f, err := fsys.Open(m.Path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, f.Close()) }()
	follow(f, m.Bytes)
	sum := crc32.New(castagnoli)
	n, err := io.Copy(sum, f)
	if err != nil {
		return err
	}
	if n != m.Bytes || sum.Sum32() != m.CRC {
		return model.Failf(model.ReasonCorruption,
			"manifest %s is damaged: its length or checksum differs from the reported one", m.Path)
	}
	follow(f, m.Bytes)
	return eachLine(io.NewSectionReader(f, 0, m.Bytes), do)
}

// follow has a remote file fetched ahead. Otherwise each small read of a large one would take a round trip.
func follow(f vfs.File, size int64) {
	if remote, ok := f.(vfs.Remote); ok {
		remote.Follow(vfs.Range{Bytes: size})
	}
}

// Files returns the files that a job adds, by name. It can be called until step commit.Finish.
func (p *Publisher) Files(a commit.StepArgs) ([]model.FileReceipt, error) {
	var out []model.FileReceipt
	err := eachStaged(p.FS, a.Manifests, func(f model.StagedFile) error {
		out = append(out, model.FileReceipt{Path: f.Final, Rows: f.Rows, Bytes: f.Bytes})
		return nil
	})
	if err != nil {
		return nil, err
	}
	lasting := lastingNames(&a, lists.Of(out, func(f model.FileReceipt) string { return f.Path }))
	for i := range out {
		out[i].Path = lasting(out[i].Path)
	}
	slices.SortFunc(out, func(a, b model.FileReceipt) int { return strings.Compare(a.Path, b.Path) })
	return out, nil
}

// Finals returns the names of files relative to the output.
func Finals(files []model.StagedFile) []string {
	return lists.Of(files, func(f model.StagedFile) string { return f.Final })
}

// Added returns the paths below the output of the files that a job adds. It can be called until step commit.Finish.
func (p *Publisher) Added(_ context.Context, a commit.StepArgs) ([]string, error) {
	return places{fs: p.FS}.added(a.Manifests)
}

// added returns the final names of a job's files.
func (l places) added(manifests []model.ManifestRef) ([]string, error) {
	var names []string
	err := eachStaged(l.fs, manifests, func(f model.StagedFile) error {
		names = append(names, f.Final)
		return nil
	})
	return names, err
}
