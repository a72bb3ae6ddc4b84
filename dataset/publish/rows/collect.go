package rows

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"path"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/dataset/publish/commit"
	"github.com/sluice-engine/sluice/dataset/publish/remote"
	"github.com/sluice-engine/sluice/dataset/tableformat"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// unowned is the least time for which a directory without an owner file is kept: nothing shows whether its process
// runs.
const unowned = 24 * time.Hour

// Collect removes the rows of dead processes for outputs at and below a directory or URL. found are the directories
// with rows that are below it, and running are the jobs that write to these outputs.
func Collect(ctx context.Context, local vfs.FS, buckets remote.Buckets, dir string, found []string,
	running map[model.JobID]bool, s publish.Sweep) ([]publish.Leftover, error) {
	places, err := placesOf(ctx, local, buckets, dir, found)
	if err != nil {
		return nil, err
	}
	var left []publish.Leftover
	var errs []error
	for i, at := range places {
		l, err := collect(ctx, at, i >= len(found), dir, running, s)
		if l != nil {
			left = append(left, *l)
		}
		errs = append(errs, err)
	}
	return left, errors.Join(errs...)
}

// placesOf returns the found directories, and after them those next to dir, which may belong to other outputs.
func placesOf(ctx context.Context, local vfs.FS, buckets remote.Buckets, dir string,
	found []string) (places []place, err error) {
	u, isURL := storage.FromPath(dir)
	if !isURL {
		places = lists.Of(found, func(f string) place { return &directory{fs: local, dir: f} })
		parent := publish.AboveValues(dir)
		if parent == dir {
			return places, nil
		}
		entries, err := local.ReadDir(parent)
		if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		for _, e := range entries {
			if e.IsDir() && publish.IsRows(e.Name()) {
				places = append(places, &directory{fs: local, dir: path.Join(parent, e.Name())})
			}
		}
		return places, nil
	}
	bucket, err := buckets.Output(ctx, u)
	if err != nil {
		return nil, err
	}
	at := func(key string) place {
		u.Key = strings.Trim(key, "/")
		return &prefix{bucket: bucket, url: u}
	}
	places = lists.Of(found, at)
	key := "/" + strings.Trim(u.Key, "/")
	parent := publish.AboveValues(key)
	if parent == key {
		return places, nil
	}
	above := strings.Trim(parent, "/")
	if above != "" {
		above += "/"
	}
	near, err := bucket.List(ctx, above+publish.RowsPrefix)
	if storage.IsKind(err, storage.Denied) { // the rights end at the output, as those for a table can
		return places, nil
	}
	last := ""
	for _, o := range near {
		if name, _, isDir := strings.Cut(strings.TrimPrefix(o.Key, above), "/"); isDir && name != last &&
			publish.IsRows(name) {
			last = name
			places = append(places, at(above+name))
		}
	}
	return places, err
}

// collect handles one directory. With foreign it may belong to an output outside of dir, and is then ignored.
func collect(ctx context.Context, at place, foreign bool, dir string, running map[model.JobID]bool,
	s publish.Sweep) (*publish.Leftover, error) {
	text, _, err := readOwner(ctx, at)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	var o owner
	owned := err == nil && json.Unmarshal(text, &o) == nil && o.Out != ""
	if foreign && (!owned || !tableformat.Within(dir, o.Out)) {
		return nil, nil
	}
	c, err := at.look(ctx)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil // its job has just ended
	}
	if err != nil {
		return nil, err
	}
	left := &publish.Leftover{Out: o.Out, Job: o.Job, Rows: at.path(), Files: c.files, Bytes: c.bytes, Seen: c.changed,
		Fate: publish.FateAlive}
	if !owned {
		left.Out = left.Rows[:strings.LastIndexByte(left.Rows, '/')]
		s.OlderThan = max(s.OlderThan, unowned)
	} else if alive, err := o.Process.Alive(ctx, func() (string, error) {
		_, version, err := readOwner(ctx, at)
		if errors.Is(err, fs.ErrNotExist) {
			return "", nil
		}
		return version, err
	}); err != nil || alive || running[o.Job] {
		return left, err
	}
	left.Fate = s.FateOf(commit.Facts{}, left.Seen)
	if left.Fate != publish.FateRemoved || s.DryRun {
		return left, nil
	}
	return left, at.remove(ctx)
}
