package layout

import (
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

// decision states what executors do that do not know a field of a plan: they would change data, so that tasks need a
// feature, or they can ignore the field, for a reason.
type decision struct {
	feature model.Feature
	ignored string
}

func needs(f model.Feature) decision { return decision{feature: f} }

func ignored(why string) decision { return decision{ignored: why} }

// Reasons of several decisions.
const (
	planned  = "the plan applies it, tasks do not read it"
	messages = "only error messages contain it"
	queries  = "only jobs with queries have it, and their tasks run on executors that know it"
	shuffled = "only the partitioner shuffled has it, which needs a feature"
	formats  = "it matters for other formats than Parquet only, and these need a feature themselves"
)

// A feature would keep released executors from most large CSV files, although few of these have versions.
const watched = "without it, a late version such as 3.10 is a number, as it is in the executor's own release"

const renames = "it is a part of JobConf.Renames, which needs a feature"

const orders = "it is a part of Partitioning.Orders or JobConf.SortOrders, which need a feature"

const curves = "it is a part of Partitioning.Curves, which needs a feature"

const merges = "it matters only with Partitioning.Merges, which needs a feature"

const masks = "it is a part of SplitChunk.Masks, which needs a feature"

const categories = "it is a part of JobConf.Categories, which needs a feature"

const leaderChecks = "it changes no rows, and the leader checks the files of every job as well"

const unsliced = "without it, other values share pages, and reduce tasks find the rows of a value in both kinds of pages"

const schedules = "only a schedule has it, and not the jobs that are its runs"

// decisions has an entry for each field of a plan, and for each constant for a field, that testdata/released.txt does
// not have. That file has those of the first release, and those that the second release added for queries and for other
// formats than Parquet: tasks of such jobs need a feature in any case, and executors that know it know these fields.
var decisions = map[string]decision{
	"JobConf.ArrowSchema": ignored(formats),
	"JobConf.Derived":     needs(model.FeatureDerived),
	"JobConf.Recomputed":  needs(model.FeatureRecomputed),
	"JobConf.Dialects":    ignored(formats),
	"JobConf.EmptyDir":    ignored("without it, the file without rows is at the top, where jobs recognize it, too"),
	"JobConf.Features":    ignored("it is the list of the features"),
	"JobConf.Inferred":    ignored("it decides whether a job that failed is repeated with another type"),
	"JobConf.NewColumns":  ignored("it decides whether a job that failed is repeated with another type"),
	"JobConf.NewOutput":   ignored("without it, a new output without rows has no file that shows its columns"),
	"JobConf.Spec": ignored(
		"its options that tasks read are fields of the first release as well, or have an entry here"),
	"Dialect.Rows":                 needs(model.FeatureJSONRows),
	"TextOptions.JSONRows":         ignored("the plan puts it into the dialects"),
	"JobConf.TypesOf":              ignored(messages),
	"JobConf.Widen":                ignored(messages),
	"Dialect.NoHeader":             needs(model.FeatureTextForms),
	"JSONForm=tables":              needs(model.FeatureTextLayouts),
	"SplitChunk.Dialect":           ignored(formats),
	"SplitChunk.FromPath":          needs(model.FeaturePathColumns),
	"SplitChunk.Rewritten":         needs(model.FeatureRewrites),
	"Partitioning.Long":            ignored(queries),
	"Partitioning.RowGroups":       ignored(queries),
	"Partitioning.Periods":         needs(model.FeaturePeriods),
	"PartitionerKind=spark_bucket": needs(model.FeatureSparkBuckets),
	"PartitionerKind=shuffled":     needs(model.FeatureParts),
	"Partitioning.Parts":           needs(model.FeatureParts),
	"Partitioning.Seed":            ignored(shuffled),
	"Partitioning.Rows":            ignored(shuffled),
	"SplitChunk.Numbers":           ignored(shuffled),

	"PartitionerKind=hive_bucket": needs(model.FeatureHiveBuckets),
	"JobSpec.FileBuckets":         ignored(planned),
	"FileBuckets=keep":            ignored(planned),
	"FileBuckets=ignore":          ignored(planned),

	"JobConf.Copied":              needs(model.FeatureCopiedCells),
	"CopiedColumn.Name":           ignored("it is a part of JobConf.Copied, which needs a feature"),
	"CopiedColumn.Form":           ignored("it is a part of JobConf.Copied, which needs a feature"),
	"JobConf.SkipsEmptyLines":     ignored("without it, an empty line is a null key, which fails the job"),
	"TextOptions.CSVOutDelimiter": needs(model.FeatureOutDelimiter),

	"JobSpec.RowGroupRows": needs(model.FeatureRowGroupRows),

	"SplitChunk.Masks":     needs(model.FeatureMasks),
	"JobConf.HashesLost":   needs(model.FeatureMasks),
	"PartitionerKind=file": needs(model.FeatureMasks),
	"Mask.Rows":            ignored(masks),
	"Mask.Lost":            ignored(masks),
	"Mask.Offset":          ignored(masks),
	"Mask.Bytes":           ignored(masks),
	"Mask.CRC":             ignored(masks),
	"JobSpec.UniqueBy":     ignored(planned),
	"JobSpec.NewestBy":     ignored(planned),
	"JobSpec.Matching":     ignored(planned),
	"Mode=upsert":          ignored(planned),
	"Mode=delete":          ignored(planned),

	"JobSpec.Limit": ignored("a job with it runs in one process"),
	"Format=tsv":    ignored("Normalize replaces it"),
	"Format=json":   ignored("Normalize replaces it"),

	"JobSpec.DeleteWhere":  ignored(planned),
	"JobConf.Deletes":      needs(model.FeatureFeedDeletes),
	"FeedDeletes.Where":    ignored("it is a part of JobConf.Deletes, which needs a feature"),
	"FeedDeletes.Required": ignored("it is a part of JobConf.Deletes, which needs a feature"),
	"FeedDeletes.Unmarked": ignored("it is a part of JobConf.Deletes, which needs a feature"),

	"JobConf.SlicesAll": needs(model.FeatureSlices),
	"ReduceRange.From":  ignored("only a job with JobConf.SlicesAll has it"),
	"ReduceRange.To":    ignored("only a job with JobConf.SlicesAll has it"),
	"JobConf.Grouped":   ignored("each of its tasks is an ordinary fused task"),
	"Split.SliceRows":   ignored("without it, the last file of the task can be small"),
	"Split.Slice":       ignored("without it, the receipt counts a partition several times"),

	"Partitioning.TwoLevels": ignored(unsliced),
	"Partitioning.Own":       ignored(unsliced),
	"Partitioning.OwnSlices": needs(model.FeatureOwnSlices),
	"Partitioning.Band":      needs(model.FeatureBands),
	"JobConf.SortedBytes":    ignored("the task reports more samples of its keys"),
	"JobConf.LargestBytes":   ignored("the task makes larger pieces, and the coordinator fewer slices"),
	"Partitioning.Merges":    needs(model.FeatureMerges),
	"Partitioning.Curves":    needs(model.FeatureCurves),
	"Curve.Path":             ignored(curves),
	"Curve.Grid":             ignored(curves),
	"Curve.Bounds":           ignored(curves),
	"Partitioning.Divided":   ignored(merges),
	"DividedValue.Path":      ignored(merges),
	"DividedValue.Cuts":      ignored(merges),
	"JobConf.KeyBytes":       ignored("without it, a task can need more memory"),
	"JobSpec.Defaulted":      ignored(planned),

	"ColumnForm.WatchOnes":    ignored(watched),
	"ColumnForm.WatchTens":    ignored(watched),
	"Dialect.DateFormat":      needs(model.FeatureFeedForms),
	"Dialect.TimestampFormat": needs(model.FeatureFeedForms),
	"OnBadRecord=rescue":      needs(model.FeatureRescue),
	"JobSpec.LateTypes":       ignored("without it, a type that a job has added accepts the same texts as before"),

	"Format=json-array": ignored("tasks write NDJSON, which the process of the user joins"),
	"Format=avro":       ignored("no job writes it; for the input see TestAvroInputNeedsItsFeature"),

	"JobConf.Categories": needs(model.FeatureCategories),
	"Category.Path":      ignored(categories),
	"Category.Values":    ignored(categories),
	"Category.Ordered":   ignored(categories),
	"Category.Limit":     ignored(categories),
	"Category.Pandas":    ignored(categories),
	"Category.Differs":   ignored(categories),

	"Program.Result": ignored("without it, a task fails unless the result has the columns of the output"),

	"Assignment.Access": ignored(leaderChecks),

	"Assignment.WholeMemory": ignored("it is set only for executors that announce Register.MaxSlots"),
	"MapSource.Content":      ignored("without it, a task begins again if an output that it reads is made again"),
	"Access.Allow":           ignored(leaderChecks),
	"Access.History":         ignored(leaderChecks),
	"Access.Secret":          ignored(leaderChecks),
	"Access.Temp":            ignored(leaderChecks),

	"JobSpec.Again":       ignored(planned),
	"JobSpec.AllowLoss":   ignored(planned),
	"JobSpec.AsTheyAre":   ignored(planned),
	"JobSpec.Changed":     ignored(planned),
	"JobSpec.KeepOptions": ignored(planned),
	"JobSpec.FromNow":     ignored(planned),
	"JobSpec.MovedFrom":   ignored(planned),
	"JobSpec.New":         ignored(planned),
	"JobSpec.ReadList":    ignored(planned),
	"JobSpec.Settle":      ignored(planned),
	"Changed=aside":       ignored(planned),
	"Changed=read":        ignored(planned),

	"JobSpec.Duplicates": ignored(planned),
	"Duplicates=skip":    ignored(planned),
	"Duplicates=read":    ignored(planned),

	"JobSpec.Base":         ignored(planned),
	"JobSpec.Exclude":      ignored(planned),
	"JobSpec.Inputs":       ignored(planned),
	"JobSpec.PlainFiles":   ignored(planned),
	"JobSpec.Prefer":       ignored(planned),
	"JobSpec.ReplaceWhere": ignored(planned),
	"JobSpec.SingleFile":   ignored(planned),
	"JobSpec.Refill":       ignored(planned),
	"JobSpec.ShuffleRows":  ignored(planned),
	"JobSpec.SparkTable":   ignored(planned),
	"JobSpec.Stages":       ignored(planned),
	"JobSpec.Timeout":      ignored(planned),
	"JobSpec.Wait":         ignored(planned),
	"JobSpec.Widen":        ignored(planned),
	"OnBadFile=leave":      ignored(planned),
	"Prefer=file":          ignored(planned),
	"Prefer=path":          ignored(planned),

	"JobSpec.DropDirectoryNames": ignored(planned),
	"JobConf.DropsRows":          ignored("only the receipt depends on it"),

	"JobSpec.FileNameColumn": needs(model.FeatureFileColumns),
	"JobSpec.Every":          ignored(schedules),
	"JobSpec.Compact":        ignored(schedules),
	"JobSpec.Unify":          ignored(planned),
	"JobSpec.CompactAfter":   ignored(planned),
	"JobSpec.CompactBusy":    ignored(planned),
	"JobSpec.CleanLog":       ignored(planned),
	"JobSpec.JobBytes":       ignored(planned),

	"JobConf.Declared":          ignored("the mappings that use it have model.FeatureDeclaredTypes"),
	"JobConf.FromTable":         needs(model.FeatureTables),
	"JobConf.ToTable":           needs(model.FeatureTables),
	"JobConf.Renames":           needs(model.FeatureRenames),
	"Rename.From":               ignored(renames),
	"Rename.To":                 ignored(renames),
	"Rename.Loose":              ignored(renames),
	"JobSpec.Expressions":       ignored("only a submission has it"),
	"SortOrder.Descending":      ignored(orders),
	"SortOrder.NullsLast":       ignored(orders),
	"Partitioning.Orders":       needs(model.FeatureSortOrders),
	"JobConf.SortOrders":        needs(model.FeatureTables),
	"Partitioning.Fields":       needs(model.FeatureTables),
	"SplitChunk.Table":          needs(model.FeatureTables),
	"JobSpec.Catalog":           ignored(planned),
	"JobSpec.OutTable":          ignored(planned),
	"JobSpec.AsOf":              ignored(planned),
	"JobSpec.WriterTimeZone":    ignored(planned),
	"JobSpec.ExpireSnapshots":   ignored(planned),
	"JobSpec.RemoveOrphans":     ignored(planned),
	"JobSpec.AssumeSafeWriters": ignored(planned),
	"JobSpec.Replans":           ignored(planned),
	"Format=delta":              ignored(planned),

	"JobSpec.WillRegenerateManifest": ignored(planned),

	"FileName=" + string(model.BucketFileName): ignored("it is a pattern like all others"),
}

const advice = "decide whether executors that do not know it would change data, and add the decision to this test; see docs/internals/contributing.md#change-what-tasks-do"

// TestNewPartsOfAPlanNeedADecision requires a decision for all that was added to a plan since the first release, and
// checks that Features follows it.
func TestNewPartsOfAPlanNeedADecision(t *testing.T) {
	text, err := os.ReadFile("testdata/released.txt")
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Fields(string(text))
	parts := map[string]bool{}
	fieldsOf(reflect.TypeFor[model.Assignment](), parts)
	fieldsOf(reflect.TypeFor[model.Stage](), parts)
	constantsOf(t, parts)
	for part := range parts {
		if _, decided := decisions[part]; !decided && !slices.Contains(released, part) {
			t.Errorf("%s is new: %s", part, advice)
		}
	}
	for part, d := range decisions {
		if !parts[part] {
			t.Errorf("%s has a decision, and is no part of a plan", part)
			continue
		}
		j := &Job{Conf: model.JobConf{Reading: model.Reading{Dialects: make([]model.Dialect, 1)}},
			Splits: []model.Split{{Chunks: make([]model.SplitChunk, 1)}},
			Stages: []model.Stage{{Program: &model.Program{}}}}
		if !set(reflect.ValueOf(j).Elem(), part) {
			if d.feature != "" { // the coordinator sets it in each assignment
				t.Errorf("%s cannot be set in a plan: tasks cannot need a feature for it", part)
			}
			continue
		}
		var want []model.Feature
		if d.feature != "" {
			want = append(want, d.feature)
		}
		if got := Features(j); part != "JobConf.Features" && !slices.Equal(got, want) {
			t.Errorf("a plan with %s needs the features %q, want %q", part, got, want)
		}
	}
}

func TestAvroInputNeedsItsFeature(t *testing.T) {
	j := &Job{Conf: model.JobConf{Reading: model.Reading{InputFormat: model.FormatAvro}}}
	if got := Features(j); !slices.Contains(got, model.FeatureAvro) {
		t.Errorf("a plan that reads Avro needs the features %q, want %q among them", got, model.FeatureAvro)
	}
}

func TestCloudsNeedTheirFeature(t *testing.T) {
	for _, c := range []struct {
		in, out, list string
		want          bool
	}{
		{in: "gs://lake/a", out: "s3://lake/mart"},
		{in: "azblob://lake/a", out: "/mart"},
		{in: "azblob://lake@other.blob.core.windows.net/a", out: "/mart", want: true},
		{in: "/a", out: "gs://lake/mart", want: true},
		{in: "/a", out: "azblob://lake/mart", want: true},
		{in: "/a", out: "/mart", list: "gs://lake/list", want: true},
	} {
		j := &Job{Splits: []model.Split{{Chunks: make([]model.SplitChunk, 1)}}}
		j.Splits[0].Chunks[0].Path = c.in
		j.Conf.Out, j.Conf.Spec.ReadList = c.out, c.list
		if got := slices.Contains(Features(j), model.FeatureClouds); got != c.want {
			t.Errorf("%+v needs the feature: %v, want %v", c, got, c.want)
		}
	}
}

func TestEncryptionNeedsItsFeature(t *testing.T) {
	j := &Job{}
	j.Conf.ToTable = &model.TableWriting{Encryption: []model.Encryption{{Dir: "s3://lake/events", Method: "aws:kms"}}}
	if got := Features(j); !slices.Contains(got, model.FeatureEncryption) {
		t.Errorf("the job needs %q, want %q among them", got, model.FeatureEncryption)
	}
}

// fieldsOf adds the fields of a type of package model, and of the types in it, as Type.Field. The names of string types
// are added as well.
func fieldsOf(t reflect.Type, parts map[string]bool) {
	switch t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Map:
		fieldsOf(t.Elem(), parts)
	case reflect.String:
		parts[t.Name()] = true
	case reflect.Struct:
		if !strings.HasSuffix(t.PkgPath(), "/model") {
			return
		}
		for f := range t.Fields() {
			if name := nameOf(t, f); !parts[name] && f.IsExported() { // no message has the other fields
				parts[name] = !isPart(f.Type)
				if decisions[name].feature != model.FeatureTables { // its parts came with the feature
					fieldsOf(f.Type, parts)
				}
			}
		}
	}
}

// isPart reports whether the fields of a type are fields of JobConf.
func isPart(t reflect.Type) bool {
	return t == reflect.TypeFor[model.Reading]() || t == reflect.TypeFor[model.Writing]()
}

func nameOf(t reflect.Type, f reflect.StructField) string {
	if isPart(t) {
		t = reflect.TypeFor[model.JobConf]()
	}
	return t.Name() + "." + f.Name
}

// constantsOf replaces the names of string types by their constants, as Type=value.
func constantsOf(t *testing.T, parts map[string]bool) {
	t.Helper()
	files, err := filepath.Glob("../*.go")
	if err != nil || len(files) == 0 {
		t.Fatalf("no files of package model: %v", err)
	}
	for _, name := range files {
		f, err := parser.ParseFile(token.NewFileSet(), name, nil, 0)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			v, ok := n.(*ast.ValueSpec)
			if !ok {
				return true
			}
			of, ok := v.Type.(*ast.Ident)
			if !ok || !parts[of.Name] || of.Name == "Feature" {
				return true
			}
			for _, value := range v.Values {
				if l, ok := value.(*ast.BasicLit); ok && l.Kind == token.STRING {
					text, _ := strconv.Unquote(l.Value)
					parts[of.Name+"="+text] = true
				}
			}
			return true
		})
	}
	maps.DeleteFunc(parts, func(part string, new bool) bool { return !new || !strings.ContainsAny(part, ".=") })
}

// set sets a field, or a value of a string type, at the first place in v that has it.
func set(v reflect.Value, part string) bool {
	if of, value, ok := strings.Cut(part, "="); ok && v.Kind() == reflect.String && v.Type().Name() == of {
		v.SetString(value)
		return true
	}
	switch v.Kind() {
	case reflect.Pointer:
		return !v.IsNil() && set(v.Elem(), part)
	case reflect.Slice:
		return v.Len() > 0 && set(v.Index(0), part)
	case reflect.Struct:
		for f := range v.Type().Fields() {
			if nameOf(v.Type(), f) == part {
				setAny(v.FieldByIndex(f.Index))
				return true
			}
			if set(v.FieldByIndex(f.Index), part) {
				return true
			}
		}
	}
	return false
}

func setAny(v reflect.Value) {
	switch {
	case !v.CanSet(): // a field that no other package reads
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.Kind() == reflect.String:
		v.SetString("x")
	case v.CanInt():
		v.SetInt(1)
	case v.Kind() == reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 1, 1))
	case v.Kind() == reflect.Pointer:
		v.Set(reflect.New(v.Type().Elem()))
	}
}

// TestFeaturesOfValues checks the features that follow from the values of released fields.
func TestFeaturesOfValues(t *testing.T) {
	for _, c := range []struct {
		conf model.JobConf
		want []model.Feature
	}{
		{model.JobConf{Partitioning: model.Partitioning{Kind: model.PartitionValue, PartitionBy: []string{"day"}},
			Writing: model.Writing{Format: model.FormatParquet}}, nil},
		{model.JobConf{Partitioning: model.Partitioning{PartitionBy: []string{"kind", "day(ts)"}}},
			[]model.Feature{model.FeatureTimeParts}},
		{model.JobConf{Reading: model.Reading{InputFormat: model.FormatCSV}}, []model.Feature{model.FeatureOtherFormats}},
		{model.JobConf{Reading: model.Reading{InputFormat: model.FormatCSV,
			Dialects: []model.Dialect{{Columns: []model.ColumnForm{{Date: "d-M-RR"}}}}}},
			[]model.Feature{model.FeatureOtherFormats, model.FeatureShortYears}},
		{model.JobConf{Writing: model.Writing{Format: model.FormatCSV}, Text: model.TextOptions{DateFormat: "d-M-RR"}},
			[]model.Feature{model.FeatureOtherFormats, model.FeatureShortYears}},
		{model.JobConf{Reading: model.Reading{Dialects: []model.Dialect{{LineEnd: "\r"}}}}, nil},
		{model.JobConf{Writing: model.Writing{ToTable: &model.TableWriting{Derived: []string{"day(ts)"}}}},
			[]model.Feature{model.FeatureDerived, model.FeatureTables}},
		{model.JobConf{Writing: model.Writing{ToTable: &model.TableWriting{HasDeletes: true}}},
			[]model.Feature{model.FeatureFeedDeletes, model.FeatureTables}},
		{model.JobConf{Writing: model.Writing{ToTable: &model.TableWriting{Lengths: []model.LeafLength{{Max: 3}}}}},
			[]model.Feature{model.FeatureTables, model.FeatureTextLengths}},
		{model.JobConf{Reading: model.Reading{Dialects: []model.Dialect{{LineEnd: "\r\r\n"}}}},
			[]model.Feature{model.FeatureTextForms}},
		{model.JobConf{Reading: model.Reading{Dialects: []model.Dialect{{Delimiter: " ", Quote: model.LogQuotes}}}},
			[]model.Feature{model.FeatureTextLayouts}},
		{model.JobConf{Reading: model.Reading{Dialects: []model.Dialect{{Delimiter: " ", Quote: "none",
			Comment: model.LogFields}}}}, []model.Feature{model.FeatureTextLayouts}},
		{model.JobConf{Writing: model.Writing{Format: model.FormatNDJSON},
			Features: []model.Feature{model.FeatureJoinedTypes}},
			[]model.Feature{model.FeatureJoinedTypes, model.FeatureOtherFormats}},
	} {
		if got := Features(&Job{Conf: c.conf}); !slices.Equal(got, c.want) {
			t.Errorf("%+v needs %q, want %q", c.conf, got, c.want)
		}
		table := model.Program{Tables: []model.WholeTable{{Conf: c.conf}}}
		if got := Features(&Job{Stages: []model.Stage{{Program: &table}}}); !slices.Equal(got, c.want) {
			t.Errorf("a query on files read with %+v needs %q, want %q", c.conf, got, c.want)
		}
	}
}

func TestOnlyAProgramOnSplitsNeedsTheFeatureForTables(t *testing.T) {
	toTable := model.JobConf{Writing: model.Writing{ToTable: &model.TableWriting{}}}
	reads := &model.Program{Reads: []model.ProgramTable{{Name: "t"}}}
	for _, c := range []struct {
		stage model.Stage
		want  bool
	}{
		{model.Stage{Splits: 2, Program: reads, Conf: toTable}, true},
		{model.Stage{Splits: 1, Program: &model.Program{Tables: []model.WholeTable{{}}}, Conf: toTable}, false},
		{model.Stage{Needs: []int{0}, Program: reads, Conf: toTable}, false},
		{model.Stage{Splits: 2, Program: reads}, false},
		{model.Stage{Splits: 2, Conf: toTable}, false},
	} {
		got := Features(&Job{Stages: []model.Stage{c.stage}})
		if slices.Contains(got, model.FeatureSplitsToTable) != c.want {
			t.Errorf("%+v needs %q", c.stage, got)
		}
	}
}
