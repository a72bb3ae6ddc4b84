package stages

import (
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/arrow"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/coltype"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/query"
)

// doubleKeys returns the columns of text inputs that are read as doubles, and become the key of the result. If they
// were rounded, different keys would count as duplicates.
func (j *Queries) doubleKeys() (all []textColumn) {
	last := j.steps[len(j.steps)-1]
	for i, c := range last.division.Result {
		isColumn := func(key string) bool { return strings.EqualFold(key, c.Name) }
		if !j.job.UniqueByAll() && !slices.ContainsFunc(j.job.UniqueBy, isColumn) {
			continue
		}
		for _, o := range j.originsOrNamesakes(last, i) {
			option := coltype.Option{Column: o.Path[0], Type: "string", Origin: coltype.Stored}
			own := textColumn{input: o.Table, option: option, results: []string{c.Name}, stored: true}
			if j.isInferredDouble(o) && !slices.ContainsFunc(all, own.same) {
				all = append(all, own)
			}
		}
	}
	return all
}

func (j *Queries) isInferredDouble(o query.Origin) bool {
	in, column := j.inputs[o.Table], o.Path[0]
	if len(o.Path) > 1 || !in.Schema.Input.IsText() || slices.Contains(j.config.reading.cells[o.Table], column) {
		return false
	}
	typ := in.Schema.Input.Records.TypeOf(column)
	return !in.Job.GivenTypes().Names(column) && typ != nil && typ.ID() == arrow.FLOAT64
}

// roundedKeys returns those of doubleKeys whose samples have numbers that a double rounds.
func (j *Queries) roundedKeys() []textColumn {
	return lists.Filter(j.doubleKeys(), func(c textColumn) bool {
		return j.inputs[c.input].Schema.Input.Records.Rounds(c.option.Column)
	})
}

// keepKeysExact makes the tasks that read an input refuse such numbers outside the sample.
func (j *Queries) keepKeysExact(conf *model.JobConf, input string) {
	for _, c := range j.exactKeys {
		if c.input != input {
			continue
		}
		conf.ExactKeys = append(conf.ExactKeys, c.option.Column)
		if j.ordersNumbers(c) {
			conf.OrderedKeys = append(conf.OrderedKeys, c.option.Column)
		}
	}
}

// refuseRoundedKeys stops a job whose queries or output did not accept such a key as text.
func (j *Queries) refuseRoundedKeys() error {
	keys := j.roundedKeys()
	if len(keys) == 0 {
		return nil
	}
	column := keys[0].option.Column
	return model.Failf(model.ReasonUser, "the key %q of the input %s has numbers that a double would round, so that "+
		"different rows count as duplicates: read it as text with --type %s, or round it with --type %s",
		column, keys[0].input, shell.Join(coltype.Text(column, "string")), shell.Join(coltype.Text(column, "double")))
}
