package layout

import (
	"encoding/json"
	"regexp"
	"strings"

	"github.com/sluice-engine/sluice/model"
)

// StagedResult is the result of queries in temporary Parquet files. The journal contains it.
type StagedResult struct {
	// Dir is an absolute path or a URL. It has RowsDir, and what else the plan of the queries passes on.
	Dir string `json:"dir"`
	// Rows is the number of rows in the files. It is set when they are complete.
	Rows int64 `json:"rows,omitempty"`
}

// RowsDir returns the dataset with the rows.
func (r *StagedResult) RowsDir() string { return r.Dir + "/result" }

// Reword returns a message of a job that reads the files, in the terms of its user, who has not named them.
func (r *StagedResult) Reword(message string) string {
	named, err := regexp.Compile(`(\bthe input |\binput )?` + regexp.QuoteMeta(r.Dir) +
		`[^\s:,;')]*(: row group \d+, row \d+)?|\bthe input\b( \S*/)?`)
	if err != nil { // the path is not UTF-8
		return message
	}
	return named.ReplaceAllStringFunc(message, func(words string) string {
		if strings.HasSuffix(words, "/") && !strings.Contains(words, r.Dir) {
			return words // a file that the queries read
		}
		return "the query's result"
	})
}

// MarshalJSON implements json.Marshaler; see model.TextOfPath.
func (r StagedResult) MarshalJSON() ([]byte, error) {
	type fields StagedResult // without this method
	r.Dir = model.TextOfPath(r.Dir)
	return json.Marshal(fields(r))
}

// UnmarshalJSON implements json.Unmarshaler.
func (r *StagedResult) UnmarshalJSON(text []byte) error {
	type fields StagedResult
	if err := json.Unmarshal(text, (*fields)(r)); err != nil {
		return err
	}
	return model.PathsOfText(&r.Dir)
}
