package keep

import (
	"cmp"
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/dataset/table/locate"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
)

// listingsAtOnce is the number of namespaces that are listed concurrently.
const listingsAtOnce = 8

// targets are the parsed Options.Targets and Options.Exclude.
type targets struct {
	catalog string
	// named are the absolute directories, and the tables without a wildcard, with their prefix.
	named    []string
	patterns []pattern
	excluded []exclusion
	// usesCatalog reports that a target is a table.
	usesCatalog bool
}

// pattern matches names of tables, without their prefix.
type pattern struct {
	text string
	*regexp.Regexp
	// fixed is the beginning that all names have, and root the namespace in it.
	fixed string
	root  []string
}

func compile(text string) *regexp.Regexp {
	wildcards := strings.NewReplacer(`\*`, ".*", `\?`, ".")
	return regexp.MustCompile("(?s)^" + wildcards.Replace(regexp.QuoteMeta(strings.ToValidUTF8(text, "?"))) + "$")
}

func parseTargets(o Options) (t targets, err error) {
	t.catalog = o.Job.Catalog
	if len(o.Targets) == 0 {
		return t, model.Failf(model.ReasonUser, "nothing to keep: give directories, or a pattern such as 'table:sales.*'")
	}
	for _, target := range o.Targets {
		if err := t.add(target); err != nil {
			return t, err
		}
	}
	for _, text := range o.Exclude {
		t.excluded = append(t.excluded, parseExclusion(text))
	}
	return t, nil
}

func (t *targets) add(target string) error {
	name, isTable := strings.CutPrefix(target, model.TablePrefix)
	wildcard := strings.IndexAny(name, "*?")
	t.usesCatalog = t.usesCatalog || isTable
	switch {
	case isTable && t.catalog == "":
		return &model.SpecError{Field: "catalog", Problem: target + " names tables, and their catalog is missing: " +
			"give glue, its URI, or its name in .pyiceberg.yaml"}
	case isTable && wildcard >= 0:
		levels := restcatalog.SplitName(name[:wildcard])
		t.patterns = append(t.patterns,
			pattern{text: target, Regexp: compile(name), fixed: name[:wildcard], root: levels[:len(levels)-1]})
	case isTable && len(restcatalog.SplitName(name)) < 2:
		return model.Failf(model.ReasonUser, "%s is no name of a table: write '%[1]s.*' for the tables of a namespace",
			target)
	case isTable:
		t.named = append(t.named, model.TablePrefix+restcatalog.JoinName(restcatalog.SplitName(name)))
	case strings.Contains(name, "*"):
		return model.Failf(model.ReasonUser, "%s: keep does not search for directories: name each of them; a pattern for "+
			"the tables of a catalog begins with table:", target)
	default:
		dir, err := storage.Absolute(target)
		if err != nil {
			return err
		}
		t.named = append(t.named, cmp.Or(strings.TrimSuffix(dir, "/"), dir))
	}
	return nil
}

// names reports whether the user has named a table or a directory itself.
func (t *targets) names(name string) bool { return slices.Contains(t.named, name) }

// resolve returns the sorted names of all targets, also the excluded ones. A failure of the catalog, or a pattern that
// matches nothing, is an error in the first round. Later it is a problem, and the other targets are kept.
func (t *targets) resolve(ctx context.Context, first bool) (names, problems []string, err error) {
	names = slices.Clone(t.named)
	if t.usesCatalog {
		listed, failures, err := t.list(ctx, first)
		if err != nil && (first || ctx.Err() != nil) {
			return nil, nil, err
		}
		if err != nil {
			failures = append(failures, err)
		}
		names, problems = append(names, listed...), lists.Of(failures, error.Error)
	}
	slices.Sort(names)
	return slices.Compact(names), problems, nil
}

// list returns the tables that match the patterns. failures are those of single listings.
func (t *targets) list(ctx context.Context, mustMatch bool) (names []string, failures []error, err error) {
	l, err := locate.ListCatalog(t.catalog)
	if err != nil {
		return nil, nil, err
	}
	defer l.Close()
	if err := l.Connect(ctx); err != nil {
		return nil, nil, err
	}
	for _, p := range t.patterns {
		found, failed := p.find(ctx, l)
		if mustMatch && len(found) == 0 {
			return nil, nil, cmp.Or(append(failed, model.Failf(model.ReasonUser, "%s matches no table in the catalog %s: "+
				"`sluice keep --dry-run --catalog %[2]s 'table:*'` shows all", p.text, quote.Word(t.catalog)))...)
		}
		names, failures = append(names, found...), append(failures, failed...)
	}
	return names, failures, context.Cause(ctx)
}

// find lists the namespaces in which the pattern can match, level by level.
func (p *pattern) find(ctx context.Context, l locate.Lister) (names []string, failures []error) {
	seen := map[string]bool{}
	for level := [][]string{p.root}; len(level) > 0; {
		tables, children := make([][]string, len(level)), make([][][]string, len(level))
		errs := make([]error, len(level))
		err := parallel.Each(ctx, listingsAtOnce, len(level), func(i int) error {
			var err error
			if len(level[i]) > 0 {
				tables[i], err = l.Tables(ctx, level[i])
			}
			children[i], errs[i] = l.Namespaces(ctx, level[i])
			errs[i] = cmp.Or(err, errs[i])
			return nil
		})
		failures = slices.DeleteFunc(slices.Concat(failures, errs, []error{err}), func(err error) bool { return err == nil })
		for i, namespace := range level {
			for _, last := range tables[i] {
				if name := restcatalog.JoinName(append(slices.Clip(namespace), last)); p.MatchString(name) {
					names = append(names, model.TablePrefix+name)
				}
			}
		}
		level = slices.DeleteFunc(slices.Concat(children...), func(namespace []string) bool {
			name := restcatalog.JoinName(namespace) + "."
			wanted := !seen[name] && (strings.HasPrefix(name, p.fixed) || strings.HasPrefix(p.fixed, name))
			seen[name] = true
			return !wanted
		})
	}
	return names, failures
}
