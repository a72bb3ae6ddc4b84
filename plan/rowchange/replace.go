package rowchange

import (
	"context"
	"hash/crc32"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// beginMasks takes the counts of a search, and makes room for its bitmaps. They can take over a third of the memory,
// and a buffer that grows would hold them several times.
func (p *planner) beginMasks(r *losers.Result) {
	p.result.Rows = r.Counts
	p.result.Masks = slices.Grow(p.result.Masks, r.BitmapBytes())
}

// masksOf returns the masks of a chunk, and moves their bitmaps to the content of the file of masks.
func (p *planner) masksOf(c *losers.Chunk) ([]model.Mask, error) {
	masks := make([]model.Mask, len(c.Units))
	for i, u := range c.Units {
		m := &masks[i]
		m.Rows, m.Lost = u.Rows, u.NumLost()
		c.Units[i].Lost = nil
		if m.Lost == 0 || m.Lost == m.Rows {
			continue
		}
		u.Lost.RunOptimize()
		bitmap, err := u.Lost.ToBytes()
		if err != nil {
			return nil, err
		}
		m.Offset, m.Bytes = int64(len(p.result.Masks)), int64(len(bitmap))
		m.CRC = crc32.Checksum(bitmap, castagnoli)
		p.result.Masks = append(p.result.Masks, bitmap...)
	}
	return masks, nil
}

// maskInput stores the masks of the new rows.
func (p *planner) maskInput(chunks []model.SplitChunk, results []losers.Chunk) error {
	p.result.input = map[part]model.Mask{}
	for i := range results {
		_, lost := results[i].Count()
		if lost == 0 {
			continue
		}
		p.maskedInput += lost
		if err := p.mask(&chunks[i], &results[i]); err != nil {
			return err
		}
	}
	return nil
}

// mask stores the masks of a file that the tasks of the input read.
func (p *planner) mask(c *model.SplitChunk, result *losers.Chunk) error {
	masks, err := p.masksOf(result)
	if err != nil {
		return err
	}
	for k, unit := range partsOf(c) {
		p.result.input[unit] = masks[k]
	}
	return nil
}

// countRetyped counts the stored files that the tasks of the input write again because a column gets another type, and
// returns them by their paths.
func (p *planner) countRetyped() map[string]*model.SplitChunk {
	retyped, counts := map[string]*model.SplitChunk{}, &p.result.Rows
	for _, c := range losers.ChunksOf(p.survey.Files()) {
		if c.Rewritten {
			retyped[c.Path] = &c
			counts.RewrittenFiles++
			counts.RewrittenBytes += c.FileSize
			counts.RewrittenRows += c.Rows
			p.result.WithInput += c.Rows
		}
	}
	return retyped
}

// maskRetyped makes such a file lose its rows there, so that it is written only once.
func (p *planner) maskRetyped(c *model.SplitChunk, result *losers.Chunk) error {
	_, lost := result.Count()
	p.result.Rows.RewrittenRows -= lost
	p.result.WithInput -= lost
	return p.mask(c, result)
}

// watchKeys makes a file a conflict that another writer adds, and that may have a key of the input.
func (p *planner) watchKeys(columns *schema.Schema, where string) (err error) {
	keys := &layout.KeyRange{Where: where}
	if p.survey.Table == nil {
		keys.Schema, err = parquet.EncodeSchema(columns, p.survey.Schema.KeyValue)
	}
	p.result.Keys = keys
	return err
}

// replace decides what happens to each of the stored files. results has an element for each of those with rows.
func (p *planner) replace(ctx context.Context, d dataset, found *stored, results []losers.Chunk) error {
	r, counts := &p.result, &p.result.Rows
	// Among plain files only a complete list shows which are new, and a file can get a key by being replaced.
	watchesAll := r.Keys != nil && p.survey.Table == nil
	var rewritten []layout.File
	masks, retyped := map[string][]model.Mask{}, p.countRetyped()
	for i, old := range found.old {
		var result losers.Chunk
		var ofInput *model.SplitChunk
		if i < len(results) {
			result, ofInput = results[i], retyped[found.files[i].Path]
		}
		rows, lost := result.Count()
		if lost == 0 {
			if ofInput == nil && (watchesAll || result.Decides) {
				r.Watched = append(r.Watched, old)
			}
			continue
		}
		old.Fate = layout.Carried
		old.Rows, old.Lost = rows, lost
		r.Losing = append(r.Losing, old)
		if ofInput != nil {
			if err := p.maskRetyped(ofInput, &result); err != nil {
				return err
			}
			continue
		}
		if lost == rows {
			counts.DroppedFiles++
			continue
		}
		f := found.files[i]
		counts.RewrittenFiles++
		counts.RewrittenBytes += f.Size
		counts.RewrittenRows += rows - lost
		var err error
		if masks[f.Path], err = p.masksOf(&result); err != nil {
			return err
		}
		rewritten = append(rewritten, f)
	}
	if err := p.checkSums(); err != nil || len(rewritten) == 0 {
		return err
	}
	return staleIfChanged(p.planRewrite(ctx, d, rewritten, masks))
}

// checkSums compares the counts of the search with its bitmaps.
func (p *planner) checkSums() error {
	stored := lists.Sum(p.result.Losing, func(f layout.OldFile) int64 { return f.Lost })
	if c := &p.result.Rows; stored != c.Replaced+c.Removed || p.maskedInput != c.LeftOut() {
		return model.Failf(model.ReasonInternal, "the search has marked %d stored and %d new rows, but counts %d "+
			"replaced, %d removed and %d unwritten ones", stored, p.maskedInput, c.Replaced, c.Removed, c.LeftOut())
	}
	return nil
}

// planRewrite makes the tasks that write some files again.
func (p *planner) planRewrite(ctx context.Context, d dataset, files []layout.File,
	masks map[string][]model.Mask) error {
	conf, files, err := d.rewriting(ctx, slices.Clone(files))
	if err != nil {
		return err
	}
	conf.Execution, conf.Grouped = model.ExecutionFused, true
	conf.Partitioning = model.Partitioning{Kind: model.PartitionFile}
	conf.HashesLost = p.job.Rule == compiled.RemoveMatches
	conf.NoHash = !conf.HashesLost && p.job.Verify != model.VerifyContent
	conf.SetSpec(*p.job.Spec())
	chunks := losers.ChunksOf(files)
	for i := range chunks {
		chunks[i].Masks = masks[chunks[i].Path]
	}
	p.result.Conf, p.result.Splits = conf, pack(chunks)
	return nil
}

// Files are packed into about numTasks tasks, within the other limits. Opening a file costs as much as reading
// fileBytes, which also limits the size of an assignment.
const (
	numTasks       = 24
	leastTaskBytes = 4 << 20
	mostTaskBytes  = 128 << 20
	fileBytes      = 32 << 10
)

// pack divides whole files among tasks.
func pack(chunks []model.SplitChunk) (splits []model.Split) {
	var room int64
	total := lists.Sum(chunks, func(c model.SplitChunk) int64 { return c.Bytes + fileBytes })
	limit := min(max(total/numTasks, leastTaskBytes), mostTaskBytes)
	for _, c := range chunks {
		if c.Bytes+fileBytes > room {
			splits, room = append(splits, model.Split{Index: len(splits)}), limit
		}
		room -= c.Bytes + fileBytes
		s := &splits[len(splits)-1]
		s.Chunks = append(s.Chunks, c)
		s.Rows += c.Rows
		s.Bytes += c.Bytes
	}
	return splits
}
