package core

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/sluice-engine/sluice/model"
)

// EntryPart contains some of the JSON of an entry that is larger than MaxEntryBytes, in order. The entry takes effect
// with its last part. A part with Seq 0, and every other entry, discards an incomplete entry before it: its coordinator
// died before it appended the rest.
type EntryPart struct {
	Seq  int    `json:"seq"`
	Last bool   `json:"last,omitempty"`
	JSON []byte `json:"json"`
}

// incompleteEntry is an entry of which only some parts have been applied.
type incompleteEntry struct {
	seq  int
	text []byte
}

// partJSON is the size of the JSON in one part; base64 makes it a third larger.
const partJSON = partBytes / 4 * 3

// Encode returns an entry as JSON, in parts of at most MaxEntryBytes that have to be appended to the journal together.
func Encode(e Entry) ([][]byte, error) {
	text, err := json.Marshal(e)
	if err != nil || len(text) <= MaxEntryBytes {
		return [][]byte{text}, err
	}
	var out [][]byte
	for seq := 0; len(text) > 0; seq++ {
		n := min(len(text), partJSON)
		part, err := encodePart(e, EntryPart{Seq: seq, Last: n == len(text), JSON: text[:n]})
		if err != nil {
			return nil, err
		}
		out, text = append(out, part), text[n:]
	}
	return out, nil
}

func encodePart(whole Entry, p EntryPart) ([]byte, error) {
	return json.Marshal(Entry{Version: whole.Version, Now: whole.Now, EntryPart: &p})
}

// Whole returns the entry that takes effect with e: e itself, or the entry of which e is the last part. ok is false if
// more parts follow. Apply accepts only whole entries.
func (c *Core) Whole(e Entry) (whole Entry, ok bool, err error) {
	p := e.EntryPart
	if p == nil {
		c.partialEntry = incompleteEntry{}
		return e, true, nil
	}
	if err := e.checkVersion(); err != nil {
		return e, false, err
	}
	if p.Seq == 0 {
		c.partialEntry = incompleteEntry{}
	}
	if p.Seq != c.partialEntry.seq {
		return e, false, fmt.Errorf("journal entry_part: part %d of an entry follows %d parts of %d bytes", p.Seq,
			c.partialEntry.seq, len(c.partialEntry.text))
	}
	c.partialEntry.seq++
	c.partialEntry.text = append(c.partialEntry.text, p.JSON...)
	if !p.Last {
		return e, false, nil
	}
	text := c.partialEntry.text
	c.partialEntry = incompleteEntry{}
	if err := json.Unmarshal(text, &whole); err != nil {
		return e, false, fmt.Errorf("journal entry_part: %w", err)
	}
	if whole.EntryPart != nil {
		return e, false, errors.New("journal entry_part: the parts make another part")
	}
	return whole, true, nil
}

// maxSchemaBytes limits the schemas of a job. Every assignment of a task has them, and must fit into one message to the
// executor.
const maxSchemaBytes = 24 << 20

// checkSchema refuses a job whose schemas do not fit into an assignment.
func checkSchema(c *model.JobConf) error {
	if n := len(c.InputSchema) + len(c.RecordSchema); n > maxSchemaBytes {
		return model.Failf(model.ReasonUser,
			"the names and types of the input's columns take %s, and a job may have %s of them: take fewer columns with --select, or shorten their names",
			model.Size(n), model.Size(maxSchemaBytes))
	}
	return nil
}
