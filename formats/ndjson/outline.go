package ndjson

import "slices"

// outline describes a file that has only one object, or several that can be pages of results.
type outline struct {
	// rows is the only field that is a list of objects.
	rows string
	// fits states that all other fields can describe a page of results, and page that they are known to do so.
	fits, page bool
	// listless states that the only object has only such fields and no list. Some services write a page without rows in
	// this form.
	listless bool
	// pages states that there are several objects.
	pages bool
	// frame is the value of orient with which to_json of pandas writes such a file; "" for others. frameFields are the
	// first fields of its object.
	frame       string
	frameFields []string
}

// outlineOf describes the text of an object, or of several pages. more states that the object continues after b, or
// that other objects can: then the result is that of the fields in b. known are the columns of the job.
func outlineOf(b []byte, whole bool, known []string) (o outline, more bool) {
	first, n, more := outlineOfOne(b, whole, known)
	o = first.outline
	before := first.paging
	certain := first.certain
	ordered := true
	for rest := b[n:]; n > 0 && len(rest) > 0; rest = rest[n:] {
		var next outer
		next, n, more = outlineOfOne(rest, whole, known)
		if !o.fits || (n == 0 && !more) || (n > 0 && (!next.fits || next.rows != o.rows)) {
			return outline{}, false
		}
		o.pages = true
		more = false
		if n > 0 {
			certain = certain || next.certain
			ordered = ordered && next.follows(&before)
			before = next.paging
		}
	}
	o.page = o.fits && (certain || (o.page && ordered))
	return o, more
}

// outer is the outline of one object.
type outer struct {
	outline
	paging

	shape  frame
	lists  int    // fields that are lists of objects
	length int64  // of such a list
	empty  string // a field that is an empty list
	others int    // fields that are neither such a list nor paging
}

// outlineOfOne is outlineOf for the first object. n is where the next one begins, len(b) if there is none, and 0 if the
// object does not end in b.
func outlineOfOne(b []byte, whole bool, known []string) (o outer, n int, more bool) {
	s := scanner{b: b, maxNesting: maxDepth, nan: true}
	if s.peek() != '{' {
		return o, 0, false
	}
	err := s.object(func(name []byte) error { return o.field(string(name), &s, known) })
	if o.lists == 0 && o.others == 1 && o.empty != "" { // a page without results
		o.rows = o.empty
		o.lists = 1
		o.others = 0
	}
	if o.lists != 1 {
		o.rows = ""
	}
	o.fits = o.rows != "" && o.others == 0
	o.page = o.fits && o.provesPage(o.length)
	o.frame, o.frameFields = o.shape.orient(), o.shape.fields
	found := o.rows != "" || o.frame != ""
	if err != nil {
		if s.i <= len(b)-nearEnd || whole {
			return outer{}, 0, false // damaged
		}
		o.page = o.page || (o.fits && (o.hasPosition || len(o.sizes) > 0)) // the length of the list is not known
		return o, 0, found
	}
	o.listless = o.lists == 0 && o.others == 0
	s.peek()
	return o, s.i, !whole && found && s.i == len(b)
}

// field adds the field whose value is next in s, and reads the value.
func (o *outer) field(name string, s *scanner, known []string) (err error) {
	value := s.peek()
	begin := s.i
	first := byte(0) // in a list
	if value == '[' {
		inner := scanner{b: s.b, i: s.i + 1}
		first = inner.peek()
	}
	if value != '{' {
		o.shape.other(name, value, first)
	}
	switch {
	case first == '{':
		o.rows = name
		o.lists++
		return o.list(s, known)
	case value == '{':
		err = o.shape.object(name, s)
	default:
		_, err = s.skip()
	}
	if first == ']' {
		o.empty = name
	}
	cutOff := err != nil && roleOf(name) != roleNone
	if !cutOff && !o.add(name, s.b[begin:s.i]) {
		o.others++
	}
	return err
}

// list reads a list of objects. A known column in the first of them shows that they are the rows.
func (o *outer) list(s *scanner, known []string) error {
	_, err := s.list(func(i int) error {
		o.length++
		if i > 0 {
			_, err := s.skip()
			return err
		}
		return s.object(func(name []byte) error {
			o.certain = o.certain || (slices.Contains(known, string(name)) && roleOf(string(name)) == roleNone)
			_, err := s.skip()
			return err
		})
	})
	return err
}
