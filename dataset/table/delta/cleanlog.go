package delta

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/units"
)

const day = 24 * time.Hour

// longLog is the number of versions from which on a compaction recommends cleaning the log.
const longLog = 1000

// logNote returns table.Snapshot.LogNote. A log that still has its first commit has never been cleaned.
func (s *state) logNote(ctx context.Context) string {
	if s.version < longLog || s.metadata.Configuration.is(cleanupProperty, "false") || s.protectedBefore() > 0 {
		return ""
	}
	sizes, err := s.t.store.Sizes(ctx, []string{s.t.inLog(versionName(0, commitEnding))})
	if err != nil || sizes[0] == table.Missing { // a job does not fail for a note
		return ""
	}
	return fmt.Sprintf("the log has more than %s commits, and keeps all of them: --clean-log with --expire-snapshots "+
		"removes those that are older than %s, by default 30 days", units.Count(longLog), logRetentionProperty)
}

// protectedBefore returns the version before which the log must not be cleaned in steps, or 0. Its checkpoints hide
// commits with a dropped feature from the readers that lack it (Delta's RFC "Checkpoint Protection").
func (s *state) protectedBefore() int64 {
	properties := s.metadata.Configuration
	if !s.protocol.has(checkpointProtection) || properties.get(protectionProperty) == "" {
		return 0
	}
	return max(properties.number(protectionProperty, s.version), 0) // an invalid value protects the whole log
}

// cleanedTooEarly returns a warning if other writers may remove commits before their files have reached an age.
func (s *state) cleanedTooEarly(age time.Duration) model.Notes {
	properties := s.metadata.Configuration
	retention, err := properties.interval(logRetentionProperty, defaultLogRetention)
	// A schedule expires in steps of a 24th of the age, so other writers also come first if both times are equal.
	if err != nil || age+age/24 < retention || properties.is(cleanupProperty, "false") {
		return nil
	}
	return model.Notes{model.CodeExpiryTooEarly.Warning(
		"other writers remove commits after " + logRetentionProperty + " (" +
			cmp.Or(properties.get(logRetentionProperty), "30 days by default") + "), before their files expire. Only VACUUM " +
			"finds those files: set the property to a longer time than the age")}
}

// cleanLog removes the files of the log before an old checkpoint (PROTOCOL.md, "Metadata Cleanup"). l has the whole
// log, and the expiry has removed its files.
func (s *state) cleanLog(ctx context.Context, l *listing, e *expiry, o table.ExpireOptions, out *table.Expiry) error {
	cutoff, notes, err := s.cutoff(ctx, l, e, o)
	out.Notes = append(out.Notes, notes...)
	if err != nil {
		return err
	}
	sizes, names := l.before(cutoff)
	if len(names) == 0 {
		return nil
	}
	out.Due = true
	if o.OnlyDue {
		return nil
	}
	if err := s.t.checkCheckpoint(ctx, l, cutoff); err != nil {
		if model.AsFailure(err, model.ReasonIO).Reason != model.ReasonUser || errors.Is(err, errNotInLog) {
			return err
		}
		out.Notes = append(out.Notes, model.CodeExpiryUnfinished.Note("the log is not cleaned, because the checkpoint "+
			fmt.Sprintf("of version %d cannot replace its commits: %v", cutoff, err)))
		return nil
	}
	commits := l.after(noVersion, cutoff-1)
	if !o.DryRun {
		if removed, err := s.removeBefore(ctx, l, cutoff, names, out); !removed {
			return err
		}
	}
	for _, name := range names {
		out.Count(map[string]int64{s.t.inLog(name): sizes[name]})
	}
	out.Snapshots = int64(len(commits))
	if len(commits) > 0 {
		out.First = strconv.FormatInt(commits[0].version, 10)
		out.Last = strconv.FormatInt(commits[len(commits)-1].version, 10)
	}
	return s.t.cleanSidecars(ctx, l, cutoff, o.DryRun, out)
}

// cutoff returns the version of the checkpoint before which the log is removed, or 0.
func (s *state) cutoff(ctx context.Context, l *listing, e *expiry,
	o table.ExpireOptions) (version int64, notes model.Notes, err error) {
	properties := s.metadata.Configuration
	if properties.is(cleanupProperty, "false") {
		return 0, model.Notes{model.CodeExpiry.Notef("the log is not cleaned: the table has %s=false", cleanupProperty)}, nil
	}
	// The protected part may be removed only all at once, and a crash can interrupt any removal.
	if protected := s.protectedBefore(); l.hasBefore(protected) {
		return 0, model.Notes{model.CodeExpiry.Notef("the log is not cleaned: the feature %s protects its versions "+
			"before %d. Sluice cleans it again when Spark has removed those", checkpointProtection, protected)}, nil
	}
	retention, err := properties.interval(logRetentionProperty, defaultLogRetention)
	if err != nil {
		return 0, model.Notes{model.CodeExpiry.Notef("the log is not cleaned: %v", err)}, nil // the files have expired
	}
	now := s.t.now(ctx)
	limit := now.Add(-max(retention, now.Sub(e.before)))
	if now.Sub(limit) >= day { // the protocol cuts at midnight in UTC, so a log is cleaned once a day
		limit = limit.Truncate(day)
	}
	// A commit is removed only after the files that it has removed.
	last := int64(noVersion)
	for _, c := range l.commits {
		if c.modified.After(limit) || c.version > e.reached+1 {
			break
		}
		last = c.version
	}
	byTime := l.checkpointUpTo(last)
	if last > l.checkpointUpTo(s.version) { // on a quiet table this lasts, however old the commits get
		notes = model.Notes{model.CodeRowsRemain.Notef("the log keeps versions %d to %d with their statistics, which "+
			"can hold values of deleted rows, because no checkpoint follows them: clean it again after the next "+
			"checkpoint, which writers add with every tenth commit by default", byTime, last)}
	}
	if byTime == 0 || o.InUse == nil {
		return byTime, notes, nil
	}
	// The jobs are read after the log was listed. So a job that they lack lists the log later, and tries only versions
	// after all listed ones.
	bases, err := o.InUse(ctx)
	if err != nil {
		return 0, nil, err
	}
	for _, base := range bases {
		read, _ := strconv.ParseInt(base, 10, 64) // 0 for the job that creates the table
		last = min(last, read)
	}
	version = l.checkpointUpTo(last)
	if version < byTime {
		notes = append(notes, model.CodeExpiry.Notef(
			"the log is kept from version %d on, which an unfinished job has read: `sluice gc %s` ends "+
				"the job if it has died", last, quote.Word(s.t.root)))
	}
	return version, notes, nil
}

// hasBefore reports whether the log has a commit or a checkpoint before a version.
func (l *listing) hasBefore(version int64) bool {
	return (len(l.commits) > 0 && l.commits[0].version < version) ||
		(len(l.checkpoints) > 0 && l.checkpoints[0].version < version)
}

// checkpointUpTo returns the newest version up to one that has a checkpoint, or 0.
func (l *listing) checkpointUpTo(version int64) int64 {
	for _, c := range slices.Backward(l.checkpoints) {
		if c.version <= version {
			return c.version
		}
	}
	return 0
}

// before returns the files that the checkpoint of a version replaces, the oldest first, with their sizes as far as they
// are known.
func (l *listing) before(version int64) (sizes map[string]int64, names []string) {
	sizes = map[string]int64{}
	for _, name := range l.others {
		sizes[name] = 0
	}
	for _, c := range l.commits {
		sizes[versionName(c.version, commitEnding)] = c.size
	}
	for _, c := range l.checksums {
		sizes[versionName(c.version, checksumEnding)] = c.size
	}
	for _, c := range l.checkpoints {
		for _, part := range c.parts {
			sizes[path.Base(part.location)] = part.size
		}
	}
	first := versionName(version, "")
	for name := range sizes {
		beginsThere := version > 0 && strings.HasPrefix(name, first) && compactedCommits().MatchString(name[versionDigits:])
		if name < first || beginsThere {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return sizes, names
}

// removalBatch is the number of files of the log that are removed side by side. Other writers rely on the oldest
// commits being removed first.
const removalBatch = 100

// removeBefore removes the files that the checkpoint of a version replaces.
func (s *state) removeBefore(ctx context.Context, l *listing, version int64, names []string,
	out *table.Expiry) (removed bool, err error) {
	t := s.t
	if err := s.recordRestores(ctx, l.after(noVersion, version-1)); err != nil {
		return false, err
	}
	if hint := t.readHint(ctx); 0 < hint.Version && hint.Version < version { // readers would search for its checkpoint
		if removed, err := t.store.RemoveExpired(ctx, out, withChecksum(t.inLog(lastCheckpoint))); !removed {
			return false, err
		}
	}
	for batch := range slices.Chunk(names, removalBatch) {
		var locations []string
		for _, name := range batch {
			locations = append(locations, withChecksum(t.inLog(name))...)
		}
		if removed, err := t.store.RemoveExpired(ctx, out, locations); !removed {
			return false, err
		}
	}
	return true, nil
}

// cleanSidecars removes the sidecars that no checkpoint from a version on names. Those of the last day stay, because
// their checkpoint may not be written yet.
func (t *Table) cleanSidecars(ctx context.Context, l *listing, version int64, dryRun bool, out *table.Expiry) error {
	found, err := t.store.List(ctx, t.inLog(sidecarDir), "")
	if err != nil {
		return err
	}
	limit := t.now(ctx).Add(-day).Truncate(day)
	found = slices.DeleteFunc(found, func(f table.Entry) bool {
		return !f.Modified.Before(limit) || !strings.HasSuffix(f.Name, ".parquet")
	})
	if len(found) == 0 {
		return nil
	}
	named, err := t.sidecarsFrom(ctx, l, version)
	if err != nil {
		return err
	}
	sizes := map[string]int64{}
	for _, f := range found {
		if !named[f.Name] {
			sizes[join(t.inLog(sidecarDir), f.Name)] = f.Size
		}
	}
	_, err = t.removeCounted(ctx, sizes, dryRun, out)
	return err
}

// sidecarsFrom returns the last names of the sidecars of all checkpoints from a version on.
func (t *Table) sidecarsFrom(ctx context.Context, l *listing, version int64) (map[string]bool, error) {
	var mu sync.Mutex // guards named
	named := map[string]bool{}
	return named, parallel.Each(ctx, aheadOnDisk, len(l.checkpoints), func(i int) error {
		if c := l.checkpoints[i]; c.version < version || len(c.parts) > 1 { // one of several parts has none
			return nil
		}
		return t.readCheckpoint(ctx, l.checkpoints[i].parts[0], []string{"sidecar"}, func(a *action) error {
			if a.Sidecar == nil {
				return nil
			}
			location, err := locate(t.inLog(sidecarDir), a.Sidecar.Path)
			mu.Lock()
			defer mu.Unlock()
			named[path.Base(location)] = true
			return err
		})
	})
}
