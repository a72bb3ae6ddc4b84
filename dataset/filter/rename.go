package filter

import "strings"

// Rename returns an expression in which some top-level columns have other names. The text must be one that Parse
// accepts.
func Rename(text string, names map[string]string) string {
	var out strings.Builder
	p := &parser{text: text}
	copied := 0
	for field := false; ; field = p.next.kind == tokenSign && p.next.text == "." {
		p.advance()
		if p.next.kind == tokenEnd {
			return out.String() + text[copied:]
		}
		if name, ok := names[p.next.text]; ok && name != p.next.text && !field &&
			(p.next.kind == tokenWord || p.next.kind == tokenName) {
			out.WriteString(text[copied:p.next.at] + `"` + strings.ReplaceAll(name, `"`, `""`) + `"`)
			copied = p.at
		}
	}
}
