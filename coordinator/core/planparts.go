package core

import (
	"cmp"
	"maps"
	"slices"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// planParts collects the PlanPart entries of a plan. Seq counts them.
type planParts struct {
	Seq     int                          `json:"seq,omitempty"`
	Splits  arrivingList[model.Split]    `json:"splits,omitzero"`
	Old     arrivingList[layout.OldFile] `json:"old,omitzero"`
	Schema  []byte                       `json:"schema,omitempty"`
	Watched arrivingList[layout.OldFile] `json:"watched,omitzero"`
	// Packed replaces the three lists if they arrive in blocks.
	Packed PackedLists `json:"packed,omitzero"`

	// outlines describe the first splits. They are made before the splits are packed, because unpacking a million files
	// again would stop the coordinator for seconds. A snapshot does not contain them.
	outlines []outline
}

// add appends the content of a part.
func (p *planParts) add(part *PlanPart) {
	if part.Packed != nil {
		p.Packed.add(part.Packed)
	}
	for _, s := range part.Splits {
		if n := len(p.Splits.plain); n > 0 && p.Splits.plain[n-1].Index == s.Index {
			last := &p.Splits.plain[n-1]
			last.Chunks = append(slices.Clip(last.Chunks), s.Chunks...)
			last.Rows += s.Rows
			last.Bytes += s.Bytes
			continue
		}
		p.Splits.plain = append(p.Splits.plain, s)
	}
	p.outlines = extendOutlines(p.outlines, &p.Splits.longList, p.Splits.len()-1)
	p.Old.plain = append(p.Old.plain, part.Old...)
	p.Watched.plain = append(p.Watched.plain, part.Watched...)
	p.Schema = append(p.Schema, part.Schema...)
}

// takePacked moves the blocks that have arrived to the lists.
func (p *planParts) takePacked() {
	if !p.Packed.IsZero() {
		p.Splits.longList, p.outlines = p.Packed.Splits, p.Packed.Outlines
		p.Old.longList, p.Watched.longList = p.Packed.Old, p.Packed.Watched
	}
}

// fuse joins the first splits if the job reads them in one task.
func (p *planParts) fuse(conf model.JobConf, numOfInput int) {
	if !layout.Fuses(&conf) {
		return
	}
	all := p.Splits.all()
	p.Splits.longList = longList[model.Split]{plain: slices.Concat(layout.Fuse(conf, all[:numOfInput]), all[numOfInput:])}
	p.outlines = nil
}

// packParts packs the lists of a plan. In one process that would only take time: its tasks need all splits at once.
func (c *Core) packParts(p *planParts, complete bool) {
	if !c.cfg.OneProcess {
		p.pack(complete)
	}
}

func (p *planParts) pack(complete bool) {
	p.Splits.pack(complete)
	p.Old.pack(complete)
	p.Watched.pack(complete)
}

// clone returns parts that later entries do not change.
func (p *planParts) clone() planParts {
	own := planParts{Seq: p.Seq, Schema: slices.Clip(p.Schema)}
	own.Splits.longList = p.Splits.clone()
	own.Old.longList = p.Old.clone()
	own.Watched.longList = p.Watched.clone()
	own.Packed.add(&p.Packed)
	return own
}

// IsZero reports that no part has arrived.
func (p *planParts) IsZero() bool { return p.Seq == 0 }

// encode writes the parts as JSON.
func (p *planParts) encode(w textWriter) {
	w.object(mustEncode(&planParts{Seq: p.Seq, Schema: p.Schema}),
		member{"splits", &p.Splits}, member{"old", &p.Old}, member{"watched", &p.Watched}, member{"packed", &p.Packed})
}

// outline is what the start of a stage needs of a split. The JSON is durable.
type outline struct {
	Rows  int64    `json:"r"`
	Bytes int64    `json:"b"`
	Hosts []string `json:"h,omitempty"` // that store its input, those with the most bytes first
}

// maxSplitHosts is the number of hosts that a task may prefer.
const maxSplitHosts = 3

// extendOutlines adds the outlines of the next splits until there are n.
func extendOutlines(outlines []outline, splits *longList[model.Split], n int) []outline {
	for i := len(outlines); i < n; i++ {
		s := splits.item(i)
		near := map[string]int64{}
		for k := range s.Chunks {
			for _, h := range s.Chunks[k].Hosts {
				near[h] += s.Chunks[k].Bytes
			}
		}
		hosts := slices.Sorted(maps.Keys(near))
		slices.SortStableFunc(hosts, func(a, b string) int { return cmp.Compare(near[b], near[a]) })
		outlines = append(outlines, outline{Rows: s.Rows, Bytes: s.Bytes, Hosts: hosts[:min(len(hosts), maxSplitHosts)]})
	}
	return outlines
}

// splitHosts returns the hosts of each split, or nil if no split has any.
func splitHosts(splits []outline) (hosts [][]string) {
	for i, s := range splits {
		if len(s.Hosts) == 0 {
			continue
		}
		if hosts == nil {
			hosts = make([][]string, len(splits))
		}
		hosts[i] = s.Hosts
	}
	return hosts
}
