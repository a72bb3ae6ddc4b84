package core

import (
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
)

// maxPlainParts is the number of parts with lists up to which a plan is stored unpacked. That is about
// 10,000 files.
const maxPlainParts = 16

// PackedLists are blocks of the lists of a plan. Coordinators take them from the journal without unpacking them, which
// for a million files saves each of them half a minute, and again at a restart.
type PackedLists struct {
	Splits   longList[model.Split]    `json:"splits,omitzero"`
	Old      longList[layout.OldFile] `json:"old,omitzero"`
	Watched  longList[layout.OldFile] `json:"watched,omitzero"`
	Outlines []outline                `json:"outlines"` // of the splits
}

// add appends the content of other lists, and shares their blocks.
func (p *PackedLists) add(o *PackedLists) {
	p.Splits.addBlocks(o.Splits.packed...)
	p.Old.addBlocks(o.Old.packed...)
	p.Watched.addBlocks(o.Watched.packed...)
	p.Outlines = append(p.Outlines, o.Outlines...)
}

// IsZero reports that the lists are empty.
func (p *PackedLists) IsZero() bool { return p.Splits.IsZero() && p.Old.IsZero() && p.Watched.IsZero() }

func (p *PackedLists) encode(w textWriter) {
	w.object(mustEncode(&PackedLists{Outlines: p.Outlines}),
		member{"splits", &p.Splits}, member{"old", &p.Old}, member{"watched", &p.Watched})
}

// preparedPlan is a plan in the form of its entries, or the reason why it has none.
type preparedPlan struct {
	plan   layout.Job
	change *PlannedChange
	parts  []PlanPart
	err    error
}

// Prepared returns the event after the work that needs no state. That takes seconds for a large plan, so the shell
// calls it outside of its event loop. mayPack permits entries with PackedLists.
func (e Planned) Prepared(mayPack bool) Planned {
	if e.prepared != nil || e.Plan.Nothing != "" {
		return e
	}
	p, err := arrangeSplits(e.Plan)
	change := appendRewrite(&p)
	var parts []PlanPart
	if err == nil {
		parts, err = dividePlan(e.Job, p)
	}
	if mayPack && len(parts) > maxPlainParts && parts[maxPlainParts].Schema == nil { // the lists come first
		parts = packPlan(parts)
	}
	e.prepared = &preparedPlan{plan: p, change: change, parts: parts, err: err}
	return e
}

// packPlan returns parts with the same content, whose lists are packed.
func packPlan(plain []PlanPart) (parts []PlanPart) {
	var all planParts
	for i := range plain {
		all.add(&plain[i])
		all.pack(false)
		if schema := plain[i].Schema; len(schema) > 0 {
			parts = append(parts, PlanPart{Schema: schema})
		}
	}
	all.pack(true)
	for _, l := range all.Splits.divide() {
		parts = append(parts, PlanPart{Packed: &PackedLists{Splits: l}})
	}
	for _, l := range all.Old.divide() {
		parts = append(parts, PlanPart{Packed: &PackedLists{Old: l}})
	}
	for _, l := range all.Watched.divide() {
		parts = append(parts, PlanPart{Packed: &PackedLists{Watched: l}})
	}
	outlines := extendOutlines(all.outlines, &all.Splits.longList, all.Splits.len())
	for _, l := range divideBySize(outlines, func(o outline) int { return jsonBytes(o) + 1 }) {
		parts = append(parts, PlanPart{Packed: &PackedLists{Outlines: l}})
	}
	for i := range parts {
		parts[i].Job, parts[i].Seq = plain[0].Job, i
	}
	return parts
}
