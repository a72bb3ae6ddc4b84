package storage

import (
	"cmp"
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/filenames"
)

// Found is a data file below an input.
type Found struct {
	Info
	// RelPath is the key relative to the input directory. For a pattern it is relative to the last directory without a
	// wildcard; for an input that is one object it is the last part of the key.
	RelPath string
}

// ControlDir is the directory in an output for the control objects of jobs.
const ControlDir = "_sluice"

// Finding has the contents of an input.
type Finding struct {
	Files []Found // ordered by key
	Empty []Found // empty data files
	// LeftOut are files that are not data by their names, such as those that are still being copied. Hidden files, such as
	// _SUCCESS, are not among them.
	LeftOut []Found
	// Outputs are directories below the input that have a ControlDir, or may have one. A job may be writing there.
	Outputs []string
	// Listed are the directories that were listed recursively. Hidden are the directories found there that readers of
	// data lakes ignore, such as _delta_log. All end with '/', except the root of the bucket.
	Listed, Hidden []string
	// Unwanted is the number of the objects that FindSome has left out.
	Unwanted int64

	wanted func(Info) bool // nil for all
}

// Find finds the data files of an input, by the same rules as for local inputs. An input is an object, a directory with
// everything below it, or a pattern (filenames.Pattern). Below a directory Find ignores files that are not data by
// their names (see Hidden) and empty objects. A pattern matches such names only if it begins or ends in the same way,
// as _* does. An object that is named as the input is always read, and a name that exists is not treated as a pattern.
//
// An input without data files is a *model.Failure of ReasonUser.
func (b *Bucket) Find(ctx context.Context, input string) (Finding, error) {
	return b.FindSome(ctx, input, nil)
}

// FindSome is Find for a caller that needs few of the files. Objects for which wanted returns false are only counted,
// and take no memory; it may be called concurrently. The result can still contain some of them. An input without files
// is no error. If wanted is nil, FindSome is Find.
func (b *Bucket) FindSome(ctx context.Context, input string, wanted func(Info) bool) (Finding, error) {
	f := Finding{wanted: wanted}
	if err := b.find(ctx, input, &f); err != nil {
		return f, failure(err)
	}
	slices.SortFunc(f.Files, func(x, y Found) int { return cmp.Compare(x.Key, y.Key) })
	f.Files = slices.CompactFunc(f.Files, func(x, y Found) bool { return x.Key == y.Key })
	slices.Sort(f.Outputs)
	f.Outputs = slices.Compact(f.Outputs)
	if wanted != nil {
		return f, nil
	}
	if len(f.Files) == 0 && len(f.LeftOut) > 0 {
		return f, model.Failf(model.ReasonUser, "input %s %w: %s", b.URL(input), model.ErrNoFiles,
			filenames.Notes([]string{b.URL(f.LeftOut[0].Key)})[0])
	}
	if len(f.Files) == 0 {
		return f, model.Failf(model.ReasonUser, "input %s %w", b.URL(input), model.ErrNoFiles)
	}
	return f, nil
}

func (b *Bucket) find(ctx context.Context, input string, f *Finding) error {
	err := b.objectOrDirectory(ctx, input, f)
	if err != nil || len(f.Files) > 0 || f.Unwanted > 0 || !strings.ContainsAny(input, filenames.Wildcards) {
		return err
	}
	base, rest := fixedPart(input)
	pattern, err := filenames.Parse(rest)
	if err != nil {
		return model.Failf(model.ReasonUser, "input %s: %w", b.URL(input), err)
	}
	return b.glob(ctx, base, pattern, f)
}

// objectOrDirectory finds the object with a name, or else the files below the directory with this name.
func (b *Bucket) objectOrDirectory(ctx context.Context, input string, f *Finding) error {
	dir := asDirectory(input)
	if dir == input {
		return b.below(ctx, dir, dir, filenames.Pattern{}, f)
	}
	listCtx, stop := context.WithCancel(ctx)
	defer stop()
	inDir := Finding{wanted: f.wanted}
	list := sync.OnceValue(func() error { return b.below(listCtx, dir, dir, filenames.Pattern{}, &inDir) })
	var early parallel.Group
	if path.Ext(input) == "" { // it is probably a directory, so the listing does not wait for the answer
		early.Go(list)
	}
	defer func() {
		stop()
		_ = early.Wait() // list returns the error again if it matters
	}()
	info, err := b.stat(ctx, input)
	switch {
	case err == nil:
		f.Files = []Found{{info, path.Base(input)}}
		return nil
	case IsKind(err, NotFound):
		err = list()
	case !IsKind(err, Denied):
		return err
	case list() == nil && (len(inDir.Files) > 0 || inDir.Unwanted > 0):
		err = nil // rights for a folder do not include its name without '/'
	}
	*f = inDir
	return err
}

// below lists the data files below a directory that a pattern matches; the zero pattern matches all. Their RelPath
// begins below base.
func (b *Bucket) below(ctx context.Context, dir, base string, pattern filenames.Pattern, f *Finding) error {
	all, unwanted, err := b.listSome(ctx, dir, f.wanted)
	if err != nil {
		return err
	}
	f.Unwanted += unwanted
	f.Files = slices.Grow(f.Files, len(all))
	f.Listed = append(f.Listed, dir)
	for _, info := range all {
		rel := strings.TrimPrefix(info.Key, dir)
		if class := pattern.Class(rel); class != filenames.Hidden {
			switch found := (Found{info, strings.TrimPrefix(info.Key, base)}); {
			case !pattern.Match(rel):
			case class != filenames.Data:
				f.LeftOut = append(f.LeftOut, found)
			case info.Size > 0:
				f.Files = append(f.Files, found)
			case !strings.HasSuffix(info.Key, "/") && !strings.HasSuffix(info.Key, "_$folder$"): // markers for directories
				f.Empty = append(f.Empty, found)
			}
			continue
		}
		if hidden, ok := hiddenDir(rel); ok && (len(f.Hidden) == 0 || f.Hidden[len(f.Hidden)-1] != dir+hidden) {
			f.Hidden = append(f.Hidden, dir+hidden)
		}
		if i := strings.Index("/"+rel, "/"+ControlDir+"/"); i >= 0 {
			if out := dir + rel[:i]; len(f.Outputs) == 0 || f.Outputs[len(f.Outputs)-1] != out {
				f.Outputs = append(f.Outputs, out)
			}
		}
	}
	return nil
}

// hiddenDir returns the part of a hidden path up to and including the first directory that readers ignore, with a '/'
// at the end.
func hiddenDir(rel string) (dir string, ok bool) {
	for i := range len(rel) {
		if rel[i] == '/' && filenames.Classify(rel[:i+1]) == filenames.Hidden {
			return rel[:i+1], true
		}
	}
	return "", false
}

// Outputs returns dir and the directories below it that have a ControlDir: a job is running there, or was interrupted.
// hidden are the directories below dir that readers ignore. Each ends with '/', except the root of the bucket.
func (b *Bucket) Outputs(ctx context.Context, dir string) (outs, hidden []string, err error) {
	var f Finding
	if err := b.below(ctx, asDirectory(dir), "", filenames.Pattern{}, &f); err != nil {
		return nil, nil, failure(err)
	}
	slices.Sort(f.Outputs)
	return slices.Compact(f.Outputs), f.Hidden, nil
}

// fixedPart returns the directory that contains all matches of a pattern, and the rest of the pattern.
func fixedPart(pattern string) (base, rest string) {
	i := strings.IndexAny(pattern, filenames.Wildcards)
	if i < 0 {
		return asDirectory(pattern), ""
	}
	i = strings.LastIndexByte(pattern[:i], '/') + 1
	return pattern[:i], pattern[i:]
}

// Ancestors returns the directories that contain an input, and the input itself, beginning with the root of the bucket.
// Each ends with '/', except the root.
func Ancestors(input string) []string {
	base, _ := fixedPart(input)
	dirs := []string{""}
	for i := range len(base) {
		if base[i] == '/' {
			dirs = append(dirs, base[:i+1])
		}
	}
	return dirs
}

// glob lists the data files that a pattern below base matches. It matches one directory level at a time, until "**".
func (b *Bucket) glob(ctx context.Context, base string, pattern filenames.Pattern, f *Finding) error {
	dirs := []string{base}
	for i, part := range pattern.Parts() {
		if part == filenames.AllLevels {
			return b.eachBelow(ctx, dirs, base, pattern.From(i), f)
		}
		last := i == len(pattern.Parts())-1
		next := make([]matches, len(dirs))
		err := parallel.Each(ctx, b.directoriesAtOnce(), len(dirs), func(d int) (err error) {
			next[d], err = b.level(ctx, dirs[d], part)
			return err
		})
		if err != nil {
			return err
		}
		dirs = nil
		for _, m := range next {
			dirs = append(dirs, m.dirs...)
			if last && !pattern.OnlyDirs() {
				f.Files = appendFound(f.Files, m.files, base)
				f.LeftOut = appendFound(f.LeftOut, m.leftOut, base)
			}
		}
		if !last {
			f.Outputs = append(f.Outputs, dirs...) // only the matches are listed there
		}
	}
	return b.eachBelow(ctx, dirs, base, filenames.Pattern{}, f)
}

// directoriesAtOnce is the number of the directories of a pattern that are listed side by side. It exceeds the limit of
// one listing, because most of them have less than a page.
func (b *Bucket) directoriesAtOnce() int { return 4 * b.cfg.ListParallel }

// eachBelow is below for several directories.
func (b *Bucket) eachBelow(ctx context.Context, dirs []string, base string, pattern filenames.Pattern,
	f *Finding) error {
	parts := make([]Finding, len(dirs))
	err := parallel.Each(ctx, b.directoriesAtOnce(), len(dirs), func(i int) error {
		parts[i].wanted = f.wanted
		return b.below(ctx, dirs[i], base, pattern, &parts[i])
	})
	if err != nil {
		return err
	}
	for i, part := range parts {
		f.Files = append(f.Files, part.Files...)
		f.Empty = append(f.Empty, part.Empty...)
		f.LeftOut = append(f.LeftOut, part.LeftOut...)
		f.Outputs = append(f.Outputs, part.Outputs...)
		f.Listed = append(f.Listed, part.Listed...)
		f.Hidden = append(f.Hidden, part.Hidden...)
		f.Unwanted += part.Unwanted
		parts[i] = Finding{}
	}
	return nil
}

func appendFound(to []Found, objects []Info, base string) []Found {
	for _, o := range objects {
		to = append(to, Found{o, strings.TrimPrefix(o.Key, base)})
	}
	return to
}

// matches are the contents of a directory that match a part of a pattern.
type matches struct {
	files, leftOut []Info
	dirs           []string
}

// level returns the objects and directories in one directory whose names match.
func (b *Bucket) level(ctx context.Context, dir, pattern string) (m matches, err error) {
	fixed := pattern
	if i := strings.IndexAny(pattern, filenames.Wildcards); i >= 0 {
		fixed = pattern[:i]
	}
	all, err := b.Level(ctx, dir+fixed)
	match := func(name string, isDir bool) (class filenames.Class, ok bool) {
		class = filenames.Of(name, isDir)
		if filenames.Of(pattern, isDir) != filenames.Data {
			class = filenames.Data
		}
		ok, _ = path.Match(pattern, name) // the pattern was checked
		return class, ok
	}
	for _, o := range all.Objects {
		class, ok := match(strings.TrimPrefix(o.Key, dir), false)
		switch {
		case !ok || o.Size == 0 || class == filenames.Hidden:
		case class == filenames.Data:
			m.files = append(m.files, o)
		default:
			m.leftOut = append(m.leftOut, o)
		}
	}
	for _, d := range all.Prefixes {
		if class, ok := match(strings.TrimSuffix(strings.TrimPrefix(d, dir), "/"), true); ok && class == filenames.Data {
			m.dirs = append(m.dirs, d)
		}
	}
	return m, err
}

// Level returns the objects and directories whose keys begin with prefix and have no '/' after it, except at the end of
// a directory.
func (b *Bucket) Level(ctx context.Context, prefix string) (all Page, err error) {
	req := ListRequest{Prefix: prefix, Delimiter: "/"}
	for more := true; more; {
		p, err := b.page(ctx, req)
		if err != nil {
			return Page{}, failure(err)
		}
		all.Objects, all.Prefixes = append(all.Objects, p.Objects...), append(all.Prefixes, p.Prefixes...)
		more, req.Token = p.More, p.Token
	}
	all.sort()
	return all, nil
}

// FirstEntries returns as many objects and directories of a directory as one request shows.
func (b *Bucket) FirstEntries(ctx context.Context, dir string) (Page, error) {
	p, err := b.page(ctx, ListRequest{Prefix: asDirectory(dir), Delimiter: "/"})
	if err != nil {
		return Page{}, failure(err)
	}
	return p, nil
}

// asDirectory returns the prefix of all keys below a directory.
func asDirectory(key string) string {
	if key == "" || strings.HasSuffix(key, "/") {
		return key
	}
	return key + "/"
}

// Hidden reports whether a path below an input is not read because of its name, see filenames.Class.
func Hidden(rel string) bool { return filenames.Classify(rel) != filenames.Data }
