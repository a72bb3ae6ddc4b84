package losers

import (
	"context"

	"github.com/sluice-engine/sluice/columns/vector"
)

// Rows become records in steps, with a loop for each kind of work. A processor stalls if it reads a key whose pieces it
// has just written, and a loop that only looks up hashes can wait for several cache misses at once.

const (
	// A step ends at stepRows, or as soon as its keys or its versions have stepBytes.
	stepRows  = 256
	stepBytes = 16 << 10
)

// batch turns the vectors of a scanner into records. One goroutine uses it.
type batch struct {
	*scanner
	key, version, compared *encoder
	// first is the id of the first row. deletes is nil, or has the mark of each row.
	first   rowID
	deletes []byte

	step    step
	digests []byte // a buffer
}

// step has some consecutive rows of a batch, without those that need no record.
type step struct {
	rows           []stepRow
	keys, versions []byte
}

// stepRow is a record whose key and version are in a step.
type stepRow struct {
	id                     rowID
	hash                   uint64
	keyFrom, keyTo         int
	versionFrom, versionTo int
	state                  state
}

func (s *step) keyOf(r *stepRow) []byte     { return s.keys[r.keyFrom:r.keyTo] }
func (s *step) versionOf(r *stepRow) []byte { return s.versions[r.versionFrom:r.versionTo] }

func (s *scanner) newBatch() *batch {
	return &batch{scanner: s, key: newEncoder(s.keyColumns), version: newEncoder(s.versionColumns),
		compared: newEncoder(s.comparedColumns), step: step{rows: make([]stepRow, stepRows)}}
}

// set selects the rows, and returns the vectors that follow those of the encoders.
func (b *batch) set(vecs []*vector.Vector) []*vector.Vector {
	return b.compared.set(b.version.set(b.key.set(vecs)))
}

// scatter adds the records of all rows. It returns the row of an error.
func (b *batch) scatter(ctx context.Context, first rowID, deletes []byte, out *scatter) (row int, err error) {
	if b.NoKeys {
		return 0, nil
	}
	b.first, b.deletes = first, deletes
	rows := b.key.columns[0].vec.Rows
	end := rows
	if b.Side == builds && !b.WholeRows {
		end = b.key.firstNull(rows)
	}
	for row < end && !b.onlyChecks {
		b.encodeKeys(row, min(end-row, stepRows))
		if row, err = b.encodeVersions(row); err != nil {
			return row, err
		}
		if err := out.addStep(ctx, &b.step, b.Side); err != nil {
			return row, err
		}
	}
	if end < rows {
		return end, errNullKey
	}
	return 0, nil
}

// encodeKeys begins a step with the keys and the hashes of at least one row, and at most n.
func (b *batch) encodeKeys(from, n int) {
	rows, keys := b.step.rows[:n], b.step.keys[:0]
	for i := range rows {
		if len(keys) >= stepBytes {
			rows = rows[:i]
			break
		}
		rows[i].keyFrom = len(keys)
		keys = b.key.appendRow(keys, from+i)
		if b.WholeRows { // no row's bytes begin with those of another row, so zeros make no rows equal
			keys = append(keys, make([]byte, -len(keys)&(pairBytes-1))...)
		}
		rows[i].keyTo = len(keys)
	}
	b.step.rows, b.step.keys = rows, keys
	if b.WholeRows {
		b.digestKeys()
	}
	for i := range rows {
		rows[i].hash = b.Hashing.of(b.step.keyOf(&rows[i]))
	}
}

// digestKeys replaces the keys of the step by their digests.
func (b *batch) digestKeys() {
	digests := b.digests[:0]
	for i := range b.step.rows {
		r := &b.step.rows[i]
		digests = b.digester.appendDigest(digests, b.step.keyOf(r))
		r.keyFrom, r.keyTo = len(digests)-digestBytes, len(digests)
	}
	b.step.keys = append(b.step.keys[:0], digests...)
	b.digests = digests
}

// encodeVersions completes a step that begins at a row. It returns the row after the step, or that of an error.
func (b *batch) encodeVersions(row int) (_ int, err error) {
	all, kept, versions := b.step.rows, 0, b.step.versions[:0]
	for i := 0; i < len(all) && len(versions) < stepBytes; i, row = i+1, row+1 {
		if !b.Hashing.Range.has(all[i].hash) {
			continue
		}
		if b.Side == probes && ((b.sieve != nil && !b.sieve.mayHave(all[i].hash)) || b.key.isNull(row)) {
			continue
		}
		r, mark := &all[kept], noDelete
		if kept < i {
			*r = all[i]
		}
		if b.deletes != nil {
			mark = b.deletes[row]
		}
		r.id, r.state = b.first+rowID(row), stateOf(mark)
		r.versionFrom = len(versions)
		if versions, err = b.version.appendVersion(versions, row); err != nil {
			return row, err
		}
		if len(b.compared.columns) > 0 {
			versions = b.compared.appendHash(versions, row, mark != noDelete)
		}
		r.versionTo = len(versions)
		kept++
	}
	b.step.rows, b.step.versions = all[:kept], versions
	return row, nil
}
