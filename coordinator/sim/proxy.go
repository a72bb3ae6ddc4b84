package sim

import "github.com/sluice-engine/sluice/model"

// misled lets a proxy answer a request with 404, with a probability of permille/1000. It reports whether the caller
// takes that for the store's answer, and returns that answer; Options.BehindProxy decides both. The request has no
// effect.
func (w *World) misled(permille int, removes bool) (bool, error) {
	if !w.hit(ForeignNotFound, permille) || w.opt.BehindProxy == nil {
		return false, nil
	}
	err := w.opt.BehindProxy(removes)
	return model.UnreachedBy(err, nil) != model.UnreachedOutage, err
}

// readInOutage returns the failure of a plan or an attempt while the store is away.
func (w *World) readInOutage() *model.Failure {
	if misled, err := w.misled(500, false); misled {
		return model.AsFailure(err, model.ReasonIO)
	}
	return noAnswer()
}
