package block

import "sync"

// workspace is the memory that an encoder needs only while it gathers rows or makes pages. A job with 1,600 columns has
// as many encoders for each open row group, but only as many workspaces as threads.
type workspace struct {
	// For a page that is being made.
	body, stored []byte
	codes        []uint32 // of a chunk, by its own dictionary
	locals       []uint32 // the code + 1 in the chunk, by code of the shared dictionary; all are 0 between chunks
	entries      []uint32 // codes of the shared dictionary, in the order of their first use in the chunk
	values       []byte   // of entries, in PLAIN form
	ends         []uint32 // entry i is values[ends[i]:ends[i+1]]
	marks        []uint64

	// For a batch, until Encoder.free.
	slots  []uint32 // codes of its slots
	known  []uint32 // code + 1 of each entry of a source's dictionary; 0 if it was not needed
	fresh  []uint32 // entries that are needed for the first time
	found  []uint32 // codes of fresh
	fixed  []byte
	places []uint32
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
