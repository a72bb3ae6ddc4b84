package sqlcatalog

import (
	"context"
	"database/sql"
	"errors"
	"net"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/lib/pq"

	"github.com/sluice-engine/sluice/internal/lists"
)

// postgres is a server. Its configuration has the password, so it is never printed.
type postgres struct{ config pq.Config }

// parsePostgres accepts SQLAlchemy's URIs. Its errors do not quote the URI, as those of the libraries would.
func parsePostgres(uri string) (*postgres, error) {
	invalid := errors.New("its uri is invalid. Write postgresql://USER:PASSWORD@HOST:PORT/DATABASE, with escapes such " +
		"as %2F for the special characters of the password, and only libpq's usual parameters")
	u, err := url.Parse(uri)
	// After an unescaped / ? or # a part of the password would be taken for the host, which errors name.
	if err != nil || u.Opaque != "" || strings.Contains(u.Path, "@") || u.Fragment != "" ||
		(u.Path == "" && strings.Contains(u.RawQuery, "@")) {
		return nil, invalid
	}
	u.Scheme = "postgresql"
	if query := u.Query(); !query.Has("sslmode") && os.Getenv("PGSSLMODE") == "" {
		query.Set("sslmode", "prefer") // the default of libpq, and so of pyiceberg
		u.RawQuery = query.Encode()
	}
	config, err := pq.NewConfig(u.String())
	if err != nil {
		return nil, invalid
	}
	return &postgres{config}, nil
}

func (p *postgres) open(ctx context.Context, _ bool) (connection, error) {
	connector, err := pq.NewConnectorConfig(p.config.Clone())
	if err != nil {
		return nil, err
	}
	connector.Dialer(dialer{ctx})
	db := sql.OpenDB(connector)
	// A pool would repeat a statement whose connection breaks, and then report a successful swap as a conflict.
	conn, err := db.Conn(ctx)
	if err != nil {
		return nil, errors.Join(err, db.Close())
	}
	return postgresConnection{db, conn}, nil
}

// dialer closes its connections when a context ends. The driver only asks the server to cancel the statement, and waits
// for good if the network has lost the connection.
type dialer struct{ ctx context.Context }

func (d dialer) Dial(network, address string) (net.Conn, error) {
	return d.DialTimeout(network, address, 0)
}

func (d dialer) DialTimeout(network, address string, timeout time.Duration) (net.Conn, error) {
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(d.ctx, network, address)
	if err == nil {
		context.AfterFunc(d.ctx, func() { _ = conn.Close() }) // usually it is closed already
	}
	return conn, err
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
	refusal, ok := errors.AsType[*pq.Error](err)
	return ok && slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(string(refusal.Code), p) })
}

type postgresConnection struct {
	db   *sql.DB
	conn *sql.Conn
}

func (c postgresConnection) Close() error { return errors.Join(c.conn.Close(), c.db.Close()) }

func (c postgresConnection) query(ctx context.Context, statement string, args ...string) (found []record, err error) {
	rows, err := c.conn.QueryContext(ctx, statement, lists.Of(args, asArgument)...)
	if hasCode(err, codeMissingTable) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	names, err := rows.Columns()
	if err != nil {
		return nil, err
	}
	values, places := make([]sql.NullString, len(names)), make([]any, len(names))
	for i := range values {
		places[i] = &values[i]
	}
	for rows.Next() {
		if err := rows.Scan(places...); err != nil {
			return nil, err
		}
		r := record{}
		for i, name := range names {
			r[name] = values[i].String
		}
		found = append(found, r)
	}
	return found, rows.Err()
}

func (c postgresConnection) exec(ctx context.Context, statement string, args ...string) (int64, error) {
	result, err := c.conn.ExecContext(ctx, statement, lists.Of(args, asArgument)...)
	if err != nil {
		return 0, err
	}
	return result.RowsAffected()
}

func asArgument(text string) any { return text }
