package ndjson

import (
	"bytes"
	"slices"
	"strconv"
	"strings"
)

// The fields next to the list of a page of results are left out. So a field describes a page only if its name and its
// value both do: {"page": "/home"} is a visit, and {"total": 59.9} an order.

// role is what a field states about a page.
type role byte

const (
	roleNone     role = iota
	roleSize          // a number of rows, with a name that also occurs outside pages
	rolePosition      // the position of the page, with a name that also occurs outside pages
	roleNumber        // another number
	roleLink          // another page: its number, its address or a token
	roleAny           // a name that only pages have
)

// roles has the fields that describe a page of results, in lower case and without underscores and hyphens.
var roles = func() map[string]role {
	m := map[string]role{}
	for r, names := range map[role]string{
		roleSize:     "count total limit",
		rolePosition: "page offset",
		roleNumber: "totalcount totalitems totalresults totalrecords totalelements pages totalpages currentpage " +
			"lastpage pagesize perpage",
		roleLink: "next previous prev nextpage previouspage prevpage cursor",
		roleAny: "nextcursor nextpagetoken nextlink hasnext hasmore hasprevious pagination paging " +
			"@odata.nextlink @odata.count @odata.context",
	} {
		for name := range strings.FieldsSeq(names) {
			m[name] = r
		}
	}
	return m
}()

var spelling = strings.NewReplacer("_", "", "-", "")

func roleOf(field string) role { return roles[spelling.Replace(strings.ToLower(field))] }

// paging is what the fields of an object state about a page.
type paging struct {
	certain     bool    // a field occurs only in pages
	sizes       []int64 // the values of roleSize
	hasPosition bool    // there is a field of rolePosition
	position    int64
}

// add adds a field with the text of its value, and reports whether it can describe a page.
func (p *paging) add(field string, value []byte) bool {
	r := roleOf(field)
	n, err := strconv.ParseInt(string(bytes.Trim(value, `"`)), 10, 64)
	switch {
	case r == roleNone || len(value) == 0 || value[0] == '[':
		return false
	case r == roleSize && err == nil:
		p.sizes = append(p.sizes, n)
	case r == rolePosition && err == nil:
		p.hasPosition, p.position = true, n
	case string(value) == "null":
		p.certain = p.certain || r > rolePosition
	case r == roleAny, err == nil, r > rolePosition && (value[0] == 't' || value[0] == 'f'),
		r == roleLink && isLink(value), value[0] == '{' && hasPaging(value):
		p.certain = true
	default:
		return false
	}
	return true
}

// isLink reports whether a value is a token, or an address with a number or a query.
func isLink(value []byte) bool {
	return value[0] == '"' && !bytes.Contains(value, []byte(" ")) &&
		(!bytes.Contains(value, []byte("/")) || bytes.ContainsAny(value, "?=0123456789"))
}

// hasPaging reports whether an object has a field that describes a page.
func hasPaging(object []byte) (found bool) {
	s := scanner{b: object, maxNesting: maxDepth, nan: true}
	err := s.object(func(name []byte) error {
		field := string(name)
		value, err := s.skip()
		found = found || new(paging).add(field, value)
		return err
	})
	return found && err == nil
}

// provesPage reports whether the fields are those of a page with the given number of rows and of nothing else. A total
// alone can be a price, and a page alone that of a book.
func (p *paging) provesPage(rows int64) bool {
	if p.certain || len(p.sizes) == 0 {
		return p.certain
	}
	return slices.Max(p.sizes) >= rows && (p.hasPosition || slices.Contains(p.sizes, rows))
}

// follows reports whether the object can be the page after another one in the same file.
func (p *paging) follows(before *paging) bool {
	if p.hasPosition {
		return p.position > before.position
	}
	return slices.Equal(p.sizes, before.sizes)
}
