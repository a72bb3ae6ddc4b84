package declared

import (
	"slices"
	"strconv"
	"strings"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/model"
)

// Member returns the name of the field for a branch of a union with several branches.
func Member(branch int) string { return "member" + strconv.Itoa(branch) }

// HasMembers reports whether a node has the form of a union with several branches.
func HasMembers(n schema.Node) bool {
	g, ok := n.(*schema.GroupNode)
	return ok && g.FieldIndexByName(Member(0)) >= 0 && g.FieldIndexByName(Member(1)) >= 0
}

// SameBranch reports whether Avro reads the branch with one name as that with the other.
func SameBranch(a, b string) bool {
	wider := map[string]string{"int": "long", "float": "double"}
	return a == b || wider[a] == b || wider[b] == a
}

// NameBranches returns a schema in which each of a.Unions has a field for each branch under its name, and the
// declarations of that schema. The leaves and their levels stay the same, so the result reads the same files: the only
// branch of a union becomes a required field. A union whose branches are not known stays unchanged. The results are the
// arguments if nothing changes.
func (a *Asked) NameBranches(sc *schema.Schema, own Columns) (*schema.Schema, Columns, error) {
	if len(a.Unions) == 0 {
		return sc, own, nil
	}
	r := &renaming{unions: a.Unions, before: own, after: Columns{}}
	for path, d := range own { // partition columns have no node
		if top, _, _ := strings.Cut(path, "."); sc.Root().FieldIndexByName(top) < 0 {
			r.after[path] = d
		}
	}
	fields, err := r.fields(sc.Root(), "", nil)
	if err != nil || !r.changed {
		return sc, own, err
	}
	root, err := schema.NewGroupNode(sc.Root().Name(), sc.Root().RepetitionType(), fields, sc.Root().FieldID())
	if err != nil {
		return nil, nil, err
	}
	return schema.NewSchema(root), r.after, nil
}

// renaming is the state of NameBranches.
type renaming struct {
	unions        []string
	before, after Columns
	changed       bool
}

// fields copies the fields of a group whose new path is path. names are the new names of some fields.
func (r *renaming) fields(group schema.Node, path string, names map[string]string) (out schema.FieldList, err error) {
	for _, f := range fieldsOf(group) {
		var n schema.Node
		name, last := f.Name(), step(f)
		if branch, renamed := names[name]; renamed {
			name, last = branch, branch
		}
		switch {
		case wraps(f):
			n, err = r.copy(f, name, f.RepetitionType(), path, nil)
		case path == "":
			n, err = r.node(f, name, last)
		default:
			n, err = r.node(f, name, path+"."+last)
		}
		if err != nil {
			return nil, err
		}
		out = append(out, n)
	}
	return out, nil
}

func (r *renaming) copy(n schema.Node, name string, rep parquet.Repetition, path string,
	names map[string]string) (schema.Node, error) {
	fields, err := r.fields(n, path, names)
	if err != nil {
		return nil, err
	}
	return copyNode(n, name, rep, fields)
}

// node copies a node with its declaration, and names its branches if that is asked.
func (r *renaming) node(n schema.Node, name, path string) (schema.Node, error) {
	d, known := Find(r.before, Path(n))
	branches := d.Branches
	if len(branches) == 0 && unnamedBranch(n) != "" {
		branches = []string{unnamedBranch(n)}
	}
	asked := slices.ContainsFunc(r.unions, func(union string) bool { return strings.EqualFold(union, path) })
	if !asked || d.Named || len(branches) == 0 {
		if known {
			r.after[path] = d
		}
		return r.copy(n, name, n.RepetitionType(), path, nil)
	}
	r.changed = true
	r.after[path] = model.Declaration{Branches: branches, Named: true}
	if len(branches) > 1 {
		names := map[string]string{}
		for i, branch := range branches {
			names[Member(i)] = branch
		}
		return r.copy(n, name, n.RepetitionType(), path, names)
	}
	path += "." + branches[0]
	d.Union = false
	if known {
		r.after[path] = d
	}
	only, err := r.copy(n, branches[0], parquet.Repetitions.Required, path, nil)
	if err != nil {
		return nil, err
	}
	return schema.NewGroupNode(name, n.RepetitionType(), schema.FieldList{only}, -1)
}

// unnamedBranch returns the Avro type of a node, which is the name of a branch that has no name of its own; "" for a
// record and for null.
func unnamedBranch(n schema.Node) string {
	leaf, isLeaf := n.(*schema.PrimitiveNode)
	switch {
	case isList(n):
		return "array"
	case isMap(n):
		return "map"
	case !isLeaf:
		return ""
	}
	switch leaf.LogicalType().(type) {
	case schema.NullLogicalType:
		return ""
	case schema.StringLogicalType:
		return "string"
	case schema.DecimalLogicalType:
		return "bytes"
	}
	return map[parquet.Type]string{parquet.Types.Boolean: "boolean", parquet.Types.Int32: "int",
		parquet.Types.Int64: "long", parquet.Types.Float: "float", parquet.Types.Double: "double",
		parquet.Types.ByteArray: "bytes"}[leaf.PhysicalType()]
}
