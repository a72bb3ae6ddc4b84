package newfiles

import (
	"slices"
	"strings"
	"unicode"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
)

// adviceToReplace recommends the job that takes some files as they are.
func (n *source) adviceToReplace(named []string, where string) model.Phrase {
	scope := "all rows of the output"
	if where != "" {
		scope = "whole partitions"
	}
	return model.Phrasef("this command replaces %s by the present rows of the files that were read: %s", scope,
		n.commandAgain(n.proposalFor(named, where)))
}

// lastResort recommends what is left if a job cannot replace partitions without losing rows. A job that was to read
// changed files can leave the output as it is. Any other job is pointless unless it replaces the partitions.
func (n *source) lastResort(advised proposal) model.Phrase {
	if len(n.run.New) > 0 {
		return model.Phrasef("add --allow-loss to give these rows up, or only mark the named files as read: %s",
			n.commandToMark(advised.named))
	}
	lossy := n.proposalFor(advised.named, advised.where)
	lossy.allowLoss = true
	return model.Phrasef("if these rows are not needed, this command removes them permanently: %s",
		n.commandAgain(lossy))
}

// proposalFor returns the job that takes some files as they are, and changes no rows of other files.
func (n *source) proposalFor(named []string, where string) proposal {
	corrects := n.run.Revises() || len(n.run.Altered.Files) > 0
	return proposal{named: named, where: where, keep: len(named) > 0 && corrects && n.hasOtherReadings()}
}

// commandAgain returns the command of a job with --again.
func (n *source) commandAgain(advised proposal) model.Phrase {
	s, where := n.job.ForRevision(), advised.where
	s.Again, s.Widen = true, n.job.Widen
	s.Input = n.run.InputsOfList()
	s.AllowLoss, s.KeepOptions = advised.allowLoss || n.job.AllowLoss, advised.keep || n.job.KeepOptions
	s.AsTheyAre = slices.Compact(slices.Sorted(slices.Values(advised.named)))
	command := shell.Join(shell.Job(*s.Spec())...)
	// A condition has single quotes, so it is easier to read in double ones.
	special := func(r rune) bool { return strings.ContainsRune("\"$`\\!", r) || r == unicode.ReplacementChar }
	invisible := func(r rune) bool { return !unicode.IsPrint(r) }
	switch {
	case where == "" || len(s.PartitionBy) == 0:
		return model.Command(command)
	case strings.ContainsFunc(where, special) || strings.ContainsFunc(where, invisible):
		return model.Command(command + " " + shell.Join("--where", where))
	}
	return model.Command(command + ` --where "` + where + `"`)
}

// commandToMark returns the command of a job that marks some files as read.
func (n *source) commandToMark(named []string) model.Phrase {
	s := n.job.ForRevision()
	s.FromNow, s.AsTheyAre = true, named
	return model.Command(shell.Join(shell.Job(*s.Spec())...))
}
