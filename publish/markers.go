package publish

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/sluice-engine/sluice/commit"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/vfs"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan"
)

// An output of jobs that read only new files contains empty files, the markers, which name the version of its read list
// (package readlist). A job stages them and lists them in a manifest, like data files. So every recovery, also that of
// a released version, commits or undoes them together with the rows.
//
//	out/_sluice/read-<n>-<id>    the version marker; the one with the highest number counts
//	out/_sluice-read-<list>      the list marker
//
// The list marker is outside of the control directory, so that an overwrite by any version removes it. The names are
// durable.
const (
	versionPrefix = controlDir + "/read-"
	listPrefix    = controlDir + "-read-"
)

// VersionMarker returns the path below the output of the marker of a version.
func VersionMarker(v plan.ListVersion) string {
	return fmt.Sprintf("%s%d-%s", versionPrefix, v.Number, v.ID)
}

// ListMarker returns the path below the output of the marker of a list.
func ListMarker(list string) string { return listPrefix + list }

// IsListMarker reports whether a path below an output is that of a list marker.
func IsListMarker(rel string) bool {
	return strings.HasPrefix(rel, listPrefix) && !strings.Contains(rel, "/")
}

// HasListMarker reports whether a list marker is among some files of an output.
func HasListMarker(files []plan.OldFile) bool {
	return slices.ContainsFunc(files, func(f plan.OldFile) bool { return IsListMarker(f.Path) })
}

// NumRemoved returns the number of the files that a job removes, for its receipt. Markers do not count.
func NumRemoved(files []plan.OldFile) int64 {
	return int64(lists.Count(files, func(f plan.OldFile) bool { return !IsListMarker(f.Path) }))
}

// Markers are the committed markers of an output.
type Markers struct {
	Versions []plan.ListVersion // ascending
	Lists    []string           // ascending
	// Claimed reports that a job, which may be dead, has claimed the output.
	Claimed bool
}

// MarkersAmong returns the markers among some paths below an output.
func MarkersAmong(paths []string) Markers {
	var m Markers
	for _, rel := range paths {
		m.Claimed = m.Claimed || strings.HasPrefix(rel, controlDir+"/claim-")
		if IsListMarker(rel) {
			m.Lists = append(m.Lists, strings.TrimPrefix(rel, listPrefix))
		}
		text, ok := strings.CutPrefix(rel, versionPrefix)
		number, id, _ := strings.Cut(text, "-")
		n, err := strconv.ParseInt(number, 10, 64)
		if v := (plan.ListVersion{Number: n, ID: id}); ok && err == nil && n > 0 && id != "" && VersionMarker(v) == rel {
			m.Versions = append(m.Versions, v)
		}
	}
	slices.Sort(m.Lists)
	slices.SortFunc(m.Versions, func(a, b plan.ListVersion) int {
		return cmp.Or(cmp.Compare(a.Number, b.Number), cmp.Compare(a.ID, b.ID))
	})
	return m
}

// Newest returns the version that counts; the zero value if there is none.
func (m Markers) Newest() plan.ListVersion {
	if len(m.Versions) == 0 {
		return plan.ListVersion{}
	}
	return m.Versions[len(m.Versions)-1]
}

// Same reports whether both have the same markers.
func (m Markers) Same(o Markers) bool {
	return slices.Equal(m.Versions, o.Versions) && slices.Equal(m.Lists, o.Lists)
}

// Permit returns a conflict unless the output has the version for which a change was planned. A job that was suspended,
// or whose coordinator was, can find another one: its files may have been read in the meantime.
func (m Markers) Permit(out string, c *plan.ListChange) error {
	m.Versions = slices.DeleteFunc(slices.Clone(m.Versions), func(v plan.ListVersion) bool { return v == c.Version })
	if m.Newest() == c.Base && (c.Starts() || slices.Contains(m.Lists, c.List)) {
		return nil
	}
	return model.Failf(model.ReasonConflict,
		"another job has changed the output %s and its read list since this job was planned: run the job again", out)
}

// Outdated returns the paths of the markers that a committed change makes useless.
func (m Markers) Outdated(c *plan.ListChange) (paths []string) {
	if m.Newest() != c.Version {
		return nil // a later job has the output
	}
	for _, v := range m.Versions[:len(m.Versions)-1] {
		paths = append(paths, VersionMarker(v))
	}
	for _, list := range m.Lists {
		if list != c.List {
			paths = append(paths, ListMarker(list))
		}
	}
	return paths
}

// NewMarkers returns the paths of the markers that a change adds.
func NewMarkers(c *plan.ListChange) []string {
	if c.Starts() {
		return []string{VersionMarker(c.Version), ListMarker(c.List)}
	}
	return []string{VersionMarker(c.Version)}
}

// MarkerManifest returns the manifest of staged markers, and its reference in a staging directory. The name contains
// the checksum, so that a repeated step never changes a manifest that a record names.
func MarkerManifest(stage string, files []model.StagedFile) ([]byte, model.ManifestRef, error) {
	var b bytes.Buffer
	for _, f := range files {
		if err := json.NewEncoder(&b).Encode(f); err != nil {
			return nil, model.ManifestRef{}, err
		}
	}
	sum := crc32.Checksum(b.Bytes(), castagnoli)
	return b.Bytes(), model.ManifestRef{
		Path: filepath.Join(stage, fmt.Sprintf("markers-%08x.manifest.tmp", sum)), Bytes: int64(b.Len()), CRC: sum,
	}, nil
}

// WithMarkers returns the arguments of a step with the manifest of the markers, which step commit.Record has staged.
// The markers have no rows, so step commit.Check does not get them.
func WithMarkers(step commit.Step, a commit.StepArgs) commit.StepArgs {
	if a.Record.Markers.Path != "" && step != commit.Check && step != commit.Record {
		a.Manifests = append(slices.Clip(a.Manifests), a.Record.Markers)
	}
	return a
}

// ReadMarkers returns the markers of an output in a directory, without those of a job that has not committed.
func ReadMarkers(fsys vfs.FS, out string) (Markers, error) {
	if resolved, err := filepath.EvalSymlinks(out); err == nil {
		out = resolved
	}
	for range maxLists {
		paths, err := controlPaths(fsys, out)
		if m := MarkersAmong(paths); err != nil || !m.Claimed {
			return m, err
		}
		v := newView()
		if err := v.lookAt(fsys, out); err != nil {
			return Markers{}, err
		}
		again, err := controlPaths(fsys, out)
		if err != nil || slices.Equal(paths, again) {
			return MarkersAmong(slices.DeleteFunc(again,
				func(rel string) bool { return v.added[filepath.Join(out, rel)] })), err
		}
	}
	return Markers{}, KeepsChanging(out)
}

// controlPaths returns the paths of the markers and claims of an output, and of other files of Sluice.
func controlPaths(fsys vfs.FS, out string) (paths []string, err error) {
	for _, dir := range []string{controlDir, "."} {
		entries, err := fsys.ReadDir(filepath.Join(out, dir))
		if err != nil && !missing(err) && !errors.Is(err, unix.ENOTDIR) {
			return nil, model.Failf(model.ReasonIO, "listing the output %s: %w", out, err)
		}
		for _, e := range entries {
			if rel := filepath.Join(dir, e.Name()); !e.IsDir() && strings.HasPrefix(rel, controlDir) {
				paths = append(paths, rel)
			}
		}
	}
	return paths, nil
}

// stageMarkers stages the markers of a change, and returns their manifest.
func (l layout) stageMarkers(c *plan.ListChange) (model.ManifestRef, error) {
	var files []model.StagedFile
	for i, rel := range NewMarkers(c) {
		f := model.StagedFile{Staged: filepath.Join(l.stage(), fmt.Sprintf("marker-%d.tmp", i)), Final: rel}
		if err := vfs.ReplaceFile(l.fs, f.Staged, nil); err != nil {
			return model.ManifestRef{}, err
		}
		files = append(files, f)
	}
	b, ref, err := MarkerManifest(l.stage(), files)
	if err != nil {
		return ref, err
	}
	return ref, vfs.ReplaceFile(l.fs, ref.Path, b)
}

// permitList returns a conflict if a job with a read list may not commit.
func (l layout) permitList(c *plan.ListChange) error {
	if c == nil {
		return nil
	}
	paths, err := controlPaths(l.fs, l.out)
	if err != nil {
		return err
	}
	return MarkersAmong(paths).Permit(l.out, c)
}

// keepMarkers links the markers into the directory that is exchanged with the output, unless the job removes the list
// marker.
func (l layout) keepMarkers(remove []plan.OldFile) error {
	whole, err := l.exchanges()
	if err != nil || !whole || HasListMarker(remove) {
		return err
	}
	paths, err := controlPaths(l.fs, l.out)
	m := MarkersAmong(paths)
	if err != nil || len(m.Lists) == 0 || len(m.Versions) == 0 {
		return err
	}
	keep := []string{VersionMarker(m.Newest())}
	for _, list := range m.Lists {
		keep = append(keep, ListMarker(list))
	}
	for _, rel := range keep {
		err := l.fs.Link(filepath.Join(l.out, rel), filepath.Join(l.next(), rel))
		if err != nil && !errors.Is(err, fs.ErrExist) {
			if !cannotBe(err) {
				return err
			}
			return l.publishInPlace()
		}
	}
	return errors.Join(l.fs.SyncDir(l.nextControl()), l.fs.SyncDir(l.next()))
}

// removeOutdated removes the markers that a committed change makes useless.
func (l layout) removeOutdated(c *plan.ListChange) error {
	if c == nil {
		return nil
	}
	m, err := ReadMarkers(l.fs, l.out)
	for _, rel := range m.Outdated(c) {
		// In a directory with the sticky bit the marker of another user stays. Only the newest one counts.
		err = errors.Join(err, notIf(cannotBe, removeIfThere(l.fs, filepath.Join(l.out, rel))))
	}
	return err
}
