package sqlcatalog

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheURIsOfSQLAlchemy(t *testing.T) {
	for uri, want := range map[string]string{
		"me:a%2Fb%40@h:1/d%20b":               "me a/b@ d b h:1",
		`me:1/2?3#4%x' \+@h/db`:               `me 1/2?3#4%x' \+ db h:5432`,
		"me@corp:p@ss@[::1]:2/db":             "me@corp p@ss db ::1:2",
		"h:1/db?user=me@corp&password=a%26b":  "me@corp a&b db h:1",
		"me:p@/db?host=/run/sockets&port=3":   "me p db /run/sockets:3",
		"me:p@/db?host=a:1&host=b:2":          "me p db a:1 b:2",
		"me:p@/db?host=a,b&port=1,2":          "me p db a:1 b:2",
		"me:p@a:1,b:2/db?gssencmode=prefer":   "me p db a:1 b:2",
		"me:p@/db?hostaddr=127.0.0.1&sslcrl=": "me p db 127.0.0.1:5432",
	} {
		t.Setenv("PGSSLMODE", "require")
		c := must(parsePostgres("postgresql+psycopg://" + uri)).config
		got := c.User + " " + c.Password + " " + c.Database
		for _, target := range targets(c) {
			got += fmt.Sprint(" ", target.Host, ":", target.Port)
		}
		equal(t, uri, got, want)
	}
}

func TestNoProtectionIsIgnored(t *testing.T) {
	for name, value := range map[string]string{
		"gssencmode": "require", "sslcrl": "list", "sslcrldir": "lists", "requirepeer": "postgres", "requiressl": "1",
		"ssl_min_protocol_version": "TLSv9",
	} {
		_, inURI := parsePostgres("postgresql://me@h/db?" + name + "=" + value)
		t.Setenv(variableOf(name), value)
		_, inVariable := parsePostgres("postgresql://me@h/db")
		t.Setenv(variableOf(name), "")
		if !strings.Contains(fmt.Sprint(inURI), name) || !strings.Contains(fmt.Sprint(inVariable), name) {
			t.Errorf("got %v and %v, want refusals that name %s", inURI, inVariable, name)
		}
	}
}
