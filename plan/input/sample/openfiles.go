package sample

import (
	"errors"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// open opens a file and reads it with the job's schema.
func (r *Reader) open(file int) (*unify.File, error) {
	listed := &r.Schema.Input.Files[file]
	f, err := parquet.Open(r.FS, listed.Path)
	if err != nil {
		return nil, err
	}
	c := &model.SplitChunk{RelPath: listed.RelPath, FromPath: listed.FromPath, Table: listed.Table,
		Rewritten: listed.Rewritten}
	as, err := r.bind(f, c, r.Schema.Columns)
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return as, nil
}

// bind returns the file of a chunk as a task reads it with a schema, but with the rows that a table has deleted.
func (r *Reader) bind(f *parquet.File, c *model.SplitChunk, want *schema.Schema) (as *unify.File, err error) {
	asked := r.Job.Asked()
	own, declarations := f.Schema(), declared.Columns(nil)
	var renames model.Renames
	if c.Rewritten {
		own, declarations, err = asked.NameBranches(own, r.Schema.Declared.Before)
	} else if c.Table == nil {
		renames = r.Job.Renames()
		own, err = unify.Renamed(own, renames)
	}
	switch {
	case err != nil:
	case c.Table != nil:
		as, err = r.Schema.Input.Table.BindAs(f, c.Table, want)
	default:
		as, err = unify.NewFileAs(f, own, want, renames, c.RelPath, c.FromPath...)
	}
	if err == nil {
		err = as.ToTable(want, r.Schema.RulesForRows(), f.Name())
	}
	if err != nil {
		return nil, err
	}
	as.Apply(asked, declarations)
	if c.Rewritten {
		as.NullWords()
	}
	if c.Table == nil {
		r.Schema.Target.Convert(as)
	}
	if !c.Rewritten {
		as.Derive(want, r.Schema.Derived, r.Schema.Recomputed)
	}
	return as, nil
}

// openedFiles opens files in order, some of them in advance, so that requests to an object store overlap.
type openedFiles struct {
	reader *Reader
	leaf   int // the leaf whose dictionaries are read
	next   int // the file that is opened next
	ahead  []chan openedFile
}

type openedFile struct {
	index int
	file  *unify.File
	err   error
}

// open returns a file that follows the last returned one. The caller closes it.
func (o *openedFiles) open(file int) (*unify.File, error) {
	for {
		for ; o.next < len(o.reader.Schema.Input.Files) && len(o.ahead) < footers.FilesAtOnce; o.next++ {
			c := make(chan openedFile, 1)
			i := o.next
			o.ahead = append(o.ahead, c)
			go func() {
				f := openedFile{index: i}
				defer func() { c <- f }()
				defer parallel.Recover(&f.err)
				f.file, f.err = o.reader.open(i)
				if f.err == nil && f.file.Source(o.leaf) >= 0 {
					f.file.PinDictionaries(f.file.Source(o.leaf))
				}
			}()
		}
		f := <-o.ahead[0]
		o.ahead = o.ahead[1:]
		if f.index == file {
			return f.file, f.err
		}
		f.close()
	}
}

// close closes the files that were opened in advance.
func (o *openedFiles) close() {
	for _, c := range o.ahead {
		f := <-c
		f.close()
	}
}

// close closes a file that no caller has received.
func (f *openedFile) close() {
	if f.file != nil {
		_ = f.file.Close()
	}
}
