package delta

import (
	"context"
	"encoding/json"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/google/uuid"
)

// A RESTORE keeps all txn actions, so only its commit shows that the table lacks the rows of a key or of a read list.
// Before Sluice removes such a commit from the log, it records it in a txn action. The name is restoredPrefix and the
// version of the RESTORE. The number is the version that it has restored, or noVersion if that is not known. This
// format is durable.
const restoredPrefix = "sluice.restored."

// undoneBy returns the RESTORE after which the table lacks the rows of a version, or noVersion. later are the commits
// after that version, as far as the log has them.
func (s *state) undoneBy(ctx context.Context, version int64, later []commitFile) (int64, error) {
	if restore, err := s.t.restoredBefore(ctx, later); restore != noVersion || err != nil {
		return restore, err
	}
	// The history of the rows leads from each RESTORE to its target, and passes over the versions between them.
	recorded, reached := s.recordedRestores(), s.version
	for _, restore := range slices.Backward(slices.Sorted(maps.Keys(recorded))) {
		switch target := recorded[restore]; {
		case restore > reached || restore <= version:
		case target < version:
			return restore, nil
		default:
			reached = target
		}
	}
	return noVersion, nil
}

// recordedRestores returns the target of each recorded RESTORE.
func (s *state) recordedRestores() map[int64]int64 {
	targets := map[int64]int64{}
	for app, t := range s.txns {
		digits, recorded := strings.CutPrefix(app, restoredPrefix)
		if restore, err := strconv.ParseInt(digits, 10, 64); recorded && err == nil {
			targets[restore] = t.Version
		}
	}
	return targets
}

// recordRestores commits the txn actions for the RESTORE commits among some, if the table has a key or a read list.
func (s *state) recordRestores(ctx context.Context, commits []commitFile) error {
	_, _, hasList := s.list()
	isKey := func(app string) bool { return strings.HasPrefix(app, keyPrefix) }
	if !hasList && !slices.ContainsFunc(slices.Collect(maps.Keys(s.txns)), isKey) {
		return nil
	}
	targets, err := s.t.restoresIn(ctx, commits)
	if err != nil {
		return err
	}
	for restore := range s.recordedRestores() {
		delete(targets, restore)
	}
	if len(targets) == 0 {
		return nil
	}
	var records []action
	for _, restore := range slices.Sorted(maps.Keys(targets)) {
		app := restoredPrefix + strconv.FormatInt(restore, 10)
		records = append(records, action{Txn: &txn{app, targets[restore], new(int64(neverExpires))}})
	}
	return s.commitRecords(ctx, records)
}

// commitRecords commits txn actions after the newest version. They conflict with nothing, and a repetition does no
// harm.
func (s *state) commitRecords(ctx context.Context, records []action) error {
	if err := s.t.checkWriters(); err != nil {
		return err
	}
	for deadline := s.t.options.Now().Add(maxCommitTime); s.t.options.Now().Before(deadline); {
		if err := s.applyLater(ctx, nil); err != nil {
			return err
		}
		info, err := s.emptyCommit(ctx, uuid.NewString())
		if err != nil {
			return err
		}
		content, err := encodeActions(append([]action{info}, records...))
		if err != nil {
			return err
		}
		err = s.t.store.Create(ctx, s.t.inLog(versionName(s.version+1, commitEnding)), content)
		if !errors.Is(err, fs.ErrExist) {
			return err
		}
	}
	return s.t.conflict("other writers have taken every version for %v", maxCommitTime)
}

// restoresIn returns the target of each RESTORE among consecutive commits; noVersion if it is not known. The target is
// the last earlier version with the same files, or else the version that the commit states.
func (t *Table) restoresIn(ctx context.Context, commits []commitFile) (map[int64]int64, error) {
	targets := map[int64]int64{}
	if len(commits) == 0 {
		return targets, nil
	}
	files := newFileSet()
	lastWith := map[fileKey]int64{}
	current := commits[0].version - 1
	info := &action{}
	endCommit := func() {
		if info.info().Operation == restoreOperation {
			target, known := lastWith[files.sum]
			if !known {
				target = statedTarget(info)
			}
			targets[current] = target
		}
		lastWith[files.sum] = current
	}
	err := t.readCommits(ctx, commits, func(c commitFile, a *action) error {
		if c.version != current {
			endCommit()
			current, info = c.version, &action{}
		}
		if a.CommitInfo != nil {
			info = a
		}
		files.apply(a)
		return nil
	})
	endCommit()
	return targets, err
}

// statedTarget returns the version that a RESTORE states, or noVersion for one by time.
func statedTarget(info *action) int64 {
	var stated struct {
		Parameters struct{ Version json.Number } `json:"operationParameters"` // a number, or the text of one
	}
	_ = json.Unmarshal(info.CommitInfo, &stated) // any other value states none
	version, err := stated.Parameters.Version.Int64()
	if err != nil {
		return noVersion
	}
	return version
}

// fileSet identifies the live files of a version by their difference from those of a first one.
type fileSet struct {
	sum  fileKey // XOR of the keys of the files that were added or removed since
	live map[fileKey]bool
}

func newFileSet() *fileSet { return &fileSet{live: map[fileKey]bool{}} }

func (s *fileSet) apply(a *action) {
	f := a.file()
	if f == nil {
		return
	}
	key, added := f.key(), a.Add != nil
	if was, known := s.live[key]; !known || was != added {
		s.sum = xor(s.sum, key)
	}
	s.live[key] = added
}

func xor(a, b fileKey) fileKey { return fileKey{Hi: a.Hi ^ b.Hi, Lo: a.Lo ^ b.Lo} }

// restoredBefore returns the commit that has restored a version before the one that the commits follow, the first
// version. It returns noVersion if there is none, or if a later RESTORE has undone it.
//
// A RESTORE by time does not record the version. Its result is therefore compared with the sets of files that the
// versions from the first on had.
func (t *Table) restoredBefore(ctx context.Context, commits []commitFile) (int64, error) {
	files := newFileSet()
	good := map[fileKey]bool{files.sum: true} // the sets of the versions that have the rows of the first
	bad := int64(noVersion)
	var restores bool
	current := int64(noVersion)
	endCommit := func() {
		switch {
		case restores && good[files.sum]:
			bad = noVersion
		case restores:
			bad = current
		case bad == noVersion:
			good[files.sum] = true
		}
	}
	err := t.readCommits(ctx, commits, func(c commitFile, a *action) error {
		if c.version != current {
			endCommit()
			current, restores = c.version, false
		}
		if a.CommitInfo != nil {
			restores = a.info().Operation == restoreOperation
		}
		files.apply(a)
		return nil
	})
	endCommit()
	return bad, err
}
