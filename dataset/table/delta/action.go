package delta

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
)

// action is a line of a commit or a row of a checkpoint. Unknown actions and fields are ignored, as the protocol
// requires.
type action struct {
	CommitInfo json.RawMessage `json:"commitInfo,omitempty"`
	Protocol   *protocol       `json:"protocol,omitempty"`
	Metadata   *metadata       `json:"metaData,omitempty"`
	Txn        *txn            `json:"txn,omitempty"`
	Domain     *domain         `json:"domainMetadata,omitempty"`
	Add        *add            `json:"add,omitempty"`
	Remove     *remove         `json:"remove,omitempty"`
	Sidecar    *sidecar        `json:"sidecar,omitempty"`
	Change     *changeFile     `json:"cdc,omitempty"`

	// flaw is why the action is not valid, or nil. It refuses the table only if no later action replaces this one.
	flaw error
}

// texts is a map of the log. Its values may be null.
type texts map[string]*string

// get returns the value of a key, or "" if it is missing or null.
func (t texts) get(key string) string {
	if v := t[key]; v != nil {
		return *v
	}
	return ""
}

type metadata struct {
	ID               string   `json:"id"`
	Name             *string  `json:"name,omitempty"`
	Description      *string  `json:"description,omitempty"`
	Format           format   `json:"format"`
	Schema           string   `json:"schemaString"`
	PartitionColumns []string `json:"partitionColumns"`
	Configuration    texts    `json:"configuration"`
	Created          *int64   `json:"createdTime,omitempty"`
}

type format struct {
	Provider string `json:"provider"`
	Options  texts  `json:"options"`
}

// txn records the progress of an application.
type txn struct {
	AppID   string `json:"appId"`
	Version int64  `json:"version"`
	Updated *int64 `json:"lastUpdated,omitempty"`
}

type domain struct {
	Name          string `json:"domain"`
	Configuration string `json:"configuration"`
	Removed       bool   `json:"removed"`
}

// logicalFile has the fields that add and remove share. Path and Vector identify it.
type logicalFile struct {
	Path          string  `json:"path"`
	Partition     texts   `json:"partitionValues"`
	Size          *int64  `json:"size,omitempty"`
	DataChange    *bool   `json:"dataChange"`
	Tags          texts   `json:"tags,omitempty"`
	Vector        *vector `json:"deletionVector,omitempty"`
	BaseRowID     *int64  `json:"baseRowId,omitempty"`
	CommitVersion *int64  `json:"defaultRowCommitVersion,omitempty"`
}

// changesData reports whether an action changes the rows of the table, which is assumed unless it states otherwise.
func (f *logicalFile) changesData() bool { return f.DataChange == nil || *f.DataChange }

type add struct {
	logicalFile
	Modified int64   `json:"modificationTime"`
	Stats    string  `json:"stats,omitempty"`
	Provider *string `json:"clusteringProvider,omitempty"`
}

type remove struct {
	logicalFile
	Deleted  *int64 `json:"deletionTimestamp,omitempty"`
	Extended *bool  `json:"extendedFileMetadata,omitempty"`
	Stats    string `json:"stats,omitempty"`
}

// sidecar names a file with the adds and removes of a checkpoint.
type sidecar struct {
	Path string `json:"path"`
}

// changeFile names a file with the rows that a commit has changed, for the readers of the change feed.
type changeFile struct {
	Path string `json:"path"`
}

// commitInfo has the fields of a commit's provenance that Sluice writes or reads.
type commitInfo struct {
	InCommitTimestamp *int64            `json:"inCommitTimestamp,omitempty"`
	Timestamp         int64             `json:"timestamp"`
	Operation         string            `json:"operation"`
	Parameters        map[string]string `json:"operationParameters"`
	ReadVersion       *int64            `json:"readVersion,omitempty"`
	IsolationLevel    string            `json:"isolationLevel,omitempty"`
	BlindAppend       bool              `json:"isBlindAppend"`
	Metrics           map[string]string `json:"operationMetrics,omitempty"`
	Tags              map[string]string `json:"tags,omitempty"`
	Engine            string            `json:"engineInfo"`
	// TxnID is the id of the change, by which a commit is recognized after its answer was lost.
	TxnID string `json:"txnId"`
}

// info returns the provenance of an action. Writers may store any JSON there, so fields of other types stay empty.
func (a *action) info() commitInfo {
	var info commitInfo
	_ = json.Unmarshal(a.CommitInfo, &info) // the decoder continues after a field of another type
	return info
}

// file returns the file of an add or a remove, or nil for other actions.
func (a *action) file() *logicalFile {
	switch {
	case a.Add != nil:
		return &a.Add.logicalFile
	case a.Remove != nil:
		return &a.Remove.logicalFile
	}
	return nil
}

// subject returns what an action describes: the protocol, the metadata or a logical file. A later action with the same
// subject supersedes it (PROTOCOL.md, "Action Reconciliation"). ok is false for other actions.
func (a *action) subject() (key fileKey, ok bool) {
	switch f := a.file(); {
	case a.Protocol != nil:
		return fileKey{Lo: 1}, true
	case a.Metadata != nil:
		return fileKey{Lo: 2}, true
	case f != nil:
		return f.key(), true
	}
	return key, false
}

// check validates a decoded action. mistyped reports a field that has another type, or is nil. flaw is a fault that
// has no effect once the action is superseded, such as the missing schema in the first version of Delta Live Tables.
// err is any other fault.
func (a *action) check(mistyped error) (flaw, err error) {
	switch f := a.file(); {
	case a.Add != nil && a.Remove != nil:
		return nil, errors.New("an action is both an add and a remove")
	case f != nil && f.Path == "":
		return nil, cmp.Or(mistyped, errors.New("an add or a remove has no path"))
	case a.Add == nil && a.Metadata == nil && a.Protocol == nil:
		return nil, mistyped
	}
	return cmp.Or(mistyped, a.missingField()), nil
}

// missingField reports a required field that an action lacks.
func (a *action) missingField() error {
	switch {
	case a.Add != nil && (a.Add.Size == nil || *a.Add.Size < 0):
		return fmt.Errorf("the add of %s has no size", a.Add.Path)
	case a.Metadata != nil && a.Metadata.Schema == "":
		return errors.New("the metadata has no schema")
	case a.Protocol != nil && (a.Protocol.Reader < 1 || a.Protocol.Writer < 1):
		return errors.New("the protocol has no versions")
	}
	return nil
}

// maxLineBytes limits an action. The largest ones are schemas, with about 200 bytes for each column.
const maxLineBytes = 64 << 20

// errDamaged is the cause of the errors about the content of a file of the log.
var errDamaged = errors.New("is damaged")

// decodeActions calls visit for each line of a commit. Its own errors contain errDamaged; those of r and visit are
// returned unchanged.
func decodeActions(r io.Reader, visit func(*action) error) error {
	lines := bufio.NewScanner(r)
	lines.Buffer(nil, maxLineBytes)
	number, found := 0, false
	for lines.Scan() {
		number++
		line := bytes.TrimSpace(lines.Bytes())
		if len(line) == 0 {
			continue
		}
		var a action
		var flaw error
		err := json.Unmarshal(line, &a)
		if err == nil || errors.As(err, new(*json.UnmarshalTypeError)) { // the decoder has read the other fields
			flaw, err = a.check(err)
		}
		if err != nil && lines.Err() != nil {
			return lines.Err() // the line was cut by the failed read
		}
		if err != nil {
			return fmt.Errorf("%w in line %d: %w", errDamaged, number, err)
		}
		if flaw != nil {
			a.flaw = fmt.Errorf("%w in line %d: %w", errDamaged, number, flaw)
		}
		found = true
		if err := visit(&a); err != nil {
			return err
		}
	}
	switch err := lines.Err(); {
	case errors.Is(err, bufio.ErrTooLong):
		return fmt.Errorf("%w: line %d has more than %d bytes", errDamaged, number+1, maxLineBytes)
	case err == nil && !found:
		return fmt.Errorf("%w: it is empty", errDamaged)
	default:
		return err
	}
}

// encodeActions returns the content of a commit.
func encodeActions(actions []action) ([]byte, error) {
	var out bytes.Buffer
	lines := json.NewEncoder(&out)
	lines.SetEscapeHTML(false)
	for i := range actions {
		if err := lines.Encode(&actions[i]); err != nil {
			return nil, err
		}
	}
	return out.Bytes(), nil
}
