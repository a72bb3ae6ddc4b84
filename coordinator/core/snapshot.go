package core

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"time"

	"github.com/klauspost/compress/s2"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/scheduler"
)

// A snapshot contains the durable state and replaces the entries before it: eight bytes of magic, the CRC32C of the
// rest (little-endian), then JSON in s2. Fields may be added, but never renamed or given another meaning. Version has
// the same meaning as for entries.

// snapshotMagic also identifies the encoding of the rest.
const snapshotMagic = "SLUSNAP2"

const snapshotHeader = len(snapshotMagic) + 4

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// MaxSnapshotBytes limits a snapshot, packed and unpacked.
const (
	MaxSnapshotBytes    = 256 << 20
	maxSnapshotUnpacked = 4 << 30
	maxRatio            = 1 << 10 // limits the compression ratio of data that is larger than smallUnpacked
	smallUnpacked       = 64 << 20
)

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

// Snapshot returns the durable state. It may be called at any time between events. The state includes the entries that
// Handle asked the shell to append, so the snapshot may be stored only after they are durable.
func (c *Core) Snapshot() ([]byte, error) {
	b, err := json.Marshal(c.durable())
	if err != nil {
		return nil, fmt.Errorf("snapshot: %w", err)
	}
	packed := s2.Encode(nil, b)
	out := append(make([]byte, 0, snapshotHeader+len(packed)), snapshotMagic...)
	out = binary.LittleEndian.AppendUint32(out, crc32.Checksum(packed, castagnoli))
	out = append(out, packed...)
	if len(out) > MaxSnapshotBytes {
		return nil, fmt.Errorf("snapshot of %s: the limit is %s", model.Size(len(out)), model.Size(MaxSnapshotBytes))
	}
	return out, nil
}

// durable returns the content of a snapshot.
func (c *Core) durable() snapshot {
	s := snapshot{
		Version:   c.snapshotVersion(),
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

// snapshotVersion returns the version that the state needs; see Version.
func (c *Core) snapshotVersion() int {
	version := model.VersionFirst
	for _, j := range c.active {
		version = max(version, PlanVersion(j.Conf.Features, len(j.Planned) > 0), specVersion(&j.Spec, j.Continues),
			keyVersion(j.KeyMarker))
	}
	if c.activeSchedules() > 0 {
		version = max(version, model.VersionSchedules)
	}
	return version
}

// unpackSnapshot checks a snapshot's frame and returns the JSON in it.
func unpackSnapshot(b []byte) ([]byte, error) {
	if len(b) < snapshotHeader || len(b) > MaxSnapshotBytes || string(b[:len(snapshotMagic)]) != snapshotMagic {
		return nil, errSnapshot
	}
	sum := binary.LittleEndian.Uint32(b[len(snapshotMagic):])
	b = b[snapshotHeader:]
	if crc32.Checksum(b, castagnoli) != sum {
		return nil, fmt.Errorf("%w: bad checksum", errSnapshot)
	}
	return unpackS2(b)
}

// unpackS2 checks the declared unpacked size before it allocates memory.
func unpackS2(b []byte) ([]byte, error) {
	n, err := s2.DecodedLen(b)
	implausible := n > smallUnpacked && n/maxRatio > len(b)
	if err != nil || n > maxSnapshotUnpacked || implausible {
		return nil, fmt.Errorf("%w: %d bytes unpack to %d", errSnapshot, len(b), n)
	}
	text, err := s2.Decode(nil, b)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", errSnapshot, err)
	}
	return text, nil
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
	if s.Version < model.VersionFirst || s.Version > Version {
		return nil, fmt.Errorf("%w: the snapshot has version %d, this sluice knows versions %d to %d", ErrVersion, s.Version,
			model.VersionFirst, Version)
	}
	c := New(cfg)
	if c.sched, err = scheduler.Restore(c.cfg.Scheduler, s.Scheduler); err != nil {
		return nil, err
	}
	c.now = s.Now.UTC()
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
