package delta

import (
	"encoding/json"
	"strings"
	"testing"
	"unicode/utf8"
)

// FuzzMembers compares the members of objects with those of encoding/json. A cut object has the same member, or none.
func FuzzMembers(f *testing.F) {
	f.Add(`{"numRecords":12,"minValues":{"a":-1.5e3,"b":{"numRecords":1}},"z":null}`)
	f.Add(` { "a\\" : [ "]}" , { } ] , "\u00fc,:" : "\"},\"b\":1" , "b" : 20 , "" : "" , "t" : true } `)
	f.Fuzz(func(t *testing.T, object string) {
		jsonText(object).member("a").text()
		if !json.Valid([]byte(object)) || !utf8.ValidString(object) {
			return
		}
		decoder := json.NewDecoder(strings.NewReader(object))
		if first, _ := decoder.Token(); first != json.Delim('{') {
			return
		}
		for seen := map[string]bool{}; decoder.More(); {
			token, _ := decoder.Token()
			name, _ := token.(string)
			var want json.RawMessage
			if err := decoder.Decode(&want); err != nil || seen[name] {
				return
			}
			seen[name] = true
			for end := range len(object) + 1 {
				got := jsonText(object[:end]).member(name)
				if omitted := got == "" && end < len(object); !omitted && string(got) != string(want) {
					t.Fatalf("expected %s for %q in %s, got %s", want, name, object[:end], got)
				}
			}
		}
	})
}
