package neighbours

import (
	"context"
	"os"
	"path"
	"slices"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/input/footers"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage"
)

// repairFiles is repair for neighbours that are files. Each keeps its name and its columns.
func (c *Choice) repairFiles(ctx context.Context, r existing.Conversion) model.Phrase {
	one, types := c.oneToConvert(r.Types)
	if !one.isOneFile() {
		return model.Phrase{Text: "convert " + one.path + " and the earlier files, with a --type for each column " +
			"that differs" + seeManual}
	}
	numFiles := len(c.set.otherOutputs(ctx).nearestFirst)
	if c.set.isFile(one) && (c.set.file == "" || (numFiles > 1 && c.set.mayExchange())) {
		if command := c.convertFolder(ctx, one, types, r); command != "" {
			return model.Phrasef("`%s` converts the earlier files", model.Command(command))
		}
	}
	file := one.files[0].Path
	words := []string{"sluice", "convert", file, file, "--mode", "overwrite"}
	for _, option := range c.keepingDigits(ctx, types, one.files) {
		words = append(words, "--type", option)
	}
	switch command := commandIn(words, r.Options); {
	case command == "":
		return model.Phrase{Text: "convert each earlier file with a --type for each column that differs" + seeManual}
	case c.set.isFile(one) && numFiles == 1:
		return model.Phrasef("`%s` converts the earlier file", model.Command(command))
	default:
		return model.Phrasef("convert each earlier file, as `%s` does for one", model.Command(command))
	}
}

// mayExchange reports whether a job with {input} can convert the files next to a single file. It cannot write to a
// bucket, and it replaces the directory, in which the user's shell would then find nothing.
func (s *Set) mayExchange() bool {
	current, err := os.Getwd()
	return !storage.IsURL(s.out) && err == nil && !listing.IsBelow(listing.Resolve(s.out), listing.Resolve(current)+"/")
}

// convertFolder returns the command that converts the files with the columns of one of them; "" if there is none. Each
// becomes an input that is written under its own name.
func (c *Choice) convertFolder(ctx context.Context, one *part, types []string, r existing.Conversion) string {
	s, f := c.set, c.set.otherOutputs(ctx)
	files, parts := slices.Concat(f.nearestFirst, f.replaced), c.parts
	others := f.foreign
	surveys := !f.isPartial && (r.Certain || len(files) <= maxLenders)
	if surveys {
		parts = make([]*part, len(files))
		// A file that is not examined counts as one of another table.
		_ = parallel.Each(ctx, footers.FilesAtOnce, len(files), func(i int) error {
			parts[i] = s.examineFile(ctx, files[i])
			return nil
		})
	}
	parts = lists.Filter(parts, func(p *part) bool { return p != nil && s.sameColumns(p, one) })
	if surveys {
		isSame := lists.Set(lists.Of(parts, func(p *part) string { return p.path }))
		others = slices.Concat(others, lists.Filter(files, func(f parquet.Found) bool { return !isSame[f.Path] }))
		files = lists.Filter(files, func(f parquet.Found) bool { return isSame[f.Path] })
	}
	types, common := withMixedTypes(types, parts)
	job := c.job.Conversion(s.out, nil, c.keepingDigits(ctx, types, files))
	job.Input, job.NoShuffle = listing.Paths(files), true
	job.MergeSchema = surveys // otherwise the command refuses other columns, and does not add them to each file
	job.FileName = model.FileName(model.InputPart + path.Ext(one.path))
	pattern := digits.ReplaceAllString(one.files[0].RelPath, "*")
	selects := func(file parquet.Found) bool {
		matches, err := path.Match(pattern, file.RelPath)
		return matches && err == nil
	}
	if !slices.ContainsFunc(others, selects) && lists.Count(files, selects) == len(files) {
		job.Input = []string{s.out + "/" + pattern}
	}
	if !common || len(job.PartitionBy) > 0 {
		return ""
	}
	return commandOf(job, r.Options)
}
