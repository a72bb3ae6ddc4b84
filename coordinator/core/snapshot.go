package core

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

// A snapshot contains the durable state as JSON in a frame, and replaces the entries before it. Fields may be added,
// but never renamed or given another meaning. Version has the same meaning as for entries.

var errSnapshot = errors.New("not a snapshot of a coordinator, or a damaged one")

type snapshot struct {
	Version   int                    `json:"version"`
	Now       time.Time              `json:"now"`
	Jobs      []*job                 `json:"jobs,omitempty"`
	Executors []executorSnapshot     `json:"executors,omitempty"`
	Lost      []model.ExecutorID     `json:"lost,omitempty"`
	Scheduler scheduler.Snapshot     `json:"scheduler"`
	Schedules []*schedule            `json:"schedules,omitempty"`
	Successes map[string]LastSuccess `json:"successes,omitempty"`
	// Parts is the number of applied parts of an incomplete entry, and Part is their JSON.
	Parts int    `json:"parts,omitempty"`
	Part  []byte `json:"part,omitempty"`
}

type executorSnapshot struct {
	ID     model.ExecutorID `json:"id"`
	Number uint64           `json:"number"`
	Lost   bool             `json:"lost,omitempty"`
}

// Snapshot returns the bytes of Image.
func (c *Core) Snapshot() ([]byte, error) {
	im, err := c.Image()
	if err != nil {
		return nil, err
	}
	var b bytes.Buffer
	_, err = im.WriteTo(&b)
	return b.Bytes(), err
}

// durable returns the content of a snapshot.
func (c *Core) durable() snapshot {
	s := snapshot{
		Version:   c.version,
		Now:       c.now,
		Jobs:      c.jobList,
		Schedules: c.schedules,
		Successes: c.successes,
		Lost:      c.lost,
		Scheduler: c.sched.Snapshot(),
		Parts:     c.partialEntry.seq,
		Part:      c.partialEntry.text,
	}
	for _, x := range c.executorList {
		s.Executors = append(s.Executors, executorSnapshot{x.id, x.number, !x.alive})
	}
	return s
}

// Restore returns a core with the state of a snapshot. Apply the later entries next, then call Recovered. The error for
// a snapshot of a newer version is ErrVersion.
func Restore(cfg Config, b []byte) (*Core, error) {
	text, err := unpackSnapshot(b)
	if err != nil {
		return nil, err
	}
	var s snapshot
	if err := json.Unmarshal(text, &s); err != nil {
		return nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	return s.core(cfg)
}

// core returns a core that owns the content of the snapshot.
func (s *snapshot) core(cfg Config) (_ *Core, err error) {
	if s.Version < oldestVersion || s.Version > Version {
		return nil, fmt.Errorf("%w: the snapshot has version %d, this sluice knows versions %d to %d", ErrVersion, s.Version,
			oldestVersion, Version)
	}
	c := New(cfg)
	if c.sched, err = scheduler.Restore(c.cfg.Scheduler, s.Scheduler); err != nil {
		return nil, err
	}
	c.version, c.now = s.Version, s.Now.UTC()
	c.partialEntry = incompleteEntry{seq: s.Parts, text: s.Part}
	for _, x := range s.Executors {
		e := c.findOrAddExecutor(x.ID)
		e.number, e.alive = x.Number, !x.Lost
	}
	maps.Copy(c.successes, s.Successes)
	c.lost = slices.Clone(s.Lost)
	for _, id := range c.lost {
		if c.executors[id] == nil {
			return nil, fmt.Errorf("%w: executor %s was lost and is not known", errSnapshot, id)
		}
	}
	for i, j := range s.Jobs {
		if j == nil {
			return nil, fmt.Errorf("%w: job %d is missing", errSnapshot, i)
		}
		if err := c.restoreJob(j); err != nil {
			return nil, fmt.Errorf("%w: job %s: %w", errSnapshot, j.ID, err)
		}
	}
	if err := c.restoreSchedules(s.Schedules); err != nil {
		return nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	return c, nil
}

// restoreJob adds a job of a snapshot.
func (c *Core) restoreJob(j *job) error {
	if c.jobs[j.ID] != nil {
		return errors.New("the snapshot contains it twice")
	}
	if n := j.Change.numSplits(); n < 0 || n > j.Splits.len() {
		return fmt.Errorf("it rewrites %d splits of %d", n, j.Splits.len())
	}
	if j.Passes != nil && len(j.Passes.List) == 0 {
		return errors.New("it has no pass")
	}
	if j.Conf.Job != "" {
		j.setOptions()
	}
	if j.State == model.JobRunning || j.State == model.JobPublishing {
		j.shapes = j.plannedShapes()
	}
	if len(j.Stages) > len(j.shapes) {
		return fmt.Errorf("%d stages of %d", len(j.Stages), len(j.shapes))
	}
	for n, st := range j.Stages {
		if st == nil {
			return fmt.Errorf("stage %d is missing", n)
		}
		for i, t := range st.Tasks {
			if t.Current < 0 || t.Current > len(t.Outputs) {
				return fmt.Errorf("task %d of stage %d: result %d of %d", i, n, t.Current, len(t.Outputs))
			}
		}
	}
	if before := c.jobs[j.Continues]; before != nil {
		before.followUp = j
	}
	c.jobs[j.ID] = j
	c.jobList = append(c.jobList, j)
	if !j.State.Terminal() {
		c.active = append(c.active, j)
	}
	c.endedBytes += j.EndedBytes
	return nil
}
