package table

import (
	"errors"

	"github.com/sluice-engine/sluice/model"
)

// OnlyOutage returns an error with the same text, and nil for nil. It hides the causes, from which a caller could
// conclude how a commit has ended. An outage stays visible: it allows no conclusion, and the caller can wait for its
// end.
func OnlyOutage(err error) error {
	if err == nil || model.UnreachedBy(err, nil) == model.UnreachedOutage {
		return err
	}
	return errors.New(err.Error())
}
