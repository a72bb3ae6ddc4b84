package losers

import (
	"bytes"
	"regexp"
)

// Versions that are text are compared byte by byte. This file finds out whether that can be the wrong order.

// Texts describes the values of a column of Key.NewestBy whose values are bytes.
type Texts struct {
	// Form is what the values have in common, such as the digits and the zone of a time; "" if there is no value.
	Form string `json:"form,omitempty"`
	// Unordered reports that the bytes are not known to sort as the values are meant.
	Unordered bool `json:"unordered,omitempty"`
	// Preimage reports that a row is the state before an update in Delta's change feed. It sorts after the update.
	Preimage bool `json:"preimage,omitempty"`
}

// changeType is the form of Delta's column _change_type. Its words sort in the order in which the changes of a key
// follow each other within a commit.
const changeType = "change type"

// orderedForm matches the forms whose values sort by their bytes.
var orderedForm = regexp.MustCompile(
	`^(` + changeType + `|0000-00-00([ T]00:00:00(\.0+)?(Z| UTC|[+-]\d\d(:?\d\d)?)?)?)$`)

// appendForm appends a value with zeros for the digits of its date and time. A zone stays as it is. A fraction at the
// end is left out, because its length does not change the order.
func appendForm(form, value []byte) []byte {
	switch string(value) {
	case "delete", "insert", "update_postimage":
		return append(form, changeType...)
	}
	end := min(len(value), len("2006-01-02 15:04:05"))
	if rest := value[end:]; len(rest) > 0 && rest[0] == '.' {
		if zone := bytes.TrimLeft(rest[1:], "0123456789"); len(zone) == 0 {
			value = value[:end]
		} else {
			end = len(value) - len(zone)
		}
	}
	for _, c := range value[:end] {
		if c >= '0' && c <= '9' {
			c = '0'
		}
		form = append(form, c)
	}
	return append(form, value[end:]...)
}

func (t *Texts) addBatch(v *values) {
	var form []byte
	for row := 0; row < v.vec.Rows && v.form.bytes && !t.Unordered; row++ {
		if v.mayBeNull && v.isNull(row) {
			continue
		}
		value := v.vec.Values.At(row)
		if string(value) == "update_preimage" {
			t.Preimage = true
		} else if form = appendForm(form[:0], value); string(form) != t.Form {
			t.addForm(string(form))
		}
	}
}

func (t *Texts) addForm(form string) {
	switch {
	case form == "" || form == t.Form:
	case t.Form == "" && orderedForm.MatchString(form):
		t.Form = form
	default:
		t.Unordered = true
	}
}

// merge adds the values of an item. Stored rows cannot be left out any more, so their preimages do not count.
func (t *Texts) merge(o Texts, of side) {
	t.addForm(o.Form)
	t.Unordered = t.Unordered || o.Unordered
	t.Preimage = t.Preimage || (o.Preimage && of == builds)
}
