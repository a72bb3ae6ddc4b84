package unify

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/declared"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
)

// Dataset is an output to which a job adds rows; empty if it does not.
type Dataset struct {
	Dir   string
	Widen string // how to give a column a wider type; for a table, the command that needs only --type
	// PartitionBy are the partition columns, which cannot get a wider type.
	PartitionBy []string
	// Rewritten states that the file belongs to the dataset, and is written again with wider types.
	Rewritten bool
	// Lent states that Dir is a neighbour of the output, so that only another job can give a column a wider type.
	Lent bool
	// Command is that in Widen, if the dataset is lent.
	Command string
	// Computed states that the rows are the result of a query or a command.
	Computed bool
	Table    *model.TableWriting // nil unless the output is a table
}

// DatasetOf returns the output of a job.
func DatasetOf(conf *model.JobConf) Dataset {
	d := Dataset{Dir: conf.TypesOf, Widen: conf.Widen, Lent: conf.Lent, Command: conf.WidenCommand,
		PartitionBy: conf.Partitioning.PartitionBy}
	if conf.ToTable != nil { // also a new table has types of its own
		d.Dir, d.Table = cmp.Or(d.Dir, conf.Spec.Out), conf.ToTable
	}
	return d
}

// Mapping describes how the leaves of one schema are created from those of another.
type Mapping struct {
	// Dataset is the one whose types the wanted schema has, for messages about values that do not fit them.
	Dataset Dataset

	leaves []leaf         // nil if the schemas are equal
	file   *schema.Schema // nil if leaves is
	// renames are those of NewInputMapping.
	renames model.Renames
	// maxLengths has the most characters of the values in some leaves.
	maxLengths map[int]int
	// hasDeletes is that of model.TableWriting.
	hasDeletes bool
	// replaced refers to leaves that follow those of the wanted schema.
	replaced []Replaced
}

// leaf describes how a leaf of the wanted schema is created.
type leaf struct {
	column *schema.Column
	// source is the leaf of the file that is read, or -1 if there is none. Then every row has the value constant, or
	// null if constant is nil, and the definition level def.
	source   int
	from     *schema.Column // the source, if the leaf has its values
	constant []byte
	def      uint8
	// defs contains the definition level for each definition level of the source; nil if they are equal.
	defs []uint8
	// refused are the definition levels of the source that stand for null where the wanted schema requires a value.
	refused []uint8
	convert converter
	fits    func(v []byte) bool // reports whether a value can be converted; nil if all can
	// times is set if convert depends only on the step of a time.
	times *hive.Times
	unfit string // the error text of a Step for a value that cannot be converted
	// misfit returns why a conversion of Apply refuses a value; nil for other leaves.
	misfit func(v []byte) error
	// missing means that the file does not have the leaf. The source is read only to determine where the groups that
	// contain the leaf exist, and it has the value constant there. Slots with a repetition level above rep are ignored.
	missing bool
	rep     uint8
	// nulls means that the source must not have any value: the schema was merged on the assumption that the column is
	// empty.
	nulls bool
	// objects means that the source may have the value EmptyObject nevertheless, which becomes a group without values.
	objects bool
	// printed means that the values are converted to or from text, or by a unit, so the bounds of
	// the source do not apply.
	printed bool
	// inherited replaces the nulls of a flat leaf of INT64; nil for most leaves.
	inherited *inherited
	// lacked is the outermost node above the leaf, or the leaf itself, that the file does not have; nil if none.
	lacked schema.Node
	// isNull, if it is set, selects the texts of the source that are null; see NullWords.
	isNull func(text string) bool
	// nullInPath means that the path of the file gives the leaf the value null.
	nullInPath bool
	// limited means that the leaf is in Mapping.maxLengths.
	limited bool
	// variant is set if the values are assembled from several leaves of the file.
	variant *variantSource
	// ofJSON replaces the leaf of a variant if the user states that the text of the source is JSON.
	ofJSON *leaf
}

// inherited are values that follow from the position of a row in its file: first + step * position.
type inherited struct{ first, step int64 }

// setConstant gives a leaf that the file lacks a value.
func (l *leaf) setConstant(v []byte) error {
	if width := vector.Width(l.column); width > 0 && len(v) != width {
		return fmt.Errorf("the value for column %q has %d bytes, but its type has %d", l.column.Path(), len(v), width)
	}
	l.constant = append([]byte{}, v...) // nil is null
	return nil
}

// NewMapping determines how files with one schema are read with another, which was created by Merge, Select and Add.
// Columns that the file lacks get the values in its directory names (hive.Columns), or else null. fromPath are columns
// of the file whose values are taken from directory names nevertheless.
func NewMapping(want, file *schema.Schema, relPath string, fromPath ...string) (*Mapping, error) {
	return NewInputMapping(want, file, nil, relPath, fromPath...)
}

// NewInputMapping is NewMapping for an input file of a job, whose renames can select fields of structures. The columns
// of file have their new names already.
func NewInputMapping(want, file *schema.Schema, renames model.Renames, relPath string,
	fromPath ...string) (*Mapping, error) {
	if len(fromPath) == 0 && pq.Compatible(want, file) == nil {
		return &Mapping{}, nil
	}
	m := newMapper(want, file)
	m.fromPath, m.renames = fromPath, renames
	m.fields(want.Root(), file.Root(), levels{defs: []uint8{0}}, false)
	for i := range m.out {
		if l := &m.out[i]; l.source < 0 && len(l.column.ColumnPath()) == 1 {
			if err := l.takeDirectory(relPath); err != nil {
				return nil, err
			}
		}
	}
	return &Mapping{leaves: m.out, file: file, renames: renames}, nil
}

// Same reports whether every leaf is read unchanged from the same leaf of the file.
func (m *Mapping) Same() bool { return m.leaves == nil }

// takeDirectory sets the leaf to the value that its column has in the directory names of a file.
func (l *leaf) takeDirectory(relPath string) error {
	text, null, ok := hive.Value(relPath, l.column.Name())
	if !ok || null {
		l.nullInPath = ok
		return nil
	}
	var err error
	if l.constant, err = hive.Parse(l.column, text); err != nil {
		return fmt.Errorf("%s: %w; date patterns and units do not apply to the names of directories: give the column "+
			"another type, or convert it in a query", relPath, err)
	}
	l.def = uint8(l.column.MaxDefinitionLevel())
	return nil
}

// mapper traverses two schemas in parallel.
type mapper struct {
	want, file *schema.Schema
	ordinals   map[schema.Node]int // of the file's leaves
	out        []leaf
	fromPath   []string // top-level columns that are treated as missing in the file
	renames    model.Renames
}

func newMapper(want, file *schema.Schema) *mapper {
	m := &mapper{want: want, file: file, ordinals: map[schema.Node]int{}, out: make([]leaf, 0, want.NumColumns())}
	for i := range file.NumColumns() {
		m.ordinals[file.Column(i).SchemaNode()] = i
	}
	return m
}

// levels are the levels of a node that both schemas have.
type levels struct {
	// defs[d] is the wanted definition level for the file's level d, up to the level at which the node exists.
	defs []uint8
	def  uint8 // the level at which the node exists
	rep  uint8
	// refused is that of leaf.
	refused []uint8
}

// enter returns the levels of a field that both schemas have.
func (l levels) enter(want, file schema.Node) levels {
	return l.enterAs(want.RepetitionType(), file.RepetitionType())
}

// enterAs returns the levels of a field with a repetition in each schema.
func (l levels) enterAs(want, file parquet.Repetition) levels {
	next := levels{defs: append([]uint8(nil), l.defs...), def: l.def, rep: l.rep, refused: l.refused}
	if want != parquet.Repetitions.Required {
		next.def++
	}
	if want == parquet.Repetitions.Repeated {
		next.rep++
	}
	if want == parquet.Repetitions.Required && file == parquet.Repetitions.Optional {
		next.refused = append(slices.Clip(l.refused), uint8(len(l.defs)-1))
	}
	if file != parquet.Repetitions.Required {
		next.defs = append(next.defs, next.def)
	} else {
		next.defs[len(next.defs)-1] = next.def
	}
	return next
}

// fields maps the leaves of a group that both schemas have.
func (m *mapper) fields(want, file *schema.GroupNode, l levels, byPlace bool) {
	pairs := &twins{a: want, b: file, byPlace: byPlace}
	for i := range want.NumFields() {
		n := want.Field(i)
		twin, l := pairs.ofA(i), l
		if file == m.file.Root() && m.renames.PathOf(n.Name()) != "" {
			if twin = Origin(m.file, m.renames, n.Name()); twin != nil && !m.takesPath(n.Name()) {
				l = around(n, twin)
			}
		}
		if twin == nil && file == m.file.Root() && m.timePart(n) {
			continue
		}
		if twin == nil || (file == m.file.Root() && m.takesPath(n.Name())) {
			first := len(m.out)
			m.lacks(n, file, l)
			m.setLacked(first, n)
			continue
		}
		next := l.enter(n, twin)
		g, group := n.(*schema.GroupNode)
		gf, groupToo := twin.(*schema.GroupNode)
		if pq.IsVariant(twin) && m.variant(n, gf, next) {
			continue
		}
		if group && groupToo {
			inside, _ := inCollection(n, twin)
			m.fields(g, gf, next, matched(g, gf, inside))
			continue
		}
		if isUnshredded(n) && (isJSON(twin) || declared.IsText(twin)) {
			m.variantOfText(g, twin, l)
			continue
		}
		if group { // the file's column must be a leaf without values, otherwise the schemas would not have been merged
			if declared.IsText(twin) && isObject(g) {
				m.empty(g, m.ordinals[twin], next, true)
			} else {
				first := len(m.out)
				m.empty(g, m.ordinals[twin], l, false)
				m.setLacked(first, n)
			}
			continue
		}
		out := m.stored(twin, next)
		c, ok := conversionOf(out.from, out.column)
		out.convert = c.convert
		out.fits = c.fits
		out.nulls = !ok
		m.out = append(m.out, out)
	}
}

// stored returns the next leaf of the wanted schema with the values of a leaf of the file, not converted.
func (m *mapper) stored(file schema.Node, l levels) leaf {
	source := m.ordinals[file]
	out := leaf{column: m.want.Column(len(m.out)), source: source, from: m.file.Column(source), refused: l.refused}
	if !identical(l.defs) {
		out.defs = l.defs
	}
	return out
}

func (m *mapper) takesPath(name string) bool {
	return slices.ContainsFunc(m.fromPath, func(c string) bool { return strings.EqualFold(c, name) })
}

func identical(defs []uint8) bool {
	for i, d := range defs {
		if int(d) != i {
			return false
		}
	}
	return true
}

// lacks maps the leaves of a node that the file does not have. around is the group of the file that would contain it.
func (m *mapper) lacks(n schema.Node, around *schema.GroupNode, l levels) {
	if g, ok := n.(*schema.GroupNode); ok {
		for i := range g.NumFields() {
			m.lacks(g.Field(i), around, l)
		}
		return
	}
	out := leaf{column: m.want.Column(len(m.out)), source: -1, def: l.def, missing: true, rep: l.rep,
		refused: l.refused}
	if len(l.defs) > 1 || l.rep > 0 {
		out.source = m.shallowest(around)
		out.defs = append([]uint8(nil), l.defs...)
		for len(out.defs) <= int(m.file.Column(out.source).MaxDefinitionLevel()) {
			out.defs = append(out.defs, l.def)
		}
	}
	m.out = append(m.out, out)
}

// setLacked records that the leaves from first on are those of a node for which the file has no values.
func (m *mapper) setLacked(first int, n schema.Node) {
	for i := first; i < len(m.out); i++ {
		m.out[i].lacked = n
	}
}

// EmptyObject is the text that is stored for a JSON object as long as no object of its column has a field.
const EmptyObject = "{}"

// AreEmptyObjects reports whether all values between two bounds are EmptyObject.
func AreEmptyObjects(least, greatest []byte) bool {
	return string(least) == EmptyObject && string(greatest) == EmptyObject
}

// isObject reports whether a group is a map, or a structure that needs no value in any field.
func isObject(g *schema.GroupNode) bool {
	for i := range g.NumFields() {
		if g.Field(i).RepetitionType() == parquet.Repetitions.Required {
			return false
		}
	}
	_, list := g.LogicalType().(schema.ListLogicalType)
	return !list && g.RepetitionType() != parquet.Repetitions.Repeated
}

// empty maps the leaves of a node that is a leaf without values in the file. For objects see leaf.
func (m *mapper) empty(n schema.Node, source int, l levels, objects bool) {
	if g, ok := n.(*schema.GroupNode); ok {
		for i := range g.NumFields() {
			m.empty(g.Field(i), source, l, objects)
		}
		return
	}
	out := leaf{column: m.want.Column(len(m.out)), source: source, def: l.def, missing: true, rep: l.rep, nulls: true,
		objects: objects, refused: l.refused}
	out.defs = append([]uint8(nil), l.defs...)
	for len(out.defs) <= int(m.file.Column(source).MaxDefinitionLevel()) {
		out.defs = append(out.defs, l.def)
	}
	m.out = append(m.out, out)
}

// shallowest returns the leaf of a group in the file that has the lowest repetition level.
func (m *mapper) shallowest(g *schema.GroupNode) int {
	best := -1
	for i := range g.NumFields() {
		var k int
		if inner, ok := g.Field(i).(*schema.GroupNode); ok {
			k = m.shallowest(inner)
		} else {
			k = m.ordinals[g.Field(i)]
		}
		if best < 0 || m.file.Column(k).MaxRepetitionLevel() < m.file.Column(best).MaxRepetitionLevel() {
			best = k
		}
	}
	return best
}

// Source returns the leaf of the file whose values a leaf has, unchanged or converted; -1 if there is none.
func (m *Mapping) Source(leaf int) int {
	switch {
	case m.leaves == nil:
		return leaf
	case m.leaves[leaf].missing:
		return -1
	}
	return m.leaves[leaf].source
}

// Checks reports whether values of the leaf's source may not fit the leaf.
func (m *Mapping) Checks(leaf int) bool {
	return m.leaves != nil && (m.leaves[leaf].fits != nil || m.leaves[leaf].nulls || m.leaves[leaf].limited)
}

// NeedsEmpty returns the leaf of the file that must not have a value, because the wanted leaf cannot store any.
func (m *Mapping) NeedsEmpty(leaf int) (source int, ok bool) {
	if m.leaves == nil || !m.leaves[leaf].nulls {
		return 0, false
	}
	return m.leaves[leaf].source, true
}

// TakesEmptyObjects reports whether the source of NeedsEmpty may have the value EmptyObject.
func (m *Mapping) TakesEmptyObjects(leaf int) bool { return m.leaves != nil && m.leaves[leaf].objects }

// accepts reports whether a value of the source fits a leaf for which Checks is true.
func (l *leaf) accepts(v []byte) bool {
	if l.nulls {
		return l.objects && string(v) == EmptyObject
	}
	return l.fits(v)
}

// Convert converts a value of the leaf's source. It returns nil for nil, and for a value that cannot be converted.
func (m *Mapping) Convert(leaf int, v []byte) []byte {
	if v == nil || m.leaves == nil {
		return v
	}
	l := &m.leaves[leaf]
	switch {
	case l.nulls, l.inherited != nil, l.variant != nil:
		return nil
	case l.convert == nil && l.fits == nil:
		return v
	case vector.Width(l.column) > 0 && len(v) == 0, l.fits != nil && !l.fits(v):
		return nil
	case l.convert == nil:
		return v
	}
	return l.convert([]byte{}, v)
}

// Constant returns the value that all rows have in a leaf that the file lacks; nil is null. ok is false for other
// leaves, and for leaves in a group that the file has.
func (m *Mapping) Constant(leaf int) (v []byte, ok bool) {
	if m.leaves == nil || m.leaves[leaf].source >= 0 || m.leaves[leaf].inherited != nil {
		return nil, false
	}
	return m.leaves[leaf].constant, true
}

// Reads reports for each of the n leaves of the file whether it is read.
func (m *Mapping) Reads(n int) []bool {
	out := make([]bool, n)
	for i := range out {
		out[i] = m.leaves == nil
	}
	for i := range m.leaves {
		if source := m.leaves[i].source; source >= 0 {
			out[source] = true
		}
	}
	return out
}
