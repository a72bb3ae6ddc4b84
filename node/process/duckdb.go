package process

import (
	"context"
	"errors"
	"log/slog"
	"sync"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/model"
)

// DuckDB is the DuckDB of a process. It is looked for when the first query needs it.
type DuckDB struct {
	Path string // empty means the program in PATH

	mu      sync.Mutex
	program *duckdb.Program
}

// Version returns the version that an executor announces: none if PATH has no suitable program. It is an error if the
// program was named.
func (d *DuckDB) Version(ctx context.Context, log *slog.Logger) (string, error) {
	var version string
	p, err := d.Find()
	if err == nil {
		version, err = p.Version(ctx)
	}
	switch {
	case err == nil:
		return version, nil
	case d.Path != "":
		return "", err
	case !errors.Is(err, duckdb.ErrMissing):
		log.Warn("this executor runs no queries", "error", err)
	}
	return "", nil
}

// Find returns the program. The error is a *model.Failure.
func (d *DuckDB) Find() (*duckdb.Program, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.program == nil {
		p, err := duckdb.Find(d.Path)
		if err != nil {
			if _, ok := errors.AsType[*model.Failure](err); ok {
				return nil, err
			}
			return nil, model.Failf(model.ReasonUser, "%w", err)
		}
		d.program = p
	}
	return d.program, nil
}
