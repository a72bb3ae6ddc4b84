package plan

import (
	"context"

	"github.com/sluice-engine/sluice/formats/text/textfile"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/plan/tasks/partitioning"
)

// leastTriedBytes is the size of an input from which a job encodes a sample to predict its scratch space. A smaller job
// would notice the time, and does it only if its space is tight. A dry run always does it.
const leastTriedBytes = 1 << 30

// figures returns those figures of Explain for which nothing must be read. If the job has partition columns, these do
// not include its partitions and files.
func figures(ctx context.Context, s *survey.Survey, j layout.Job, memory int64,
	tight bool) (*model.PlanFigures, error) {
	outBytes, err := s.Schema.OutBytes(&s.Job)
	if err != nil {
		return nil, err
	}
	in := layout.ExplainInput{Spec: *s.Job.Spec(), Job: j, OutBytes: outBytes, Threads: 1}
	if j.InputBytes >= leastTriedBytes || tight {
		if in.ShuffleBytes, err = partitioning.ShuffleBytes(ctx, s.Rows(), &j, memory); err != nil {
			return nil, err
		}
	}
	e := layout.Explain(in)
	if s.Schema.Input.Records != nil {
		e.RowsIn.Kind = layout.Estimate
	}
	f := &model.PlanFigures{FilesIn: new(e.FilesIn), RowsIn: new(e.RowsIn), BytesIn: new(e.BytesIn),
		ShuffleBytes: new(e.ShuffleBytes), BytesOut: new(e.BytesOut)}
	describeInput(f, s)
	switch p := j.Conf.Partitioning; {
	case p.InPlace():
		f.Partitions = new(layout.Figure{Value: s.Compacted.Partitions, Kind: layout.Exact})
		f.FilesOut = new(layout.Figure{Value: s.Compacted.Files, Kind: layout.Estimate})
	case !p.FindsDirectories():
		f.Partitions, f.FilesOut = new(e.Partitions), new(e.FilesOut)
	}
	if j.Change != nil {
		addRewrite(f, j.Change)
	}
	return f, nil
}

// addRewrite adds the stored files that a job writes again to the figures of its new rows, as its receipt does.
func addRewrite(f *model.PlanFigures, c *layout.Change) {
	if len(c.Splits) == 0 {
		return
	}
	for _, s := range c.Splits {
		f.FilesIn.Value += int64(len(s.Chunks))
		f.RowsIn.Value += s.Rows
		f.BytesIn.Value += s.Bytes
	}
	f.BytesOut.Value += c.Rows.RewrittenBytes
	f.Partitions, f.FilesOut = nil, nil
}

// describeInput sets the format and the codec that more than half of the bytes of some inputs have. The codec of a text
// file is the one that its name states.
func describeInput(f *model.PlanFigures, inputs ...*survey.Survey) {
	type encoding struct {
		format model.Format
		codec  string
	}
	var all int64
	bytes := map[encoding]int64{}
	for _, s := range inputs {
		parquet := encoding{format: model.FormatParquet}
		if len(s.Files()) > 0 {
			parquet.codec = s.Schema.Input.Codecs.Most()
		}
		for i := range s.Files() {
			file := &s.Schema.Input.Files[i]
			e := parquet
			if file.Records && s.Schema.Input.Records != nil {
				e = encoding{s.Schema.Input.Records.Format, textfile.CodecOf(file.Path)}
			}
			bytes[e] += file.Size
			all += file.Size
		}
	}
	for e, n := range bytes {
		if 2*n > all {
			f.InputFormat, f.InputCodec = e.format, e.codec
		}
	}
}
