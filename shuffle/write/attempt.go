package write

import (
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/page"
	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/parallel"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/shuffle/block"
	"github.com/sluice-engine/sluice/shuffle/pages"
	"github.com/sluice-engine/sluice/shuffle/partition"
	"github.com/sluice-engine/sluice/shuffle/resources"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// attempt is the state that the mapper shares with the destination of its rows.
type attempt struct {
	Config
	in       *schema.Schema // of the input
	out      *schema.Schema // of the output, with its key-value metadata
	keyValue metadata.KeyValueMetadata
	outputs  []int // by input leaf: the output leaf, or -1
	encoding block.Options
	rules    pages.Rules
	assign   *partition.Assigner
	pages    *pages.Store
	crew     *parallel.Crew // has the threads while rows are read
	// partitions has the keys by their ids, up to the current run. The assigner may be further.
	partitions []model.PartitionKey
	replacer   *replacer // nil unless the rows are those of a file that is written again
	spills     int       // how often a fused attempt has run out of memory
	compressed bool      // the pages of some run could be compressed
	// allPerRead estimates how many rows the attempt has in all for each row that it has read.
	allPerRead float64
}

func newAttempt(c Config, rules pages.Rules) (*attempt, error) {
	c.setDefaults()
	in, _, err := parquet.JobSchema(&c.Conf)
	if err != nil {
		return nil, err
	}
	forRows := func(memory int64) int64 { return max(memory-int64(in.NumColumns())*leafBytes, memory/2) }
	c.MemoryBytes, c.WholeBytes = forRows(c.MemoryBytes), forRows(max(c.WholeBytes, c.MemoryBytes))
	a := &attempt{Config: c, in: in, rules: rules, outputs: make([]int, in.NumColumns()),
		crew: parallel.NewCrew(c.Threads)}
	var inputs []int // by output leaf
	if a.out, inputs, err = parquet.Project(in, c.Conf.Partitioning.Dropped()); err != nil {
		return nil, err
	}
	for i := range a.outputs {
		a.outputs[i] = -1
	}
	for i, input := range inputs {
		a.outputs[input] = i
	}
	if a.keyValue, err = filemeta.Output(&c.Conf, a.out); err != nil {
		return nil, err
	}
	if err := a.initAssigner(len(inputs)); err != nil {
		return nil, err
	}
	codec, err := page.ParseCodec(c.Conf.Codec)
	if err != nil {
		return nil, err
	}
	a.encoding = block.Options{
		Codec: codec, Level: c.Conf.Spec.CompressionLevel, DictionaryBytes: dictionaryBytes(c.WholeBytes, len(inputs)),
		Delta: c.Conf.Spec.Delta, Buffers: c.Buffers, SmallBytes: rules.SmallBytes, NoStatistics: a.prints(),
	}
	store := pages.Config{
		Leaves: a.out, PieceRows: c.Conf.PieceRows, Rules: rules, Encoding: a.encoding, Sorted: c.Conf.SortsRuns(),
		Threads: c.Threads, Revise: sink.KeepsPages(&c.Conf),
	}
	if rules.AnyCut {
		store.FS = c.FS
		store.Dir = c.Dir
		store.Attempt = c.Attempt
	}
	a.pages = pages.New(store)
	return a, nil
}

// dictionaryBytes returns the size limit for the dictionary of a leaf. It is lower if there are many leaves:
// dictionaries stay in memory until the end.
func dictionaryBytes(memory int64, leaves int) int {
	if leaves <= manyLeaves {
		return int(resources.Dictionary.Of(memory))
	}
	return int(max(resources.Dictionaries.Of(memory)/int64(leaves), minDictionaryBytes))
}

// key returns the key of a partition.
func (a *attempt) key(id uint32) model.PartitionKey { return a.partitions[id] }

// emptyText returns the number of empty texts that readers will take for null, because they name a directory.
func (a *attempt) emptyText() int64 {
	if a.Conf.Spec.FileName.HasValue() {
		return 0
	}
	return a.assign.EmptyText()
}

// shrink releases idle buffers if they use more memory than the attempt may.
func (a *attempt) shrink() { a.Buffers.Shrink(a.MemoryBytes) }

// mergeBytes limits the decoded pieces of one merge.
func (a *attempt) mergeBytes() int64 { return a.Budget(resources.Merges) / largeMerges }
