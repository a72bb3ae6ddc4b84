package layout

import (
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// Features returns the features that the tasks of a job need, in order. This file is the only place that derives them
// from the fields of a plan. A test requires a decision for every field that the first release does not have: whether
// executors that ignore it would change data.
func Features(j *Job) []model.Feature {
	found := featureSet{}
	found.ofConf(&j.Conf)
	found.ofSplits(j.Splits)
	if j.Change != nil {
		found[model.FeatureMasks] = true
		found.ofConf(&j.Change.Conf)
		found.ofSplits(j.Change.Splits)
		for _, f := range []model.Feature{model.FeatureTextCasts, model.FeatureNow, model.FeatureTextDates} {
			if s := j.Change.Search; s != nil && slices.Contains(s.Features, f) {
				found[f] = true // the check of the new files repeats the search
			}
		}
	}
	for i := range j.Stages {
		s := &j.Stages[i]
		found.ofConf(&s.Conf)
		if s.Program == nil {
			continue
		}
		if readsSplit := len(s.Needs) == 0 && len(s.Program.Reads) > 0; readsSplit && s.Conf.ToTable != nil {
			found[model.FeatureSplitsToTable] = true
		}
		for k := range s.Program.Tables {
			found.ofConf(&s.Program.Tables[k].Conf)
			found.ofSplits(s.Program.Tables[k].Splits)
		}
	}
	return slices.Sorted(maps.Keys(found))
}

// FeaturesOf returns the features that are needed to read files with a configuration.
func FeaturesOf(c *model.JobConf) []model.Feature { return Features(&Job{Conf: *c}) }

type featureSet map[model.Feature]bool

func (found featureSet) ofConf(c *model.JobConf) {
	for _, f := range c.Features { // those that depend on the input files; see plan/tasks/features.go
		found[f] = true
	}
	if c.RecordInput() || c.RecordOutput() {
		found[model.FeatureOtherFormats] = true
	}
	if c.InputFormat == model.FormatAvro {
		found[model.FeatureAvro] = true
	}
	if slices.ContainsFunc(c.Dialects, func(d model.Dialect) bool { return d.Rows != "" }) {
		found[model.FeatureJSONRows] = true
	}
	if hasShortYears(c) {
		found[model.FeatureShortYears] = true
	}
	if slices.ContainsFunc(c.Dialects, func(d model.Dialect) bool { return d.NoHeader || len(d.LineEnd) > 1 }) {
		found[model.FeatureTextForms] = true
	}
	if slices.ContainsFunc(c.Dialects, func(d model.Dialect) bool {
		return d.Quote == model.LogQuotes || d.Comment == model.LogFields || d.JSON == model.JSONTables
	}) {
		found[model.FeatureTextLayouts] = true
	}
	if slices.ContainsFunc(c.Dialects, func(d model.Dialect) bool { return d.DateFormat+d.TimestampFormat != "" }) {
		found[model.FeatureFeedForms] = true
	}
	if c.OnBadRecord == model.BadRecordRescue || c.Spec.OnBadRecord == model.BadRecordRescue {
		found[model.FeatureRescue] = true
	}
	if len(c.Derived) > 0 || (c.ToTable != nil && len(c.ToTable.Derived) > 0) {
		found[model.FeatureDerived] = true
	}
	if model.HasFixedTime(c.Where) {
		found[model.FeatureNow] = true
	}
	if len(c.Copied) > 0 {
		found[model.FeatureCopiedCells] = true
	}
	if c.Text.CSVOutDelimiter != "" || c.Spec.CSVOutDelimiter != "" {
		found[model.FeatureOutDelimiter] = true
	}
	if len(c.Renames) > 0 {
		found[model.FeatureRenames] = true
	}
	if c.Spec.FileNameColumn != "" {
		found[model.FeatureFileColumns] = true
	}
	if c.Spec.RowGroupRows > 0 {
		found[model.FeatureRowGroupRows] = true
	}
	if c.Spec.CompressionLevel >= model.ArchiveLevel {
		found[model.FeatureArchiveLevel] = true
	}
	if c.Spec.FileName.IsPartial() {
		found[model.FeatureOwnNames] = true
	}
	if c.Spec.FileName.FromData() {
		found[model.FeatureDataNames] = true
	}
	if inCloud(c.Out) || inCloud(c.Spec.ReadList) {
		found[model.FeatureClouds] = true
	}
	p := &c.Partitioning
	if c.FromTable != nil || c.ToTable != nil || len(c.SortOrders)+len(p.Fields) > 0 {
		found[model.FeatureTables] = true
	}
	if c.ToTable != nil && len(c.ToTable.Lengths) > 0 {
		found[model.FeatureTextLengths] = true
	}
	if c.Deletes != nil || (c.ToTable != nil && c.ToTable.HasDeletes) {
		found[model.FeatureFeedDeletes] = true
	}
	if len(c.Encryption()) > 0 {
		found[model.FeatureEncryption] = true
	}
	if len(c.Categories) > 0 {
		found[model.FeatureCategories] = true
	}
	if len(p.Periods) > 0 {
		found[model.FeaturePeriods] = true
	}
	if p.Parts > 0 || p.Kind == model.PartitionShuffled {
		found[model.FeatureParts] = true
	}
	if p.Parts > 0 && p.Kind == model.PartitionRange && c.Execution != model.ExecutionFused {
		found[model.FeatureSortedParts] = true
	}
	if c.SlicesAll {
		found[model.FeatureSlices] = true
	}
	if p.Band > 0 {
		found[model.FeatureBands] = true
	}
	if p.Merges {
		found[model.FeatureMerges] = true
	}
	if len(p.Curves) > 0 {
		found[model.FeatureCurves] = true
	}
	if p.OwnSlices {
		found[model.FeatureOwnSlices] = true
	}
	if p.Kind == model.PartitionFile || c.HashesLost {
		found[model.FeatureMasks] = true
	}
	if p.Kind == model.PartitionSparkBucket {
		found[model.FeatureSparkBuckets] = true
	}
	if p.Kind == model.PartitionHiveBucket {
		found[model.FeatureHiveBuckets] = true
	}
	if slices.ContainsFunc(p.PartitionBy, func(name string) bool { _, ok := model.ParseTimePart(name); return ok }) {
		found[model.FeatureTimeParts] = true
	}
	if len(p.Orders) > 0 {
		found[model.FeatureSortOrders] = true
	}
	if len(c.Recomputed) > 0 {
		found[model.FeatureRecomputed] = true
	}
	if len(Zones(c)) > 0 {
		found[model.FeatureTimeZones] = true
	}
	if slices.ContainsFunc(timeParts(c), model.IsExtendedPart) {
		found[model.FeatureNamedParts] = true
	}
}

// inCloud reports whether a path is in a store that released versions can only read.
func inCloud(path string) bool {
	store, _, _ := model.SplitURL(path)
	return store == model.SchemeGCS || store == model.SchemeAzure
}

// hasShortYears reports whether a pattern of dates has the letters RR, which released executors refuse.
func hasShortYears(c *model.JobConf) bool {
	patterns := []string{c.Text.DateFormat, c.Text.TimestampFormat}
	for i := range c.Dialects {
		for k := range c.Dialects[i].Columns {
			patterns = append(patterns, c.Dialects[i].Columns[k].Date, c.Dialects[i].Columns[k].Timestamp)
		}
	}
	return slices.ContainsFunc(patterns, func(p string) bool { return strings.Contains(p, "RR") })
}

func (found featureSet) ofSplits(splits []model.Split) {
	for i := range splits {
		for k := range splits[i].Chunks {
			if len(splits[i].Chunks[k].FromPath) > 0 {
				found[model.FeaturePathColumns] = true
			}
			if splits[i].Chunks[k].Table != nil {
				found[model.FeatureTables] = true
			}
			if len(splits[i].Chunks[k].Masks) > 0 {
				found[model.FeatureMasks] = true
			}
			if splits[i].Chunks[k].Rewritten {
				found[model.FeatureRewrites] = true
			}
			if _, bucket, _ := model.SplitURL(splits[i].Chunks[k].Path); strings.Contains(bucket, "@") {
				found[model.FeatureClouds] = true
			}
		}
	}
}
