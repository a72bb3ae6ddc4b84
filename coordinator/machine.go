package coordinator

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"github.com/sluice-engine/sluice/coordinator/core"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/transport"
)

// A snapshot of a Machine consists of this magic, the length of the job log (four bytes, big-endian), the job log as
// JSON, and the snapshot of the core.
const machineMagic = "SLUMACH1"

// Machine is the replicated state of the coordinators, which every server of a cluster keeps (see journal.Machine). It
// contains a core that only applies journal entries and makes no decisions, and the log of each job. The server that
// leads starts its Coordinator from an image of its Machine, and still applies all entries to the Machine. The two
// cores share the lists of files.
type Machine struct {
	cfg  core.Config
	core *core.Core
	log  *jobLog
}

// NewMachine returns the state before the first entry.
func NewMachine(cfg core.Config) *Machine {
	return &Machine{cfg: cfg, core: core.New(cfg), log: newJobLog()}
}

// Apply implements journal.Machine.
func (m *Machine) Apply(entry []byte) error {
	var e core.Entry
	if err := json.Unmarshal(entry, &e); err != nil {
		return err
	}
	e, ok, err := m.core.Whole(e)
	if err != nil || !ok {
		return err
	}
	if err := m.core.Apply(e); err != nil {
		return err
	}
	m.log.note(&e)
	m.log.noteSchedule(&e, m.core)
	return nil
}

// Snapshot implements journal.Machine.
func (m *Machine) Snapshot() (io.WriterTo, error) {
	state, err := m.core.Image()
	if err != nil {
		return nil, err
	}
	log, err := m.log.save()
	if err != nil {
		return nil, err
	}
	m.core.Quiet()
	return &machineImage{log: log, core: state}, nil
}

// machineImage is the state of a Machine at one moment.
type machineImage struct {
	log  []byte
	core *core.Image
}

// WriteTo writes the snapshot.
func (im *machineImage) WriteTo(w io.Writer) (int64, error) {
	head := binary.BigEndian.AppendUint32([]byte(machineMagic), uint32(len(im.log)))
	n, err := w.Write(append(head, im.log...))
	if err != nil {
		return int64(n), err
	}
	more, err := im.core.WriteTo(w)
	return int64(n) + more, err
}

// errMachine is returned for a snapshot that cannot be read.
var errMachine = errors.New("this is not a snapshot of a coordinator, or its version is not supported")

// Restore implements journal.Machine.
func (m *Machine) Restore(snapshot []byte) error {
	head := len(machineMagic) + 4
	if len(snapshot) < head || string(snapshot[:len(machineMagic)]) != machineMagic {
		return errMachine
	}
	n := binary.BigEndian.Uint32(snapshot[len(machineMagic):])
	rest := snapshot[head:]
	if uint64(n) > uint64(len(rest)) {
		return fmt.Errorf("%w: the length of its job log is %d bytes, but only %d bytes follow", errMachine, n, len(rest))
	}
	log := bytes.Clone(rest[:n]) // so that the memory of the snapshot is free as soon as it is unpacked
	c, err := core.Restore(m.cfg, rest[n:])
	if err != nil {
		return err
	}
	if err := m.log.load(log); err != nil {
		return fmt.Errorf("%w: %w", errMachine, err)
	}
	m.core = c
	return nil
}

// Lines calls send with the log of a job. With follow it also sends new lines, until the job has ended. It may be
// called concurrently with all other methods.
func (m *Machine) Lines(ctx context.Context, job model.JobID, follow bool, send func([]model.LogLine) error) error {
	for from := 0; ; {
		lines, next, ended, changed, ok := m.log.since(job, from)
		if !ok {
			return fmt.Errorf("%w: %q (sluice get jobs lists them)", transport.ErrNoJob, job)
		}
		if len(lines) > 0 {
			if err := send(lines); err != nil {
				return err
			}
		}
		from = next
		if ended || !follow {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
		}
	}
}
