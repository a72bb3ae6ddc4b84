package siblings

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/existing"
	"github.com/sluice-engine/sluice/plan/footers"
	"github.com/sluice-engine/sluice/plan/listing"
)

// maxCommand is the length of the longest command in a warning. Longer notes are cut.
const maxCommand = 1400

// repair is a way to give a column one type in all partitions.
type repair int

// The repairs, in the order in which their commands must run.
const (
	readAgain     repair = iota // the job runs again with other options
	convertOutput               // the output is converted in place
	convertOthers               // the other partitions are converted in place
	noRepair
)

// warnings returns the warnings about types, and then those about forms.
func (c *comparison) warnings(ctx context.Context) (warnings []string, err error) {
	var contradictions, reverse []textinfer.Contradiction
	if c.schema.Input.IsText() && c.readsFeed(ctx) {
		own := &c.schema.Input.Records.Sample.Forms
		contradictions = textinfer.Contradictions(own, &c.other.Forms)
		reverse = textinfer.Contradictions(&c.other.Forms, own)
	}
	again := *c.spec // the job with the options that repair its output
	if footers.IsText(c.spec.Format) {
		warnings, err = c.kindWarnings()
	} else {
		warnings, err = c.typeWarnings(ctx, &again, contradictions)
	}
	warnings = append(warnings, c.unitWarnings()...)
	return append(warnings, c.formWarnings(&again, contradictions, reverse)...), err
}

// typeWarnings returns a warning for each difference, and adds the options that repair the output to again. All
// warnings with the same repair have the same command, because a job that runs again would undo an earlier repair.
func (c *comparison) typeWarnings(ctx context.Context, again *model.JobSpec,
	contradictions []textinfer.Contradiction) (warnings []string, err error) {
	all, err := c.differences(ctx)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	takesUnit := false
	for i := range all {
		takesUnit = c.keepTimes(&all[i]) || takesUnit
	}
	repeats := c.canRepeat() && slices.ContainsFunc(all, func(d difference) bool { return d.fits })
	repeats = repeats || c.spec.Format == model.FormatArrow // no job converts the types of Arrow files
	var of [noRepair + 1][]difference
	var ownTypes, allTypes []string
	for _, d := range all {
		r := repairOf(&d, repeats)
		of[r] = append(of[r], d)
		switch r {
		case readAgain, convertOutput:
			setType(again, d.column, d.adapted)
			if d.fits {
				c.addForms(again, &d, contradictions)
			}
			if r == convertOutput {
				ownTypes = append(ownTypes, d.column+"="+d.adapted)
			}
			allTypes = append(allTypes, d.column+"="+d.adapted)
		case convertOthers:
			allTypes = append(allTypes, d.column+"="+d.common)
		}
	}
	advice := [...]string{
		readAgain:     c.adviseAgain(again),
		convertOutput: advise(c.conversionOfOutput(ownTypes), "converts the output"),
		noRepair:      "no type stores the values of both: convert the column in the input",
	}
	if takesUnit ||
		again.Decimal+again.DateFormat+again.TimestampFormat != c.spec.Decimal+c.spec.DateFormat+c.spec.TimestampFormat {
		advice[readAgain] = "if this input has the same forms as that of the other partitions, " + advice[readAgain]
	}
	if len(of[convertOthers]) > 0 {
		advice[convertOthers] = c.adviseOthers(ctx, allTypes)
	}
	for r, differences := range of {
		for _, d := range differences {
			warnings = append(warnings, fmt.Sprintf("warning: column %q is %s in the output, but %s in %s: readers of all "+
				"partitions take the type of one file, so they can change values or fail; %s", d.column, d.own, d.other,
				c.other.dir, advice[r]))
		}
	}
	return warnings, nil
}

// repairOf selects the repair of a column. repeats states that the job runs again for any column.
func repairOf(d *difference, repeats bool) repair {
	adapts := d.fits || (d.common == d.adapted && d.common != "")
	switch {
	case d.fits && d.fromText, repeats && adapts:
		return readAgain
	case adapts:
		return convertOutput
	case d.common != "":
		return convertOthers
	}
	return noRepair
}

// formWarnings returns a warning for each column whose values would be others with the forms of the other part, or the
// reverse. Values that have stayed text are not changed by any form.
func (c *comparison) formWarnings(again *model.JobSpec, own, reverse []textinfer.Contradiction) (warnings []string) {
	isText := func(k textinfer.Contradiction) bool { return k.Read.Basis == model.BasisOpen }
	own = slices.DeleteFunc(own, isText)
	for _, k := range own {
		c.setSpelling(&again.TextOptions, k.Column, k.Other)
		typed := slices.Contains(model.TypedColumns(again.Types), k.Column)
		if c.otherType(k.Column) == "double" && !typed { // with the other sign, all numbers can be whole ones
			setType(again, k.Column, "double")
		}
	}
	for _, k := range own {
		read, other := k.Describe()
		warnings = append(warnings, fmt.Sprintf("warning: column %q fits several forms and is read with %s, but the input "+
			"of %s had %s, which gives other values; if that is the form of this input, too, %s", k.Column, read,
			c.other.dir, other, c.adviseAgain(again)))
	}
	for _, k := range slices.DeleteFunc(reverse, isText) {
		var options model.TextOptions
		c.setSpelling(&options, k.Column, k.Other)
		read, other := k.Describe()
		warnings = append(warnings, fmt.Sprintf("warning: the input has %s, but column %q of %s fitted several forms and "+
			"was read with %s, which gives other values; if both inputs have one form, write those rows again with %s",
			other, k.Column, c.other.dir, read, shell.TextOptions(options)))
	}
	return warnings
}

// setType sets the option type for a column.
func setType(spec *model.JobSpec, column, typ string) {
	spec.Types = append(slices.DeleteFunc(slices.Clone(spec.Types), func(option string) bool {
		name, _ := model.CutType(option)
		return name == column
	}), column+"="+typ)
}

// addForms adds the options with which the text of a column is read as in the other part.
func (c *comparison) addForms(spec *model.JobSpec, d *difference, contradictions []textinfer.Contradiction) {
	for _, k := range contradictions {
		if k.Column == d.column {
			c.setSpelling(&spec.TextOptions, d.column, k.Other)
		}
	}
	given := &c.other.Forms.Given
	if strings.Contains(d.adapted, "date") || strings.Contains(d.adapted, "timestamp") {
		spec.DateFormat = cmp.Or(spec.DateFormat, given.DateFormat)
		spec.TimestampFormat = cmp.Or(spec.TimestampFormat, given.TimestampFormat)
	}
	if d.fromText && spec.CSVNull == nil {
		spec.CSVNull = given.CSVNull
	}
	for _, column := range c.other.Forms.Columns {
		for _, k := range column.Forms {
			if column.Name == d.column && k.True != "" && k.Basis == model.BasisGiven {
				c.setSpelling(&spec.TextOptions, d.column, k.Spelling)
			}
		}
	}
}

// otherType returns the type of a column in the other part; "" if it has no such column.
func (c *comparison) otherType(column string) string {
	if i := parquet.FieldIndex(c.other.Schema.Root(), column); i >= 0 {
		return existing.TypeName(c.other.Schema.Root().Field(i))
	}
	return ""
}

// setSpelling sets the option that states a spelling of a column.
func (c *comparison) setSpelling(o *model.TextOptions, column string, s model.Spelling) {
	switch {
	case s.Decimal != "":
		o.Decimal = s.Decimal
	case s.True != "":
		o.CSVBoolean = s.True + "/" + s.False
	case strings.HasPrefix(c.otherType(column), "timestamp"):
		o.TimestampFormat = s.Pattern
	default:
		o.DateFormat = s.Pattern
	}
}

// canRepeat reports whether the job gives the same output if it runs again as an overwrite.
func (c *comparison) canRepeat() bool {
	name := path.Base(c.spec.Input[0])
	arrives := publish.IsRows(name) || (c.spec.PlainFiles && name == publish.SpoolName) // the rows are removed
	records := c.schema.Input.Records
	isResult := records == nil && c.schema.Input.Rows == 0 // of a query
	keepsTypes := records != nil && records.Format == model.FormatArrow
	return !c.spec.New && !c.schema.Dataset.HasFiles() && !arrives && !isResult && !keepsTypes
}

// adviseAgain returns the advice to read the input again with the options of a job.
func (c *comparison) adviseAgain(again *model.JobSpec) string {
	if !c.canRepeat() {
		return "write all rows of the output again with " + shell.TextOptions(again.TextOptions)
	}
	spec := *again
	spec.Mode, spec.Widen = model.ModeOverwrite, false
	spec.Every, spec.CompactAfter = "", ""
	spec.Compact, spec.Unify = false, false
	return advise(spec, "writes the output again")
}

// advise returns the command of a job, followed by its effect.
func advise(spec model.JobSpec, effect string) string {
	words := shell.Job(spec)
	if command := shell.Join(words...); len(words) > 0 && len(command) <= maxCommand {
		return "`" + command + "` " + effect
	}
	return fmt.Sprintf("write %s again with --mode overwrite, and with one --type for each of these columns", spec.Out)
}

// conversion returns the job that gives the columns of a directory other types. above are the partition columns between
// that directory and the directories that the job makes.
func (c *comparison) conversion(dir string, above, types []string) model.JobSpec {
	spec := model.JobSpec{
		Input: []string{dir}, Out: dir, Mode: model.ModeOverwrite, MergeSchema: true, Format: c.spec.Format,
		PartitionBy:           slices.Concat(above, model.DirectoryColumns(c.spec.PartitionBy)),
		WritePartitionColumns: c.spec.WritePartitionColumns, SortWithin: c.spec.SortColumns(),
		BloomFilter: c.spec.BloomFilter, TextOptions: model.TextOptions{Types: types},
	}
	inFiles := func(column string) bool { return parquet.FieldIndex(c.schema.Columns.Root(), column) >= 0 }
	if slices.ContainsFunc(above, inFiles) {
		spec.Prefer = model.PreferPath // as readers do
		spec.WritePartitionColumns = spec.WritePartitionColumns || len(c.spec.PartitionBy) == 0
	} else if spec.WritePartitionColumns {
		spec.Prefer = model.PreferPath
	}
	spec.NoShuffle = len(spec.PartitionBy) == 0
	return spec
}

// conversionOfOutput is conversion for the output, which keeps its layout.
func (c *comparison) conversionOfOutput(types []string) model.JobSpec {
	spec := c.conversion(c.spec.Out, nil, types)
	spec.By, spec.N = c.spec.By, c.spec.N
	spec.RangeBy, spec.ClusterBy = c.spec.RangeBy, c.spec.ClusterBy
	spec.NoShuffle = spec.NoShuffle && spec.N+len(spec.By)+len(spec.RangeBy)+len(spec.ClusterBy) == 0
	return spec
}

// adviseOthers returns the advice to convert all partitions. The command does not reach across a level whose values are
// text, such as table=orders, nor into a directory that has other data than the partitions.
func (c *comparison) adviseOthers(ctx context.Context, types []string) string {
	levels := c.Set.levels
	top := c.other.level
	switch only := c.Set.hasOnlyPartitions(ctx, top); {
	case c.spec.Format == model.FormatArrow, !only && c.other.dir == levels[top].parent:
		return "write all partitions again with " + shell.TextOptions(model.TextOptions{Types: types})
	case !only:
		return c.adviseConversion(ctx, c.conversion(c.other.dir, nil, types),
			"converts that directory; do the same for other partitions")
	}
	for ; top > 0; top-- {
		if kind, _ := hive.Meaning(levels[top-1].value); kind == hive.KindText || !c.Set.hasOnlyPartitions(ctx, top-1) {
			break
		}
	}
	var above []string
	for _, l := range levels[top:] {
		above = append(above, l.column)
	}
	return c.adviseConversion(ctx, c.conversion(levels[top].parent, above, types), "converts all partitions")
}

// adviseConversion is advise for an overwrite of other partitions. It has no command if that would dissolve buckets, or
// would separate the partitions from their read lists.
func (c *comparison) adviseConversion(ctx context.Context, spec model.JobSpec, effect string) string {
	types := shell.TextOptions(spec.TextOptions)
	if c.spec.New {
		return "an overwrite of the partitions would make their read lists invalid: load all of them into a new " +
			"directory, with " + types + " in each job"
	}
	files, _ := existing.List(ctx, c.Set.fs, spec.Out) // the overwrite fails for a directory that cannot be listed
	if _, example := c.spec.FileBuckets.Partitioner(listing.Paths(files)); example != "" {
		return fmt.Sprintf("the name of %s shows a bucketed table, which an overwrite would dissolve: change the type, "+
			"and add rows, with the program that has made the buckets", example)
	}
	return advise(spec, effect)
}
