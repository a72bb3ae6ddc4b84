package ndjson

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/formats/text/textfile"
)

// NextPage is what a page of results states about the page after it. It is zero for the last page, and for other files.
type NextPage struct {
	// Field is the name of the field that states it, such as has_more.
	Field string
	// Address is set if the field has a URL, which may be relative, and not only a token or a flag.
	Address string
}

// maxPageBytes is the size above which an object is an export. The field can follow the rows, so all of a page is read.
const maxPageBytes = 64 << 20

// The names of fields, in lower case and without underscores and hyphens: those that announce a further page, and the
// objects that can have these fields.
var (
	nextFields = strings.Fields("next nextpage nextcursor nextpagetoken nexttoken nextlink nexturl nextpageurl " +
		"@odata.nextlink hasnext hasnextpage hasmore")
	pagingObjects = strings.Fields("pagination paging links meta pageinfo info responsemetadata")
)

// NextPageOf examines a file that is one object with a list of rows. encoding is that of Options. namesRows states that
// the user has named the list, so that the object is a page whatever its other fields are.
func NextPageOf(src record.Source, encoding string, namesRows bool) (NextPage, error) {
	text, err := onlyObject(src, encoding)
	if text == nil {
		return NextPage{}, err
	}
	fields, hasList := map[string]json.RawMessage{}, namesRows
	s := scanner{b: text, maxNesting: maxDepth, nan: true}
	s.peek()
	err = s.object(func(name []byte) error {
		field := string(name)
		isList := s.peek() == '['
		first := (&scanner{b: s.b, i: s.i + 1}).peek()
		value, err := s.skip()
		fields[field], hasList = value, hasList || (isList && (first == '{' || first == ']'))
		return err
	})
	if err != nil || !hasList {
		return NextPage{}, err
	}
	o, _ := outlineOf(text, true, nil)
	return nextAmong(fields, namesRows || o.page), nil
}

// onlyObject returns the text of a file that has one object and nothing else; nil for any other file.
func onlyObject(src record.Source, encoding string) (_ []byte, err error) {
	codec, err := textfile.Detect(src)
	if err != nil {
		return nil, err
	}
	file, err := textfile.Open(src, src.Whole(), codec, record.Limits{ReadBytes: sniffBytes}.WithDefaults())
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()
	var b bytes.Buffer
	for want := int64(sniffBytes); want <= maxPageBytes; want *= 4 {
		_, err := io.CopyN(&b, file, want-int64(b.Len()))
		whole := errors.Is(err, io.EOF)
		if err != nil && !whole {
			return nil, err
		}
		e, err := textfile.EncodingOf(src, b.Bytes(), whole, encoding)
		if err != nil {
			return nil, err
		}
		s := scanner{b: charset.TrimMark(e.Decode(b.Bytes())), maxNesting: maxDepth, nan: true}
		if s.peek() != '{' {
			break
		}
		_, err = s.skip()
		switch {
		case err == nil && s.peek() != 0, err != nil && (whole || s.i <= len(s.b)-nearEnd):
			return nil, nil // other objects follow, or the reader of the rows reports the damage
		case whole:
			return s.b, nil
		}
	}
	return nil, nil
}

// nextAmong returns the best statement among the fields of an object. A field named next can also be data, such as the
// next release. So it needs an address, unless the object is known to describe a page.
func nextAmong(fields map[string]json.RawMessage, isPage bool) (found NextPage) {
	for _, field := range slices.Sorted(maps.Keys(fields)) {
		var next NextPage
		switch name := spelling.Replace(strings.ToLower(field)); {
		case slices.Contains(nextFields, name):
			if next = nextIn(field, fields[field]); name == "next" && !isPage && next.Address == "" {
				continue
			}
			if strings.HasPrefix(name, "has") && string(fields[field]) == "false" {
				return NextPage{} // some services return a cursor for later changes with the last page
			}
		case slices.Contains(pagingObjects, name):
			var inner map[string]json.RawMessage
			if json.Unmarshal(fields[field], &inner) == nil {
				next = nextAmong(inner, isPage || strings.HasPrefix(name, "pag"))
			}
		}
		if next.Field != "" && found.Address == "" {
			found = next
		}
	}
	return found
}

// nextIn returns what the value of one of nextFields states.
func nextIn(field string, text json.RawMessage) NextPage {
	var value any
	if json.Unmarshal(text, &value) != nil {
		return NextPage{}
	}
	if link, ok := value.(map[string]any); ok && link["href"] != nil {
		value = link["href"]
	}
	switch v := value.(type) {
	case string:
		if v == "" {
			return NextPage{}
		}
		// A token in base64 can have slashes, too.
		if strings.Contains(v, "://") || strings.Contains(v, "?") {
			return NextPage{Field: field, Address: v}
		}
	case float64:
		if v <= 0 {
			return NextPage{}
		}
	case nil, bool:
		if v != true {
			return NextPage{}
		}
	}
	return NextPage{Field: field}
}
