package sqlcatalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/sluice-engine/sluice/internal/lists"
)

// postgres is a server. Its configuration has the password, so it is never printed.
type postgres struct{ config *pgconn.Config }

func (p *postgres) place() string {
	return fmt.Sprintf("%s on %s:%d", cmp.Or(p.config.Database, p.config.User), p.config.Host, p.config.Port)
}

func (p *postgres) open(ctx context.Context, _ bool) (connection, error) {
	conn, err := pgconn.ConnectConfig(ctx, p.config)
	if err != nil {
		return nil, err
	}
	return postgresConnection{conn, func() error { return conn.Close(ctx) }}, nil
}

// Codes of errors, or their beginnings, from appendix A of PostgreSQL's manual.
const (
	classLogin       = "28"
	classData        = "22"
	classConstraint  = "23"
	classStatement   = "42"
	codeReadOnly     = "25006"
	codeNoDatabase   = "3D000"
	codeNoPrivilege  = "42501"
	codeMissingTable = "42P01"
)

func (*postgres) statusOf(err error) int {
	switch {
	case hasCode(err, classLogin):
		return http.StatusUnauthorized
	case hasCode(err, codeNoPrivilege, codeReadOnly):
		return http.StatusForbidden
	case hasCode(err, classData, classConstraint, classStatement, codeNoDatabase):
		return http.StatusBadRequest
	}
	return http.StatusServiceUnavailable // the statement may have been executed
}

func hasCode(err error, prefixes ...string) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(refusal.Code, p) })
}

type postgresConnection struct {
	conn *pgconn.PgConn
	end  func() error
}

func (c postgresConnection) Close() error { return c.end() }

// run sends a statement and its arguments in one exchange. Between two exchanges, a pooler such as PgBouncer can give
// the server's connection to another program, whose statement would then get the arguments.
func (c postgresConnection) run(ctx context.Context, statement string, args []string) *pgconn.Result {
	values := lists.Of(args, func(text string) []byte { return []byte(text) })
	return c.conn.ExecParams(ctx, statement, values, nil, nil, nil).Read()
}

func (c postgresConnection) query(ctx context.Context, statement string, args ...string) ([]record, error) {
	result := c.run(ctx, statement, args)
	if hasCode(result.Err, codeMissingTable) {
		return nil, nil
	}
	if result.Err != nil {
		return nil, result.Err
	}
	return lists.Of(result.Rows, func(values [][]byte) record {
		r := record{}
		for i, field := range result.FieldDescriptions {
			r[field.Name] = string(values[i])
		}
		return r
	}), nil
}

func (c postgresConnection) exec(ctx context.Context, statement string, args ...string) (int64, error) {
	result := c.run(ctx, statement, args)
	if result.Err != nil { // the commit can fail after the statement has counted its rows
		return 0, result.Err
	}
	return result.CommandTag.RowsAffected(), nil
}
