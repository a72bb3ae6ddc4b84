package compact

import (
	"cmp"
	"slices"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model/layout"
)

// sameKinds groups the files that can be read by their columns. Those of the first file come first.
func (s *Selection) sameKinds() (kinds [][]int) {
	type head struct{ schema, meta any }
	known := map[head]int{} // files of one writer share their schema and metadata in memory
	for i := range s.files {
		if s.files[i].err != nil {
			continue
		}
		h := head{schema: s.files[i].schema}
		if len(s.files[i].keyValue) > 0 {
			h.meta = s.files[i].keyValue[0]
		}
		k, ok := known[h]
		if !ok {
			k = slices.IndexFunc(kinds, func(group []int) bool { return s.sameKind(group[0], i) })
			if k < 0 {
				k, kinds = len(kinds), append(kinds, nil)
			}
			known[h] = k
		}
		kinds[k] = append(kinds[k], i)
	}
	return kinds
}

// sameKind reports whether two files have the same columns, in any order, and equal values mean the same in both.
func (s *Selection) sameKind(a, b int) bool {
	return unify.SameButNulls(s.files[a].schema, s.files[b].schema) == nil && filemeta.Joins(s.metadata(a), s.metadata(b))
}

func (s *Selection) metadata(i int) filemeta.Existing {
	return filemeta.Existing{Name: s.files[i].found.RelPath, Schema: s.files[i].schema,
		KeyValue: s.files[i].keyValue}
}

// sortGroups orders the compactions of some groups of files as jobs take them: first the one that saves the most files.
func sortGroups(groups [][]layout.Compaction) {
	saved := func(parts []layout.Compaction) int {
		return lists.Sum(parts, func(p layout.Compaction) int { return max(p.Rewrite-p.After, min(p.Rewrite, 1)) })
	}
	slices.SortStableFunc(groups, func(a, b []layout.Compaction) int { return cmp.Compare(saved(b), saved(a)) })
}

// firstGroup returns what happens to each directory if only the first group is compacted.
func firstGroup(groups [][]layout.Compaction) []layout.Compaction {
	if len(groups) == 0 {
		return nil
	}
	out := groups[0]
	for _, others := range groups[1:] {
		for _, o := range others {
			i, known := slices.BinarySearchFunc(out, o.Dir,
				func(p layout.Compaction, dir string) int { return cmp.Compare(p.Dir, dir) })
			if !known {
				out = slices.Insert(out, i, layout.Compaction{Dir: o.Dir, Why: o.Why})
			}
			p := &out[i]
			p.Files, p.Bytes = p.Files+o.Files, p.Bytes+o.Bytes
			p.Later += o.Rewrite
			if p.Rewrite == 0 && o.Rewrite > 0 {
				p.Why = o.Why
			}
		}
	}
	return out
}
