package replace

import (
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/shuffle/sink"
)

// Names describes the paths that a pattern with {value} or {input} gives to the files of a job.
type Names struct {
	pattern string // see layout.Replacement.Names
	// isOfInput reports whether a path is named after an input of the job. It is nil without {input}.
	isOfInput func(file string) bool
}

// NamesOf returns the names of a job that reads some files.
func NamesOf(j *layout.Job, read []layout.File) Names {
	n := Names{pattern: sink.NamesOf(&j.Conf)}
	if !j.Conf.Spec.FileName.HasInput() {
		return n
	}
	inputs := lists.Of(read, func(f layout.File) string { return f.Path })
	if !slices.ContainsFunc(j.Splits, func(s model.Split) bool { return len(s.Chunks) > 0 }) {
		inputs = append(inputs, "") // the job writes one file without rows, which is named after no input
	}
	n.isOfInput = sink.NamedAfterInputs(&j.Conf, inputs)
	return n
}

// byName completes the replacement of an overwrite with {value} or {input}. The notes name the files that go and those
// that stay.
func byName(s Findings, r layout.Replacement, old []layout.OldFile) (_ layout.Replacement, notes model.Notes) {
	isSpared, isOfInput := publish.SparedBy(&r), s.Names.isOfInput
	var fit, others []string
	for _, f := range old {
		switch {
		case isSpared(f.Path):
			others = append(others, f.Path)
		case publish.DescribesOutput(f.Path):
			r.Files = append(r.Files, f)
		case isOfInput == nil || isOfInput(f.Path):
			r.Files, fit = append(r.Files, f), append(fit, f.Path)
		}
	}
	which := fmt.Sprintf("that fit %q", s.Job.FileName)
	if isOfInput != nil {
		r.OnlyFiles, which = true, "that are named after its inputs"
	}
	if len(fit) > 0 {
		notes = append(notes, model.CodeDataRemoved.Notef("the overwrite replaces or removes the files %s: %s", which,
			model.NameSome(fit)))
		if s.Job.FileName.HasValue() {
			r.Project, _ = loss.ProjectIn(old, nil)
		}
	}
	if len(others) > 0 {
		notes = append(notes, model.CodeOtherFiles.Notef("the overwrite keeps the files that do not fit %q: %s",
			s.Job.FileName, model.NameSome(others)))
	}
	return r, notes
}

// ForeseeProject returns the refusal that a job in the folder of a project gets when it has written some partitions.
// The counters in the names are not known before, so a job can still be refused because of them.
func ForeseeProject(j *layout.Job, written []layout.PartitionRows) error {
	paths := lists.Of(written, func(p layout.PartitionRows) string { return p.Key.Path })
	isNamed, reusesNames := sink.NamedAfterValues(&j.Conf, paths), j.Conf.Spec.FileName.LacksUUID()
	return publish.CheckRewritten(&j.Replacement, &j.Conf, func(f string) bool { return reusesNames && isNamed(f) })
}
