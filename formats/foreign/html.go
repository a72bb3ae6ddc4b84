package foreign

import (
	"bytes"

	"github.com/sluice-engine/sluice/internal/lazy"
)

// ErrHTML is the Error for a web page. Servers send one in place of a file, often with the status 200 and the
// Content-Type of the file.
var ErrHTML error = &Error{"an HTML page",
	"it may be a login or error page, so check the link and your access, and get the file itself"}

// htmlStart matches the first tag of a document, after comments and the declaration of XHTML. A tag that a delimiter
// follows is the name of a column.
var htmlStart = lazy.Regexp(`(?is)^(<\?xml[^>]*>\s*|<!--.*?-->\s*)*` +
	`(<!doctype\s+html|<(html|head|body|meta|script)(\s|>($|[^,;|\t])))`)

// IsHTML reports whether a text in any encoding begins as an HTML document. Tags such as <p> do not count, because
// they also begin the cells of ordinary files.
func IsHTML(text []byte) bool {
	for _, mark := range []string{"\ufeff", "\xff\xfe", "\xfe\xff"} {
		text = bytes.TrimPrefix(text, []byte(mark))
	}
	text = bytes.TrimLeft(text, " \t\r\n\x00")
	// Without its zero bytes, a tag in UTF-16 is ASCII.
	return hasPrefix(text, "<") && htmlStart().Match(bytes.ReplaceAll(text, []byte{0}, nil))
}
