package model

// Inspection is a task that reads files for the plan or the check of a job, and writes nothing. The journal does not
// contain it, because a plan or a check begins again after a restart. Package dataset/inspect has the details.
type Inspection struct {
	Kind string
	Conf JobConf
	// Params is JSON for the kinds that need more than Conf.
	Params []byte
	// Items are read independently of each other.
	Items  []Split
	Access Access // as in Assignment
}

// Findings are the result of an Inspection.
type Findings struct {
	// Answers has JSON for each item, and nothing for an item that could not be read.
	Answers [][]byte
	Store   StoreUse
}
