package model

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/internal/timezone"
)

// Feature is a name by which releases up to 0.8.0 describe a part of a plan. Their plans list the features that they
// need, and their coordinators give a task only to an executor that announces all of them. Later plans have
// JobConf.Version instead, so no feature is ever added.
type Feature string

// The features on which this program still acts.
const (
	// FeatureTimeZones is the only one that new plans list, too. Its name changes with each release of the database,
	// because all tasks of a job need the same rules, and so a newer executor is no better than an older one.
	FeatureTimeZones Feature = timeZonesPrefix + timezone.Release
	// FeatureTextNumbers makes a condition compare a text with a number as a number.
	FeatureTextNumbers Feature = "text_numbers"
	// FeatureTextCasts makes the search of a delete compare text with numbers as Spark does.
	FeatureTextCasts Feature = "text_casts"
	// FeatureSortOrders and FeatureRewrites stand for JobConf.OrderedMins and JobConf.Rewrites.
	FeatureSortOrders Feature = "sort_orders"
	FeatureRewrites   Feature = "rewrites"
	// FeaturePageOrder is announced by executors that never write dictionary codes after a page without codes.
	FeaturePageOrder Feature = "page_order"
)

const timeZonesPrefix = "time_zones_"

// releasedFeatures has the names that each version has added, apart from the time zones.
var releasedFeatures = [...]string{
	VersionPrograms:     "other_formats time_parts path_columns joined_types type_metadata spark_buckets",
	VersionFeatures:     `text_numbers json_rows short_years text_forms text_layouts periods dataset_types file_columns`,
	VersionContinues:    "rewrites",
	VersionParts:        "parts sorted_parts",
	VersionDescriptions: "feed_forms as_text rescue",
	VersionOwnSlices:    "own_slices",
	VersionAvro:         "avro",
	VersionClouds:       "clouds",
	VersionTables:       "tables",
	VersionRepairs: `derived hive_buckets declared_types categories text_lengths splits_to_table encryption
		table_calendar`,
	VersionPageOrder: `inspections slices row_group_rows archive_level nested_csv page_order arrow_types
		unpadded_dates masks named_parts renames conditions sort_orders own_names`,
	VersionVariants: "copied_cells out_delimiter variants recomputed text_casts data_names curves now merges",
	VersionScale:    "json_variants text_dates bands feed_deletes samples fields",
}

// FeaturesUpTo returns the features that an executor of a version announces.
func FeaturesUpTo(version int) (all []Feature) {
	for _, names := range releasedFeatures[:min(version+1, len(releasedFeatures))] {
		for name := range strings.FieldsSeq(names) {
			all = append(all, Feature(name))
		}
	}
	if version >= VersionVariants {
		all = append(all, FeatureTimeZones)
	}
	return all
}

// Version returns the version that a coordinator must read to run a plan with the feature.
func (f Feature) Version() int {
	if f.IsTimeZones() {
		return VersionVariants
	}
	return versionIn(releasedFeatures[:], string(f))
}

// IsTimeZones reports whether the feature is the FeatureTimeZones of some release.
func (f Feature) IsTimeZones() bool { return strings.HasPrefix(string(f), timeZonesPrefix) }

// Means reports whether a plan has the meaning that a feature has introduced. All plans with a version do.
func (c *JobConf) Means(f Feature) bool { return c.Version > 0 || slices.Contains(c.Features, f) }
