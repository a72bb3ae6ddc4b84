package totable

import (
	"fmt"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/schemas"
)

// adviceOnNanoseconds returns model.TableWriting.Nanoseconds. Only a task finds out whether a value has such digits,
// but only the plan has the input and the other columns, which a command must name.
func (t *target) adviceOnNanoseconds(own *schemas.Columns) string {
	var casts, asText []string
	for _, n := range unify.Fields(own.Schema) {
		stamp, ok := n.LogicalType().(schema.TimestampLogicalType)
		hasTypeOfTable := t.Base != nil && own.Input.IsText()
		if !ok || (stamp.TimeUnit() != schema.TimeUnitNanos && !hasTypeOfTable) {
			continue
		}
		to := "timestamp"
		if stamp.IsAdjustedToUTC() {
			to = "timestamptz"
		}
		casts = append(casts, fmt.Sprintf("%s::%s as %[1]s", duckdb.Name(n.Name()), to))
		asText = append(asText, "--type", n.Name()+"=string")
	}
	switch {
	case len(casts) == 0:
		return ""
	case t.purpose == schemas.ForResult:
		return "remove the finer digits in the query, as with " + strings.Join(casts, ", ")
	}
	job := t.given
	job.Format = ""
	if t.Format == model.TableDelta {
		job.Format = model.FormatDelta
	}
	advice := unify.RemoveNanoseconds
	if words := shell.Query(job, "select * replace ("+strings.Join(casts, ", ")+") from t"); words != nil {
		advice = "`" + shell.Join(words...) + "` writes the rows without the finer digits"
	}
	if t.Base == nil {
		advice += "; " + shell.Join(asText...) + " keeps all digits as text"
	}
	return advice
}
