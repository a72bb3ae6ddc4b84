package advice

import (
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/history"
)

// AfterFailure returns what helps a job that has failed, by the reason of its failure. The message of the failure has
// the details.
func AfterFailure(r *history.Record) Text {
	if r.State != model.JobFailed || r.Failure == nil {
		return nil
	}
	j := job{Record: r}
	switch r.Failure.Reason {
	case model.ReasonUser:
		return text("Correct what the message names: the same job would fail again.")
	case model.ReasonInput:
		return j.badInput()
	case model.ReasonProgram:
		return text("Correct the query or the command, or filter out the rows that it refuses: the same job would fail again.")
	case model.ReasonConflict:
		if r.Failure.Busy {
			return text("With %v the job begins after the other one.", literal("--wait"))
		}
		return text("Give another %v, or a %v that states what happens to the data in the output.", literal("--out"),
			literal("--mode"))
	case model.ReasonOutOfMemory:
		if r.Failure.Code == model.CodeCoordinatorMemory || (r.Plan == nil && len(r.Stages) == 0 && !j.local()) {
			return text("Give the coordinators more memory, or the job fewer files.")
		}
		return text("Give %v a larger %v, or fewer %v.", j.processes(), literal("--memory-limit"), literal("--threads"))
	case model.ReasonDiskFull:
		return text("Free space on the disk of the output, or give %v a %v with more space.", j.processes(),
			literal("--temp-dir"))
	case model.ReasonNoExecutors:
		return text("Start executors that can run the job; %v lists them. If they need long to start, give the coordinators "+
			"a larger %v.", literal("sluice get executors"), literal("--executor-timeout"))
	case model.ReasonExecutorLost, model.ReasonFetchFailed, model.ReasonCorruption:
		return text("Check the disks and the network of %v, and run the job again.", j.machine())
	case model.ReasonTimeout:
		return text("Give the job a larger %v, or less input. The message states what it was doing.", literal("--timeout"))
	case model.ReasonFilesLost:
		return text("Find the program that removes files in or next to the output while a job runs, and run the job again.")
	case model.ReasonVerification:
		return text("The output has not changed. Check whether another program changes the input or the output during " +
			"the job; if none does, report a bug.")
	case model.ReasonUnknownOutcome:
		return text("Check whether the output has the rows of this job before you run it again.")
	case model.ReasonInternal:
		return text("This is a bug in Sluice: report it with the message and the job file.")
	}
	return text("Check that %v can reach the files, the store or the cluster that the message names, and run the job again.",
		j.machine())
}

func (j job) badInput() Text {
	switch {
	case len(j.Spec.Input) == 1 && j.Spec.Input[0] == "-":
		return text("Check the program that writes the rows, and run the job again.")
	case j.Failure.Type != "":
		return text("%v reads the column with a type that holds the value.", literal("--type "+quote.Word(j.Failure.Type)))
	case len(j.Spec.Stages) > 0:
		return text("Repair or remove what the message names.")
	case j.Plan != nil && formats.IsText(j.Plan.InputFormat):
		return text("Repair the file. %v keeps the text that does not fit in the column %v.",
			literal("--on-bad-record rescue"), literal(model.RescuedColumn))
	}
	return text("Repair or remove what the message names. %v leaves out damaged files, and lists them in the receipt.",
		literal("--on-bad-file skip"))
}

// processes names what runs the tasks of the job.
func (j job) processes() string {
	if j.local() {
		return "the command"
	}
	return "the executors"
}

// machine names where the job has failed.
func (j job) machine() any {
	switch {
	case j.local():
		return "the machine of the command"
	case j.Failed != nil:
		return literal(j.Failed.Executor)
	}
	return "all machines of the job"
}
