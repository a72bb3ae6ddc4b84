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

	"github.com/sluice-engine/sluice/dataset/table/settings"
	"github.com/sluice-engine/sluice/storage"
)

// checkpointAfter writes the checkpoint of the change's commit if one is due. It returns a note if it does not.
func (c *committer) checkpointAfter(ctx context.Context, commit commitFile) (note string) {
	properties := c.d.properties
	interval := max(properties.number(checkpointIntervalProperty, defaultCheckpointInterval), 1)
	switch {
	case commit.version == 0 || commit.version%interval != 0, properties.is(checkpointPolicyProperty, "v2"):
		return ""
	case len(settings.Delta.Among(properties.plain(), settings.Checkpoints)) > 0:
		return fmt.Sprintf("the checkpoint of version %d is left to other writers, because the table requires statistics "+
			"as structs in it", commit.version)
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

// checkpointHint is the content of _last_checkpoint.
type checkpointHint struct {
	Version int64 `json:"version"`
	Actions int64 `json:"size"`
	Bytes   int   `json:"sizeInBytes"`
	Files   int64 `json:"numOfAddFiles"`
}

// writeCheckpoint writes a classic checkpoint. It keeps all tombstones, so that Expire finds their files.
func (s *state) writeCheckpoint(ctx context.Context) error {
	w, err := newCheckpointWriter()
	if err != nil {
		return err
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

// writeHint replaces _last_checkpoint unless it names a later checkpoint.
func (t *Table) writeHint(ctx context.Context, hint checkpointHint) error {
	var old checkpointHint
	content, err := t.store.Read(ctx, t.inLog(lastCheckpoint))
	if err == nil && json.Unmarshal(content, &old) == nil && old.Version > hint.Version {
		return nil
	}
	if content, err = json.Marshal(hint); err != nil {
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
