package filter

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/columns/vector"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
)

// Filter is an expression that is bound to the columns of a schema. It may be used concurrently.
type Filter struct {
	root   *node
	leaves []int
	// zoneless is the result of Zoneless.
	zoneless []string
	formats  *timeFormats // see Expr
}

// test compares the values of one leaf with the values in an expression.
type test struct {
	slot int // of the leaf in Filter.leaves
	leaf *spark.Leaf
	keys [][]byte // sort keys of the values in the expression, ascending
	// numberKeys are the same keys as numbers, if all of them are numbers.
	numberKeys []uint64
	// numbers are the values that texts are compared with as numbers.
	numbers []number
	// floating reports that the leaf can contain NaN, which is greater than all numbers and not included in statistics.
	floating bool
	// dates reports that texts are compared with a time, so that a text which is no date counts as null.
	dates bool
	time  *timeBound // set if texts are ordered by a time that the user has written
	// shortDate reports that texts are ordered by a value such as 2025-01.
	shortDate bool
	ordered   bool // the minimum and maximum in statistics use the same order
}

// Bind resolves the columns of an expression in a schema, and converts the values in the expression to their types. The
// error is a *model.Failure of ReasonUser that names the column.
func (e *Expr) Bind(sc *schema.Schema) (*Filter, error) {
	f := &Filter{formats: e.formats}
	var err error
	f.root, err = f.bind(sc, e.root)
	return f, err
}

func (f *Filter) bind(sc *schema.Schema, from *node) (*node, error) {
	n := *from
	n.parts = make([]*node, len(from.parts))
	for i, p := range from.parts {
		var err error
		if n.parts[i], err = f.bind(sc, p); err != nil {
			return nil, err
		}
	}
	if len(n.path) == 0 {
		return &n, nil
	}
	var err error
	n.test, err = f.newTest(sc, &n)
	return &n, err
}

func (f *Filter) newTest(sc *schema.Schema, n *node) (*test, error) {
	leaf := slices.IndexFunc(pq.Leaves(sc), func(c *schema.Column) bool { return slices.Equal(c.ColumnPath(), n.path) })
	name := strings.Join(n.path, ".")
	if leaf < 0 {
		return nil, errNoLeaf(sc, n.path)
	}
	col := sc.Column(leaf)
	if col.MaxRepetitionLevel() > 0 {
		return nil, model.Failf(model.ReasonUser,
			"where: column %q is in a list, so it has several values per row and cannot be compared", name)
	}
	l, err := spark.NewLeaf(col)
	if err == nil {
		err = l.Sortable()
	}
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "where: %w", err)
	}
	_, half := col.LogicalType().(schema.Float16LogicalType)
	t := &test{
		leaf: l, floating: half || col.PhysicalType() == parquet.Types.Float || col.PhysicalType() == parquet.Types.Double,
		ordered: col.PhysicalType() != parquet.Types.Int96,
	}
	t.slot = slices.Index(f.leaves, leaf)
	if t.slot < 0 {
		t.slot = len(f.leaves)
		f.leaves = append(f.leaves, leaf)
	}
	if n.kind == kindLike && !isText(col) && !isBinary(col) && !isNull(col) {
		return nil, model.Failf(model.ReasonUser, "where: like needs text, and column %q is %s: compare it with =, < or "+
			"between, or make it text with --type", name, pq.Describe(col.SchemaNode()))
	}
	return t, f.addValues(t, n, name)
}

// errNoLeaf returns why a path is not that of a leaf.
func errNoLeaf(sc *schema.Schema, path []string) error {
	i, err := pq.Field(sc, path[0])
	if err != nil {
		return model.Failf(model.ReasonUser, "where: %w", err)
	}
	n := sc.Root().Field(i)
	for depth, name := range path[1:] {
		g, isGroup := n.(*schema.GroupNode)
		if isGroup && n.ConvertedType() != schema.ConvertedTypes.None { // a list or a map
			break
		}
		if !isGroup || g.FieldIndexByName(name) < 0 {
			return model.Failf(model.ReasonUser, "where: column %q has no field %q in the input",
				strings.Join(path[:depth+1], "."), name)
		}
		n = g.Field(g.FieldIndexByName(name))
	}
	return model.Failf(model.ReasonUser, "where: column %q is a structure or a list: compare one of its fields, "+
		"for example a.b, or filter by a list with `sluice query`", strings.Join(path, "."))
}

// booleanWords are the texts that equal true and false, as in Spark's cast. A CSV file with only t or only f has a
// column of text, and a condition has to select the same rows there as in a file with both.
var booleanWords = map[string][]string{
	"true":  strings.Fields("true True TRUE t T yes Yes YES y Y 1"),
	"false": strings.Fields("false False FALSE f F no No NO n N 0"),
}

// addValues gives a test the values of a node, whose column has a name.
func (f *Filter) addValues(t *test, n *node, name string) error {
	l, col := t.leaf, t.leaf.Column()
	for _, value := range n.values {
		x, isNumber := parseNumber([]byte(value.text))
		switch {
		case isNull(col): // no row has a value, so any key gives the same result
			t.keys = append(t.keys, outside(true))
		case value.isTime:
			key, err := keyOfTime(l, name, value.text)
			if err != nil {
				return err
			}
			t.keys, t.dates = append(t.keys, key), isText(col)
		case isNumber && value.number && isText(col):
			t.numbers = append(t.numbers, x)
		case value.isBool && n.op == "=" && isText(col):
			for _, word := range booleanWords[value.text] {
				t.keys = append(t.keys, l.AppendKey(nil, []byte(word), true))
			}
		case isNumber && l.IsNumber():
			t.keys = append(t.keys, keyOfNumber(l, x, strings.TrimSpace(value.text)))
		case n.kind == kindCompare && n.op != "=" && isText(col) && !value.isText:
			var err error
			if t.time, err = f.timeBoundOf(name, value.text); err != nil {
				return err
			}
			t.shortDate = shortDate().MatchString(value.text)
			fallthrough
		default:
			v, err := f.valueFor(l, name, value.text)
			if err != nil {
				return err
			}
			t.keys = append(t.keys, l.AppendKey(nil, v, true))
		}
	}
	slices.SortFunc(t.keys, bytes.Compare)
	if !l.NumberKeyed() {
		return nil
	}
	n.snap(t)
	isNoValue := func(key []byte) bool { return len(key) != spark.NumberKeyBytes }
	if vector.Width(col) > 0 && !slices.ContainsFunc(t.keys, isNoValue) {
		t.numberKeys = lists.Of(t.keys, binary.BigEndian.Uint64)
	}
	return nil
}

// isNull reports whether a column has the type that pandas and pyarrow give to a column without values.
func isNull(col *schema.Column) bool {
	_, is := col.LogicalType().(schema.NullLogicalType)
	return is
}

// isText reports whether a column contains text.
func isText(col *schema.Column) bool {
	switch col.LogicalType().(type) {
	case schema.StringLogicalType, schema.EnumLogicalType:
		return true
	}
	return col.ConvertedType() == schema.ConvertedTypes.UTF8
}

// isBinary reports whether a column contains bytes without a type, as which old writers store text.
func isBinary(col *schema.Column) bool {
	return col.PhysicalType() == parquet.Types.ByteArray && (col.LogicalType() == nil || col.LogicalType().IsNone())
}

// valueFor converts a value in an expression to the type of the column with a name.
func (f *Filter) valueFor(l *spark.Leaf, name, text string) ([]byte, error) {
	v, err := parseValue(l, text)
	hasZone, problem := strings.HasSuffix(text, "Z"), ""
	if t, isTime := parseTime(text); err != nil && isTime && l.TicksPerDay() > 1 {
		hasZone = t.zone != ""
		text, problem = t.inUTC(IsInstant(l.Column()))
		if problem == "" {
			v, err = parseValue(l, text)
		}
	} else if err != nil && isTime && l.TicksPerDay() == 1 {
		problem = ": write a date without a time, such as '" + t.local.Format(time.DateOnly) + "'"
	}
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "where: %q cannot be compared with column %q, which is %s%s", text, name,
			pq.Describe(l.Column().SchemaNode()), problem)
	}
	if !hasZone && IsInstant(l.Column()) && !slices.Contains(f.zoneless, name) {
		f.zoneless = append(f.zoneless, name)
	}
	return v, nil
}

// Zoneless returns the columns of instants that the expression compares with a time without a zone, which is in UTC.
func (f *Filter) Zoneless() []string { return f.zoneless }

// parseValue converts a value to the type of a leaf. For timestamps it also accepts a date and ISO 8601.
func parseValue(l *spark.Leaf, text string) ([]byte, error) {
	v, err := l.ParseString(nil, text)
	if err == nil {
		return v, nil
	}
	iso := strings.TrimSuffix(strings.Replace(text, "T", " ", 1), "Z")
	if v, again := l.ParseString(nil, iso); again == nil {
		return v, nil
	}
	if v, again := l.ParseString(nil, text+" 00:00:00"); again == nil {
		return v, nil
	}
	return nil, err
}

// Ordered returns the columns of text that the expression compares with a number by <, <=, > or >=, each with the first
// such number. The result is what a user expects only if all values of the column are numbers.
func (f *Filter) Ordered() map[string]string {
	columns := map[string]string{}
	f.root.each(func(n *node) {
		if n.test != nil && len(n.test.numbers) > 0 && n.op != "=" {
			if name := strings.Join(n.path, "."); columns[name] == "" {
				columns[name] = n.values[0].text
			}
		}
	})
	return columns
}

// Comparison is a test with <, <=, > or >= of a column of text, which the user has not asked to compare as characters.
type Comparison struct {
	Path  []string
	Value string
	// Accepts reports whether the test is true for a text that is less than Value (-1), equal to it, or greater.
	Accepts func(order int) bool
}

// TextComparisons returns the tests whose result depends on the order of texts. f may be nil.
func (f *Filter) TextComparisons() (all []Comparison) {
	if f == nil {
		return nil
	}
	f.root.each(func(n *node) {
		if n.kind != kindCompare || n.op == "=" || !isText(n.test.leaf.Column()) || len(n.test.keys) == 0 {
			return
		}
		if v := n.values[0]; !v.isText && !v.isTime && n.test.time == nil {
			all = append(all, Comparison{Path: n.path, Value: v.text, Accepts: n.accepts})
		}
	})
	return all
}

// ComparesTextNumbers reports whether the expression compares a column of text with a number.
func (f *Filter) ComparesTextNumbers() bool {
	found := false
	f.root.each(func(n *node) {
		if n.test != nil && len(n.test.numbers) > 0 {
			found = true
		}
	})
	return found
}

// Leaves returns the leaves of the schema that Select needs.
func (f *Filter) Leaves() []int { return slices.Clone(f.leaves) }

// holds compares the sort key of a value.
func (n *node) holds(key []byte) bool {
	if n.op == "=" {
		_, found := slices.BinarySearchFunc(n.test.keys, key, bytes.Compare)
		return found
	}
	return n.accepts(bytes.Compare(key, n.test.keys[0]))
}

// accepts reports whether the operator is true for the result of a comparison.
func (n *node) accepts(c int) bool {
	switch n.op {
	case "=":
		return c == 0
	case "<":
		return c < 0
	case "<=":
		return c <= 0
	case ">":
		return c > 0
	}
	return c >= 0
}

// holdsNumber compares a text as a number. A text that is no number equals none, and is neither less nor greater.
func (n *node) holdsNumber(text []byte) truth {
	x, ok := parseNumber(text)
	switch {
	case n.casts && (!ok || n.differsAsInteger(text, x)):
		return unknown
	case ok && n.acceptsNumber(x):
		return yes
	case ok || n.op == "=":
		return no
	}
	return unknown
}

func (n *node) acceptsNumber(x number) bool {
	return slices.ContainsFunc(n.test.numbers, func(y number) bool { return n.accepts(x.compare(y)) })
}

// differsAsInteger reports whether Spark gets another result for a text with the number x, because it casts the text to
// an integer: it knows no exponent, as in the code 12e3, and drops a fraction.
func (n *node) differsAsInteger(text []byte, x number) bool {
	hasFraction := func(v literal) bool { return strings.ContainsAny(v.text, ".eE") }
	if !bytes.ContainsAny(text, ".eE") || slices.ContainsFunc(n.values, hasFraction) {
		return false
	}
	digits, _, _ := bytes.Cut(text, []byte("."))
	whole, _ := parseNumber(digits) // zero for .5
	return bytes.ContainsAny(text, "eE") || n.acceptsNumber(whole) != n.acceptsNumber(x)
}

// Stats are the statistics of a leaf for some rows.
type Stats struct {
	// Min and Max are bounds for all values, in PLAIN encoding; nil if they are not known.
	Min, Max []byte
	Nulls    int64 // -1 if not known
	NoNaN    bool  // for floating point leaves: no value is NaN, so Max is a bound for all values
	Rows     int64
}

// MayTake reports whether any of some rows can pass the filter. stats belong to Leaves.
func (f *Filter) MayTake(stats []Stats) bool {
	may, _ := f.root.may(stats)
	return may
}

// TakesNulls reports whether a row passes the filter if all its columns are null.
func (f *Filter) TakesNulls() bool {
	return f.MayTake(lists.Of(f.leaves, func(int) Stats { return Stats{Rows: 1, Nulls: 1} }))
}

// TakesAll reports whether each of some rows passes the filter. stats belong to Leaves.
func (f *Filter) TakesAll(stats []Stats) bool {
	holds, _ := f.root.must(stats)
	return holds
}

// must reports whether the node is true for all rows, and whether it is false for all.
func (n *node) must(stats []Stats) (holds, fails bool) {
	switch n.kind {
	case kindNot:
		t, f := n.parts[0].must(stats)
		return f, t
	case kindAnd, kindOr:
		t1, f1 := n.parts[0].must(stats)
		t2, f2 := n.parts[1].must(stats)
		if n.kind == kindAnd {
			return t1 && t2, f1 || f2
		}
		return t1 || t2, f1 && f2
	}
	canHold, canFail := n.may(stats)
	if len(n.test.numbers) > 0 && !canHold && !canFail { // the text is no number
		return false, false
	}
	decided := n.kind == kindIsNull || stats[n.test.slot].Nulls == 0 // a comparison with null is neither
	return decided && !canFail, decided && !canHold
}

// may reports whether the node can be true for any row, and whether it can be false for any.
func (n *node) may(stats []Stats) (canHold, canFail bool) {
	switch n.kind {
	case kindNot:
		t, f := n.parts[0].may(stats)
		return f, t
	case kindAnd, kindOr:
		t1, f1 := n.parts[0].may(stats)
		t2, f2 := n.parts[1].may(stats)
		if n.kind == kindAnd {
			return t1 && t2, f1 || f2
		}
		return t1 || t2, f1 && f2
	}
	s := stats[n.test.slot]
	if n.kind == kindIsNull {
		return s.Nulls != 0, s.Nulls != s.Rows
	}
	if s.Nulls == s.Rows {
		return false, false
	}
	low, high := n.test.key(s.Min), n.test.key(s.Max)
	if low != nil && high != nil && bytes.Compare(low, high) > 0 {
		return true, true // the writer has compared the values in another order
	}
	if n.kind == kindLike {
		return n.like.between(s.Min, s.Max)
	}
	if n.test.time != nil {
		return n.mayAsTimes(s.Min, s.Max)
	}
	if n.test.shortDate && (n.contradictsShortDate(s.Min) || n.contradictsShortDate(s.Max)) {
		return true, true // so the rows are read, and refused
	}
	if len(n.test.numbers) > 0 && len(n.test.keys) == 0 && s.Min != nil && s.Max != nil && bytes.Equal(s.Min, s.Max) {
		t := n.holdsNumber(s.Min)
		return t == yes, t == no
	}
	if n.test.dates && (!IsDate(string(s.Min)) || !bytes.Equal(s.Min, s.Max)) {
		return true, true // so a plan finds the partitions that are no dates, and can refuse them
	}
	if len(n.test.numbers) > 0 {
		return true, true // bounds of texts are no bounds of numbers
	}
	if n.test.floating && !s.NoNaN {
		high = nil
	}
	return n.between(low, high)
}

// key returns the sort key of a bound, nil if there is none.
func (t *test) key(bound []byte) []byte {
	if w := vector.Width(t.leaf.Column()); bound == nil || !t.ordered || (w > 0 && len(bound) != w) {
		return nil
	}
	return t.leaf.AppendKey([]byte{}, bound, true)
}

// between does the same as may for values from low to high; nil means that there is no bound.
func (n *node) between(low, high []byte) (canHold, canFail bool) {
	below := func(key []byte) bool { return high != nil && bytes.Compare(high, key) < 0 } // all values are less than key
	// all values are greater than key
	above := func(key []byte) bool { return low != nil && bytes.Compare(low, key) > 0 }
	first := n.test.keys[0]
	same := func(key []byte) bool {
		return low != nil && high != nil && bytes.Equal(low, key) && bytes.Equal(high, key)
	}
	atMost := high != nil && bytes.Compare(high, first) <= 0
	atLeast := low != nil && bytes.Compare(low, first) >= 0
	switch n.op {
	case "=":
		within := func(key []byte) bool { return !below(key) && !above(key) }
		return slices.ContainsFunc(n.test.keys, within), !slices.ContainsFunc(n.test.keys, same)
	case "<":
		return !atLeast, !below(first)
	case "<=":
		return !above(first), !atMost
	case ">":
		return !atMost, !above(first)
	}
	return !below(first), !atLeast
}
