package work

import (
	"bytes"
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path"
	"slices"
	"strings"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/file"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/lists"
)

// neighbour is another program that reads and changes the mart, without the code of Sluice. A row is an id, which also
// determines its partition.
type neighbour interface {
	read() []int
	// add adds rows of one partition.
	add(ids ...int)
	// rename moves rows into another file.
	rename(r *rand.Rand)
	// replace removes some rows of one partition, and returns them. It adds those of with, which may return none.
	replace(r *rand.Rand, with func(part int) []int) []int
}

const numParts = 3

func dirOf(id int) string { return fmt.Sprintf("part=p%d", id%numParts) }

// parquetOf returns a file with the columns id and n.
func (w *world) parquetOf(ids ...int) string {
	column := func(name string) schema.Node { return schema.NewInt64Node(name, arrowparquet.Repetitions.Optional, -1) }
	root := schema.MustGroup(schema.NewGroupNode("schema", arrowparquet.Repetitions.Required,
		schema.FieldList{column("id"), column("n")}, -1))
	var b bytes.Buffer
	f := file.NewParquetWriter(&b, root)
	group, err := f.AppendRowGroupChecked()
	w.must(err)
	for range root.NumFields() {
		c, err := group.NextColumn()
		w.must(err)
		values := lists.Of(ids, func(id int) int64 { return int64(id) })
		_, err = c.(*file.Int64ColumnChunkWriter).WriteBatch(values, slices.Repeat([]int16{1}, len(ids)), nil)
		w.must(err)
	}
	w.must(f.Close())
	return b.String()
}

// columnOf returns the values of a column without nulls.
func columnOf[T any](w *world, content, name string) (all []T) {
	f, err := file.NewParquetReader(strings.NewReader(content))
	w.must(err)
	for i := range f.NumRowGroups() {
		c, err := f.RowGroup(i).Column(f.MetaData().Schema.ColumnIndexByName(name))
		w.must(err)
		rows := f.RowGroup(i).NumRows()
		values := make([]T, rows)
		_, n, err := c.(interface {
			ReadBatch(int64, []T, []int16, []int16) (int64, int, error)
		}).ReadBatch(rows, values, make([]int16, rows), nil)
		w.must(err)
		all = append(all, values[:n]...)
	}
	return all
}

// idsIn returns the rows of some files of the mart, which must be in the directories of their partitions.
func (w *world) idsIn(files ...string) (ids []int) {
	for _, name := range files {
		for _, id := range columnOf[int64](w, w.get(name), "id") {
			ids = append(ids, int(id))
			if path.Base(path.Dir(name)) != dirOf(int(id)) {
				w.Fatalf("%s has the id %d", name, id)
			}
		}
	}
	return ids
}

func pick[T any](r *rand.Rand, all []T) T { return all[r.IntN(len(all))] }

// fileNeighbour changes plain files.
type fileNeighbour struct {
	*world
	// running is the UUID of the job that runs. In a bucket its files are visible before its commit.
	running string
	// written has the content of the files that the neighbour has written.
	written map[string]string
}

func newFileNeighbour(w *world) *fileNeighbour {
	return &fileNeighbour{world: w, written: map[string]string{}}
}

func (n *fileNeighbour) data() []string {
	return slices.DeleteFunc(n.files("mart/"), func(name string) bool {
		return !strings.HasSuffix(name, ".parquet") || (n.running != "" && strings.Contains(name, n.running))
	})
}

func (n *fileNeighbour) read() []int { return n.idsIn(n.data()...) }

func (n *fileNeighbour) write(name, content string) {
	n.put(name, content)
	n.written[name] = content
}

func (n *fileNeighbour) newName(id int) string {
	return fmt.Sprintf("mart/%s/other-%010d.parquet", dirOf(id), len(n.written))
}

func (n *fileNeighbour) add(ids ...int) { n.write(n.newName(ids[0]), n.parquetOf(ids...)) }

func (n *fileNeighbour) rename(r *rand.Rand) {
	name := pick(r, n.data())
	n.write(n.newName(n.idsIn(name)[0]), n.get(name))
	n.remove(name)
}

func (n *fileNeighbour) replace(r *rand.Rand, with func(int) []int) []int {
	name := pick(r, n.data())
	old := n.idsIn(name)
	n.remove(name)
	if ids := with(old[0] % numParts); len(ids) > 0 {
		n.write(name, n.parquetOf(ids...))
	}
	return old
}

// deltaNeighbour writes commits of Delta.
type deltaNeighbour struct{ *fileNeighbour }

func (n deltaNeighbour) commits() []string {
	return slices.DeleteFunc(n.files("mart/_delta_log/0"), func(name string) bool { return path.Ext(name) != ".json" })
}

func (n deltaNeighbour) live() []string {
	live := map[string]bool{}
	for _, name := range n.commits() {
		for line := range strings.Lines(n.get(name)) {
			var a struct{ Add, Remove *struct{ Path string } }
			n.must(json.Unmarshal([]byte(line), &a))
			if a.Add != nil {
				live["mart/"+a.Add.Path] = true
			} else if a.Remove != nil {
				delete(live, "mart/"+a.Remove.Path)
			}
		}
	}
	return slices.Sorted(maps.Keys(live))
}

// commit removes a file, unless its name is "", and adds one if there are ids. It records no statistics.
func (n deltaNeighbour) commit(removed string, ids []int, changesRows bool) {
	text := `{"commitInfo":{"operation":"WRITE"}}` + "\n"
	action := func(kind, name string) {
		text += fmt.Sprintf(`{%q:{"path":%q,"partitionValues":{"part":%q},"size":%d,"modificationTime":1,"dataChange":%t}}`,
			kind, strings.TrimPrefix(name, "mart/"), strings.TrimPrefix(path.Dir(name), "mart/part="), len(n.get(name)),
			changesRows) + "\n"
	}
	if removed != "" {
		action("remove", removed)
	}
	if len(ids) > 0 {
		name := n.newName(ids[0])
		n.write(name, n.parquetOf(ids...))
		action("add", name)
	}
	n.write(fmt.Sprintf("mart/_delta_log/%020d.json", len(n.commits())), text)
}

func (n deltaNeighbour) read() []int    { return n.idsIn(n.live()...) }
func (n deltaNeighbour) add(ids ...int) { n.commit("", ids, true) }

func (n deltaNeighbour) rename(r *rand.Rand) {
	name := pick(r, n.live())
	n.commit(name, n.idsIn(name), false)
}

func (n deltaNeighbour) replace(r *rand.Rand, with func(int) []int) []int {
	name := pick(r, n.live())
	old := n.idsIn(name)
	n.commit(name, with(old[0]%numParts), true)
	return old
}

// icebergNeighbour changes a table with iceberg-go, and removes rows by position deletes.
type icebergNeighbour struct {
	*world
	table *icebergtest.Table
}

func (n icebergNeighbour) read() (ids []int) {
	content := func(location string) string {
		b, err := os.ReadFile(icebergtest.Local(location))
		n.must(err)
		return string(b)
	}
	data, deletes := n.table.Entries()
	deleted := map[string][]int64{}
	for _, e := range deletes {
		b := content(e.DataFile().FilePath())
		positions := columnOf[int64](n.world, b, "pos")
		for i, name := range columnOf[arrowparquet.ByteArray](n.world, b, "file_path") {
			deleted[string(name)] = append(deleted[string(name)], positions[i])
		}
	}
	for _, e := range data {
		name := e.DataFile().FilePath()
		for i, id := range columnOf[int32](n.world, content(name), "id") {
			if !slices.Contains(deleted[name], int64(i)) {
				ids = append(ids, int(id))
			}
		}
	}
	slices.Sort(ids)
	return ids
}

func (n icebergNeighbour) add(ids ...int) {
	n.table.Append(lists.Of(ids, func(id int) icebergtest.Row {
		return icebergtest.Row{icebergtest.ID: id, icebergtest.Part: fmt.Sprintf("p%d", id%numParts)}
	}))
}

func (n icebergNeighbour) rename(r *rand.Rand) {
	n.add(n.replace(r, func(int) []int { return nil })...)
}

func (n icebergNeighbour) replace(r *rand.Rand, with func(int) []int) []int {
	id := pick(r, n.read())
	n.table.Delete(id)
	if ids := with(id % numParts); len(ids) > 0 {
		n.add(ids...)
	}
	return []int{id}
}
