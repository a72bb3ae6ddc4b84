package textfile

import (
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/formats/text/charset"
)

// Encoding is the encoding of one file.
type Encoding struct {
	*charset.Charset
	// IsNamed states that a byte order mark or the job names it. Otherwise it is UTF-8 by default.
	IsNamed bool
	// OfDialect is the value for model.Dialect, which overrides the job's option.
	OfDialect string
}

// EncodingOf returns the encoding of a file whose text begins with head. whole states that nothing follows, and stated
// is the encoding of the job, or "". Errors do not name the file.
func EncodingOf(src record.Source, head []byte, whole bool, stated string) (e Encoding, err error) {
	name := charset.Of(head, stated)
	if name == "" {
		return e, charset.CheckHead(head, whole, src.Charset)
	}
	e.IsNamed = true
	if name != charset.UTF8 || stated != "" {
		e.OfDialect = name
	}
	e.Charset, err = charset.New(name)
	return e, err
}

// Undecodable is the problem of a record that has bytes which its encoding does not define.
func (s *Records) Undecodable() string {
	if c := s.form.Charset; c != nil {
		return "is not valid " + c.Name() + " (the file may need another --encoding)"
	}
	return "is not UTF-8 (if the whole file is not, " + s.src.Charset.Advice() + ")"
}

// AddTo counts the text of the record that Next found.
func (s *Records) AddTo(t *charset.Tally, text []byte) error {
	line, err := s.LineNumber()
	t.Add(text, line)
	return err
}
