package block

import (
	"math"
	"sync"
)

// workspace is the memory that an encoder needs only while it gathers rows or makes pages. A job with 1,600 columns has
// as many encoders for each open row group, but only as many workspaces as threads.
type workspace struct {
	// For a page that is being made.
	body, stored []byte
	codes        []uint32 // of a chunk, by its own dictionary
	inPlace      bool     // the open chunk has these codes already, and codes is not used
	widened      []uint32 // some of them
	locals       []uint32 // the code in the chunk, by code of the shared dictionary; all are unknown between chunks
	entries      []uint32 // codes of the shared dictionary, in the order of their first use in the chunk
	values       []byte   // of entries, in PLAIN form
	ends         []uint32 // entry i is values[ends[i]:ends[i+1]]
	marks        []uint8  // 1 for each entry that a page uses
	aligned      bool     // the codes take whole bytes in their pages

	// For a batch, until Encoder.free.
	slots  []uint32 // codes of its slots
	known  []uint32 // the code of each entry of a source's dictionary; unknown if it was not needed
	fresh  []uint32 // entries that are needed for the first time
	found  []uint32 // codes of fresh
	listed []uint32 // the codes of some lists
	fixed  []byte
	places []uint32
}

// unknown is the code of an entry that has none yet. It is above all others, so the maximum of codes reveals it.
const unknown = math.MaxUint32

// forget makes all codes unknown.
func forget(codes []uint32) {
	for i := range codes {
		codes[i] = unknown
	}
}

// workspaces are shared by all encoders of the process. The garbage collector frees those that are idle.
var workspaces = sync.Pool{New: func() any { return new(workspace) }}

// workspace returns the encoder's workspace, which it keeps until free.
func (e *Encoder) workspace() *workspace {
	if e.s == nil {
		e.s = workspaces.Get().(*workspace) //nolint:errcheck // the pool holds nothing else
	}
	return e.s
}
