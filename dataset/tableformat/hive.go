package tableformat

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
)

// Hive and Impala write the rows of each transaction to a directory of its own, in the directory of the table or
// partition. base_N has all rows until transaction N, delta_N_M those that were inserted by the transactions N to M,
// and delete_delta_N_M those that were deleted. INSERT OVERWRITE and compactions write new directories, and the
// replaced ones stay for some time. So these rules determine what is current: the newest base, and after it the deltas
// that no wider delta contains.
//
// Transactions have seven digits, so that base_2024 or delta_20240101_20240131 are ordinary directories.
var transaction = lazy.Regexp(`^(base|delta|delete_delta)_(\d{7})(?:_(\d{7}))?(?:_(\d{4,}))?(?:_v(\d+))?/$`)

// isTransaction reports whether a name, which ends with '/', is that of a transaction's directory.
func isTransaction(name string) bool {
	_, ok := parseTransactions(name)
	return ok
}

// transactions describes the directory of a transaction, or of several that were compacted.
type transactions struct {
	name      string
	kind      string // base, delta or delete_delta
	from, to  int
	statement int // of the transaction; -1 for all
	written   int // by which compaction; 0 for a transaction
}

func parseTransactions(name string) (t transactions, ok bool) {
	m := transaction().FindStringSubmatch(name)
	if m == nil || (m[1] == "base") != (m[3] == "") {
		return t, false
	}
	number := func(text string, without int) int {
		if n, err := strconv.Atoi(text); err == nil {
			return n
		}
		return without
	}
	t = transactions{name: name, kind: m[1], to: number(m[2], 0), statement: number(m[4], -1), written: number(m[5], 0)}
	if t.kind != "base" {
		t.from, t.to = t.to, number(m[3], 0)
	}
	return t, true
}

// currentOf returns which of the names in the directory of a table or partition are current, and whether one of them
// contains deleted rows. base reports that there is a base: then files next to it are not current.
func currentOf(names []string) (current map[string]bool, base, deleted bool) {
	var newest transactions
	var deltas []transactions
	for _, name := range names {
		t, ok := parseTransactions(name)
		switch {
		case !ok:
		case t.kind != "base":
			deltas = append(deltas, t)
		case !base, t.to > newest.to, t.to == newest.to && t.written > newest.written:
			base, newest = true, t
		}
	}
	current = map[string]bool{}
	if base {
		current[newest.name] = true
	}
	// A delta follows those that it can be contained in.
	slices.SortFunc(deltas, func(a, b transactions) int {
		return cmp.Or(a.from-b.from, b.to-a.to, a.statement-b.statement, b.written-a.written)
	})
	last := map[string]transactions{} // by kind
	for _, t := range deltas {
		l, ok := last[t.kind]
		sameTransaction := ok && t.from == l.from && t.to == l.to && l.statement >= 0 && t.statement != l.statement
		covered := ok && t.to <= l.to && !sameTransaction
		if t.to <= newest.to || covered {
			continue
		}
		last[t.kind] = t
		current[t.name] = true
		deleted = deleted || t.kind == "delete_delta"
	}
	return current, base, deleted
}

// current removes the files of transactional tables that are not current. Only the metastore of Hive contains the
// transactions that were aborted or have not ended, so a note states that their rows are included.
func (f *finder) current(found []parquet.Found, tables []Table) ([]parquet.Found, model.Notes, error) {
	dirs := map[string]int{} // the directories of tables and partitions, with their index in states
	of := make([]string, len(found))
	for i := range found {
		of[i] = transactionalDir(found[i].Path, tables)
		if _, known := dirs[of[i]]; !known {
			dirs[of[i]] = len(dirs)
		}
	}
	type state struct {
		current       map[string]bool
		base, deleted bool
	}
	states := make([]state, len(dirs))
	names := make([]string, len(dirs))
	for dir, i := range dirs {
		names[i] = dir
	}
	err := parallel.Each(f.ctx, atOnce, len(names), func(i int) error {
		if names[i] == "" {
			return nil
		}
		inside, err := f.transactionsIn(names[i])
		s := &states[i]
		s.current, s.base, s.deleted = currentOf(inside)
		return err
	})
	if err != nil {
		return nil, nil, model.AsFailure(err, model.ReasonIO)
	}
	var kept []parquet.Found
	for i, file := range found {
		dir := of[i]
		s := &states[dirs[dir]]
		if s.deleted {
			return nil, nil, model.Failf(model.ReasonUser,
				"input %s is part of %s: rows of it were deleted or updated, and only Hive and Impala leave these out; "+
					"run a major compaction there before, or read all files regardless with --plain-files", file.Path,
				Table{dir, Hive})
		}
		name := first(strings.TrimPrefix(file.Path, dir+"/"))
		original := !s.base && !isTransaction(name) // from before the table was transactional
		if dir == "" || s.current[name] || original {
			kept = append(kept, file)
		}
	}
	if len(kept) == 0 {
		return nil, nil, model.Failf(model.ReasonUser,
			"input %s has no rows: newer transactions have replaced all of its files in %s; --plain-files reads them regardless",
			found[0].Path, tables[0])
	}
	text := fmt.Sprintf("%s is %s: ", tables[0].Dir, Hive)
	if len(tables) > 1 {
		text = fmt.Sprintf("the input contains %d transactional tables of Hive or Impala: ", len(tables))
	}
	if n := len(found) - len(kept); n > 0 {
		text += fmt.Sprintf("%d of %d files are left out, since newer transactions have replaced them; ", n, len(found))
	}
	return kept, model.Notes{model.CodeFileLeftOut.Note(text +
		"rows of transactions that were aborted or have not ended are included, since only the metastore lists these")}, nil
}

// transactionalDir returns the directory of the table or partition that a file belongs to, "" if it belongs to none.
func transactionalDir(path string, tables []Table) string {
	for at := 0; at < len(path); {
		name := first(path[at:])
		if at > 0 && isTransaction(name) {
			return path[:at-1]
		}
		at += len(name)
	}
	// Files from the time before the table became transactional are located next to the directories of transactions.
	if slices.ContainsFunc(tables, func(t Table) bool { return Within(t.Dir, path) }) {
		return path[:strings.LastIndexByte(path, '/')]
	}
	return ""
}

// transactionsIn returns the names of the transactions' directories in a directory.
func (f *finder) transactionsIn(dir string) ([]string, error) {
	names, all, err := f.names(dir)
	if err != nil || all {
		return names, err
	}
	for i := range signs {
		if signs[i].format != Hive {
			continue
		}
		collect := signs[i]
		collect.match = func(name string) bool {
			names = append(names, name)
			return false
		}
		if _, err := f.has(dir, &collect); err != nil {
			return nil, err
		}
	}
	return names, nil
}
