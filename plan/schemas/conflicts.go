package schemas

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/declared"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/existing"
)

// refusal returns the error for the conflicts. It describes the first, and has the options for all of them.
func (c *comparison) refusal() error {
	first := c.conflicts[0]
	subject := fmt.Sprintf("column %q has", first.b.path)
	if first.b.path == "" {
		subject = "the rows have"
	}
	risk := "its numbers would have different meanings"
	if first.union {
		risk = "the values of the union's branches would be mixed"
	}
	advice := "no type converts both: write the files of each schema to an output of its own"
	if options, widens, ok := c.conversions(); ok {
		advice = "convert the values with " + options
		if widens {
			advice = c.howToConvert("convert the old and the new values with --widen " + options)
		}
	}
	inA, inB := first.describe(first.a), first.describe(first.b)
	if i, ok := first.otherBranch(); ok {
		subject = fmt.Sprintf("column %q is", strings.TrimPrefix(first.b.path+"."+declared.Member(i), "."))
		inA, inB = first.a.Branches[i], first.b.Branches[i]
	}
	err := model.Failf(model.ReasonUser, "%s %s in %s, but %s in %s, so %s: %s", subject, inA, first.a.where, inB,
		first.b.where, risk, advice)
	if first.a.inDataset {
		return existing.NewOtherType(declared.Top(first.b.node).Name(), err)
	}
	return err
}

// howToConvert returns advice that converts the files of the dataset, or other advice if the job cannot do that.
func (c *comparison) howToConvert(advice string) string {
	isTable := c.Spec.OutTable != "" || c.Spec.Format == model.FormatDelta || (c.Dataset != nil && c.Dataset.IsTable())
	if isTable || c.Spec.Format != model.FormatParquet {
		return "the rows of this output cannot be converted: write the new files to another one"
	}
	return advice
}

// otherBranch returns the first position at which two unions with several branches differ.
func (x conflict) otherBranch() (_ int, ok bool) {
	n := min(len(x.a.Branches), len(x.b.Branches))
	for i := 0; x.union && n > 1 && i < n; i++ {
		if !declared.SameBranch(x.a.Branches[i], x.b.Branches[i]) {
			return i, true
		}
	}
	return 0, false
}

func (x conflict) describe(d declaration) string {
	switch {
	case x.union && len(d.Branches) > 0:
		return describeBranches(d.Branches)
	case x.union && d.hasMembers():
		return "several branches"
	case x.union:
		return "one branch"
	case d.isNumber():
		return d.unit().String()
	}
	return "the type " + parquet.Describe(d.node)
}

func describeBranches(names []string) string {
	if len(names) == 1 {
		return "the branch " + names[0]
	}
	return "the branches " + model.NameSome(names)
}

// conversions returns the options that resolve all conflicts. widens reports that rows of the output must be converted,
// too. ok is false if there are no such options.
func (c *comparison) conversions() (options string, widens, ok bool) {
	var flags []string
	byPath := map[string][]declaration{}
	var paths []string
	for _, x := range c.conflicts {
		// A job with --new reads the older files, so they are in the output when the user follows the advice.
		stored := x.a.inDataset || c.Spec.New
		switch {
		case x.b.path == "" || x.a.node == nil || (x.union && !x.canName()):
			return "", false, false
		case x.union:
			widens = widens || stored
			flags = append(flags, "--type "+layout.Quote(x.b.path+"="+model.TypeUnion))
			if !c.Spec.MergeSchema && !c.Spec.New {
				flags = append(flags, "--merge-schema")
			}
			continue
		}
		widens = widens || (stored && !declared.IsTime(x.a.node))
		if byPath[x.b.path] == nil {
			paths = append(paths, x.b.path)
		}
		byPath[x.b.path] = append(byPath[x.b.path], x.a, x.b)
	}
	for _, path := range paths {
		option := c.timeOption(byPath[path])
		if option == "" {
			return "", false, false
		}
		flags = append(flags, "--type "+layout.Quote(option))
	}
	var distinct []string
	for _, flag := range flags {
		if !slices.Contains(distinct, flag) {
			distinct = append(distinct, flag)
		}
	}
	return strings.Join(distinct, " "), widens, true
}

// canName reports whether the branches of both sides of a conflict are known, or follow from the file.
func (x conflict) canName() bool {
	if x.a.known || !declared.IsStruct(x.a.node) {
		return true
	}
	return x.b.hasMembers() && branchesOf(x.a.node, x.b.node, x.b.Branches) != nil
}

// timeOption returns the value of the option type that converts all forms of a leaf to one time; "" if there is none.
func (c *comparison) timeOption(forms []declaration) string {
	var to declared.Unit
	var stated time.Duration
	var typed schema.Node // a leaf that is a time already
	local, undeclared := true, false
	for _, d := range forms {
		unit := d.unit()
		stated = cmp.Or(stated, unit.Step)
		switch {
		case declared.IsTime(d.node):
			unit, typed = declared.TimeOf(d.node), cmp.Or(typed, d.node)
		case unit.Step == 0:
			undeclared = undeclared || d.isNumber()
			local = local && d.isNumber()
			continue
		default:
			local = local && d.Local
		}
		// A job that is refused stores nothing, also not the unit that the dataset has taken from its first file.
		_, stored := declared.Find(c.out.Before, d.path)
		undeclared = undeclared || (d.inDataset && d.isNumber() && !stored)
		if unit.From == declared.NoOrigin || (to.Step > 0 && unit.From != to.From) {
			return ""
		}
		if to.Step == 0 || unit.Step < to.Step {
			to = unit
		}
	}
	name := cmp.Or(declared.TimeType(local, to), "timestamp")
	if typed != nil && (forms[0].inDataset || declared.TimeOf(typed).Step <= to.Step) {
		name = declared.TypeName(typed)
	} else if t, ok := logicalOf(typed).(schema.TimestampLogicalType); ok && t.IsAdjustedToUTC() {
		name = strings.Replace(name, "_ntz", "", 1)
	}
	option := declared.OptionFor(forms[1].node, name)
	if undeclared {
		return model.WithUnit(option, stated)
	}
	return option
}

// logicalOf returns the logical type of a node, which may be nil.
func logicalOf(n schema.Node) schema.LogicalType {
	if n == nil {
		return nil
	}
	return n.LogicalType()
}
