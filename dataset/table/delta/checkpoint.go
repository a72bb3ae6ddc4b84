package delta

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

// checkpointAfter writes the checkpoint of the change's commit if one is due. It returns a note if it does not.
func (c *committer) checkpointAfter(ctx context.Context, commit commitFile) (note string) {
	interval := max(c.d.properties.number(checkpointIntervalProperty, defaultCheckpointInterval), 1)
	// A checkpoint is also due if an earlier one was missed, because another writer had its version and wrote none.
	missed := commit.version-c.state.lastCheckpoint() > interval
	if commit.version == 0 || (commit.version%interval != 0 && !missed) {
		return ""
	}
	err := c.state.apply(ctx, []commitFile{commit}, nil)
	if err == nil {
		err = c.state.writeCheckpoint(ctx)
	}
	if err != nil {
		return fmt.Sprintf("version %d is committed, but its checkpoint was not completed: %v", commit.version, err)
	}
	return ""
}

// lastCheckpoint returns the newest listed version with a checkpoint, or 0.
func (s *state) lastCheckpoint() int64 {
	if s.listed == nil || len(s.listed.checkpoints) == 0 {
		return 0
	}
	return s.listed.checkpoints[len(s.listed.checkpoints)-1].version
}

// checkpointHint is the content of _last_checkpoint.
type checkpointHint struct {
	Version int64 `json:"version"`
	Actions int64 `json:"size"`
	Bytes   int   `json:"sizeInBytes,omitempty"`
	Files   int64 `json:"numOfAddFiles"`
}

// writeCheckpoint writes a checkpoint of the kind that the table specifies. It always has one file and the classic
// name, which PROTOCOL.md permits for both versions ("Classic checkpoint"). Tombstones beyond the retention are
// dropped: Expire finds their files in the commits.
func (s *state) writeCheckpoint(ctx context.Context) error {
	kind, err := s.checkpointKind(ctx)
	if err != nil {
		return err
	}
	w, err := newCheckpointWriter(kind)
	if err != nil {
		return err
	}
	var expired int64 // an invalid retention keeps all tombstones
	if retention, err := s.metadata.Configuration.retention(); err == nil {
		expired = s.t.now(ctx).Add(-retention).UnixMilli()
	}
	if kind.second {
		w.writeVersion(s.version)
	}
	head := []action{{Protocol: s.protocol}, {Metadata: s.metadata}}
	for _, app := range slices.Sorted(maps.Keys(s.txns)) {
		head = append(head, action{Txn: s.txns[app]})
	}
	for _, name := range slices.Sorted(maps.Keys(s.domains)) {
		head = append(head, action{Domain: s.domains[name]})
	}
	for i := range head {
		if err := w.write(&head[i]); err != nil {
			return err
		}
	}
	hint := checkpointHint{Version: s.version}
	err = s.eachFile(ctx, func(a *action, _ time.Time) error {
		if a.Add != nil {
			hint.Files++
		} else if deleted := a.Remove.Deleted; deleted != nil && *deleted < expired {
			return nil
		}
		return w.write(a)
	})
	if err != nil {
		return err
	}
	content, err := w.finish()
	if err != nil {
		return err
	}
	err = s.t.store.Create(ctx, s.t.inLog(versionName(s.version, checkpointEnding)), content)
	if errors.Is(err, fs.ErrExist) {
		return nil // another writer was faster, and writes the hint for its file
	}
	if err != nil {
		return err
	}
	hint.Actions, hint.Bytes = w.actions, len(content)
	return s.t.writeHint(ctx, hint)
}

// readHint returns the content of _last_checkpoint; zero if it cannot be read, because no reader needs it.
func (t *Table) readHint(ctx context.Context) (hint checkpointHint) {
	content, err := t.store.Read(ctx, t.inLog(lastCheckpoint))
	if err != nil || json.Unmarshal(content, &hint) != nil {
		return checkpointHint{}
	}
	return hint
}

// writeHint replaces _last_checkpoint unless it names a later checkpoint.
func (t *Table) writeHint(ctx context.Context, hint checkpointHint) error {
	if t.readHint(ctx).Version > hint.Version {
		return nil
	}
	content, err := json.Marshal(hint)
	if err != nil {
		return err
	}
	if err := t.store.Replace(ctx, t.inLog(lastCheckpoint), content); err != nil {
		return err
	}
	if storage.IsURL(t.root) {
		return nil
	}
	// Hadoop's local file system rejects a file that differs from the checksum next to it.
	return t.store.Remove(ctx, t.inLog("."+lastCheckpoint+checksumEnding))
}
