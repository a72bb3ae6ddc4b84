package sqlcatalog

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// The driver sends the parameters that it does not know to the server, as settings. This file handles those of them
// that are meant for the client.

// tuning are the parameters that neither protect a connection nor matter to one that lasts for a few statements.
const tuning = `keepalives keepalives_idle keepalives_interval keepalives_count tcp_user_timeout load_balance_hosts
	sslcompression gsslib gssdelegation fallback_application_name prepare_threshold binary_parameters
	disable_prepared_binary_result`

// unsupported are the protections that the driver lacks, with the values that do not demand them.
var unsupported = []struct{ name, harmless, instead string }{
	{"gssencmode", "disable prefer", "sslmode=verify-full"},
	{"requiressl", "0", "sslmode=require"},
	{"requirepeer", "", "sslmode=verify-full over TCP"},
	{"sslcrl", "", "an sslrootcert that has only certificates which you still trust"},
	{"sslcrldir", "", "an sslrootcert that has only certificates which you still trust"},
}

// parsePostgres accepts SQLAlchemy's URIs. Its errors do not quote the URI.
func parsePostgres(uri string) (*postgres, error) {
	p, err := parametersOf(uri)
	if err != nil {
		return nil, err
	}
	if p["host"] == "" && os.Getenv("PGHOST") == "" {
		p["host"] = cmp.Or(p["hostaddr"], os.Getenv("PGHOSTADDR"))
	}
	p["client_encoding"] = "UTF8"
	var text strings.Builder
	quoted := strings.NewReplacer(`\`, `\\`, `'`, `\'`)
	for _, name := range slices.Sorted(maps.Keys(p)) {
		if p[name] != "" {
			fmt.Fprintf(&text, "%s='%s' ", name, quoted.Replace(p[name]))
		}
	}
	config, err := pgconn.ParseConfig(text.String())
	if invalid, ok := errors.AsType[*pgconn.ParseConfigError](err); ok {
		invalid.ConnString = "uri"
	}
	if err != nil {
		return nil, err
	}
	for name := range strings.FieldsSeq(tuning) {
		delete(config.RuntimeParams, name)
	}
	for _, u := range unsupported {
		if value := take(config, u.name); value != "" && !slices.Contains(strings.Fields(u.harmless), value) {
			return nil, fmt.Errorf("its uri or %s asks for %s, a protection that Sluice cannot provide: replace it by %s",
				variableOf(u.name), u.name, u.instead)
		}
	}
	return &postgres{config}, errors.Join(limitTLS(config), fixAddresses(config))
}

func variableOf(parameter string) string {
	return "PG" + strings.ToUpper(strings.ReplaceAll(parameter, "_", ""))
}

// take returns the value of a parameter or of its variable, and keeps it from the server.
func take(c *pgconn.Config, name string) string {
	defer delete(c.RuntimeParams, name)
	return cmp.Or(c.RuntimeParams[name], os.Getenv(variableOf(name)))
}

// targets returns the connections that the driver tries, in their order.
func targets(c *pgconn.Config) []*pgconn.FallbackConfig {
	return append([]*pgconn.FallbackConfig{{Host: c.Host, Port: c.Port, TLSConfig: c.TLSConfig}}, c.Fallbacks...)
}

func limitTLS(c *pgconn.Config) error {
	versions := map[string]uint16{
		"": 0, "tlsv1": tls.VersionTLS10, "tlsv1.0": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11,
		"tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13,
	}
	least, knowsLeast := versions[strings.ToLower(take(c, "ssl_min_protocol_version"))]
	most, knowsMost := versions[strings.ToLower(take(c, "ssl_max_protocol_version"))]
	if !knowsLeast || !knowsMost {
		return errors.New("ssl_min_protocol_version and ssl_max_protocol_version take a version such as TLSv1.3")
	}
	for _, t := range targets(c) {
		if t.TLSConfig != nil {
			t.TLSConfig.MinVersion, t.TLSConfig.MaxVersion = least, most
		}
	}
	return nil
}

// fixAddresses follows hostaddr. The names of the hosts then only serve to check certificates and to find passwords.
func fixAddresses(c *pgconn.Config) error {
	list := take(c, "hostaddr")
	if list == "" {
		return nil
	}
	addresses := strings.Split(list, ",")
	servers := slices.CompactFunc(targets(c), func(a, b *pgconn.FallbackConfig) bool {
		return a.Host == b.Host && a.Port == b.Port // with and without TLS
	})
	if len(servers) != len(addresses) {
		return errors.New("hostaddr needs one address for each host")
	}
	byHost := map[string][]string{}
	for i, s := range servers {
		byHost[s.Host] = append(byHost[s.Host], cmp.Or(addresses[i], s.Host))
	}
	c.LookupFunc = func(_ context.Context, host string) ([]string, error) { return byHost[host], nil }
	return nil
}
