package keep

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// maxExcluded limits the patterns of a job, each of which is compared with every file.
const maxExcluded = 2000

// exclusion is an element of Options.Exclude.
type exclusion struct {
	text string
	// name matches the text itself, without the prefix of tables.
	name *regexp.Regexp
	// path is the text as an absolute path without symbolic links; "" if it names tables. paths matches that with and
	// without its links, and all below it.
	path  string
	paths []*regexp.Regexp
}

func parseExclusion(text string) exclusion {
	name, isTable := strings.CutPrefix(text, model.TablePrefix)
	x := exclusion{text: text, name: compile(strings.TrimSuffix(name, "/"))}
	if dir, err := storage.Absolute(text); err == nil && !isTable && text != "" {
		dir = strings.TrimSuffix(dir, "/")
		x.path = table.RealPath(dir)
		for _, spelling := range slices.Compact([]string{dir, x.path}) {
			x.paths = append(x.paths, compile(spelling), compile(spelling+"/*"))
		}
	}
	return x
}

// matches reports whether the exclusion matches the name of a table, or an absolute path.
func (x *exclusion) matches(name string) bool {
	name = strings.TrimPrefix(name, model.TablePrefix)
	return x.name.MatchString(name) ||
		slices.ContainsFunc(x.paths, func(r *regexp.Regexp) bool { return r.MatchString(name) })
}

// tables returns the tables that an exclusion without wildcards may name. They need not be among the targets.
func (x *exclusion) tables(catalog string) (names []string) {
	if strings.ContainsAny(x.text, "*?") {
		return nil
	}
	levels := restcatalog.SplitName(strings.TrimPrefix(x.text, model.TablePrefix))
	if catalog != "" && len(levels) > 1 && !strings.Contains(x.text, "/") {
		names = append(names, model.TablePrefix+restcatalog.JoinName(levels))
	}
	if x.path != "" {
		names = append(names, x.path)
	}
	return names
}

// excluding returns the texts of the exclusions that match a whole table or directory.
func (t *targets) excluding(name string) (texts []string) {
	for _, x := range t.excluded {
		if x.matches(name) || (path.IsAbs(name) && x.matches(table.RealPath(name))) {
			texts = append(texts, x.text)
		}
	}
	return texts
}

// withExcludedTables adds the tables that only an exclusion names.
func (t *targets) withExcludedTables(names []string) []string {
	all := slices.Clone(names)
	for _, x := range t.excluded {
		all = append(all, slices.DeleteFunc(x.tables(t.catalog), func(name string) bool { return !x.matches(name) })...)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// unusedExclusions returns a warning for each exclusion that has no effect. names are the sorted targets.
func (t *targets) unusedExclusions(names []string, findings []*finding) (warnings model.Notes) {
	for _, x := range t.excluded {
		if !slices.ContainsFunc(findings, func(f *finding) bool {
			_, isTarget := slices.BinarySearch(names, f.Name)
			return (isTarget || len(f.places) > 0) && slices.Contains(f.exclusions, x.text)
		}) {
			warnings = append(warnings, model.CodeUnusedOption.Warningf(
				"--exclude %s matches nothing, so it protects nothing: give the name of "+
					"a table with its namespace, or the path of a target or of a directory in it", quote.Word(x.text)))
		}
	}
	return warnings
}

// refuseExcludedPart returns an error if an exclusion names a directory in a table.
func (e *examination) refuseExcludedPart() error {
	for _, x := range e.targets.excluded {
		if slices.ContainsFunc(e.places, func(dir string) bool { return strings.HasPrefix(x.path, dir+"/") }) {
			e.exclusions = append(e.exclusions, x.text)
			return model.Failf(model.ReasonUser, "--exclude %s names a part of the table, and a table is kept only as a "+
				"whole: exclude the table, or remove the option", quote.Word(x.text))
		}
	}
	return nil
}

// The job's patterns have further special characters.
var (
	escapeClasses   = strings.NewReplacer(`\`, `\\`, `[`, `\[`)
	escapeWildcards = strings.NewReplacer(`\`, `\\`, `[`, `\[`, `*`, `\*`, `?`, `\?`)
)

// excludeParts makes the job of a directory leave out what is excluded or shared. all reports that no file remains.
//
// In the patterns of a job * ends at a slash, so the listing translates one kind into the other.
func (e *examination) excludeParts(ctx context.Context) (all bool, err error) {
	if len(e.shared) == 0 && !slices.ContainsFunc(e.targets.excluded, func(x exclusion) bool { return x.path != "" }) {
		return false, nil
	}
	patterns := map[string]bool{}
	decided := map[string]bool{".": e.shared["."]}
	var isLeft func(rel string) bool
	isLeft = func(rel string) bool {
		if _, known := decided[rel]; !known {
			above, own := isLeft(path.Dir(rel)), e.patternFor(rel)
			if own != "" && !above {
				patterns[own] = true
			}
			decided[rel] = above || own != ""
		}
		return decided[rel]
	}
	listed, err := parquet.ListAll(ctx, e.fsys, []string{e.dir}, isLeft)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, model.ErrNoFiles) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	all = true
	for _, f := range listed.Files {
		all = isLeft(f.RelPath) && all
	}
	if !all && len(patterns) > maxExcluded {
		return false, model.Failf(model.ReasonUser, "more than %d of its directories are excluded, or have files of a "+
			"table: name the other directories as targets", maxExcluded)
	}
	e.job.Exclude = slices.Concat(e.o.Job.Exclude, slices.Sorted(maps.Keys(patterns)))
	return all, nil
}

// patternFor returns the pattern with which a job leaves out a path below the directory; "" if the path is kept.
func (e *examination) patternFor(rel string) (pattern string) {
	literal := "/" + escapeWildcards.Replace(rel)
	if e.shared[rel] {
		pattern = literal
	}
	for _, x := range e.targets.excluded {
		switch {
		case x.path == "":
			continue
		case x.name.MatchString(path.Base(rel)):
			pattern = escapeClasses.Replace(strings.TrimSuffix(x.text, "/"))
		case x.name.MatchString(rel),
			slices.ContainsFunc(e.places, func(dir string) bool { return x.matches(dir + "/" + rel) }):
			pattern = literal
		default:
			continue
		}
		e.exclusions = lists.AppendNew(e.exclusions, x.text)
	}
	return pattern
}

// excludeAgain repeats excludeParts before the jobs of a directory, which can begin hours after its examination. It
// reports whether they may run.
func (k *Keeper) excludeAgain(ctx context.Context, f *finding) bool {
	if f.Format != formatDirectory || len(k.targets.excluded) == 0 {
		return true
	}
	e := &examination{Keeper: k, finding: f}
	f.err = e.withFiles(ctx, func(ctx context.Context) error {
		all, err := e.excludeParts(ctx)
		f.Due = !all
		return err
	})
	return f.err == nil && f.Due
}
