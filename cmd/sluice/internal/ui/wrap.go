package ui

import (
	"regexp"
	"strings"
	"unicode/utf8"
)

// wrapper is a terminal, on which long messages are divided into lines. Files and pipes get each message as one line,
// which programs can search.
type wrapper interface {
	wrapped(message string, indent int) string
}

func (s *Screen) wrapped(message string, indent int) string { return wrapped(message, s.Width, indent) }

// wrapped removes secrets first, because they would not be found across lines.
func (c *Console) wrapped(message string, indent int) string {
	return wrapped(c.redacted(message), c.Width, indent)
}

// messageIndent is the indent of the later lines of a message.
const messageIndent = 2

// Wrapped divides a message between words into lines of a width, and indents the later ones. A longer word gets a
// line of its own. With a width of 0 the message stays one line.
func Wrapped(message string, width int) string { return wrapped(message, width, messageIndent) }

var (
	// word matches a word with the spaces before it. A command or a value in quotes is one word, so that it can be
	// copied.
	word = regexp.MustCompile(" *(?:`[^`]*`|(?:--[a-z-]+=)?\\$?(?:'[^']*'|\\\\')+|\"[^\"]*\")?[^ ]*")
	// bareCommand matches the beginning of a command without backticks, which follows a colon and ends the message.
	bareCommand = regexp.MustCompile(`^ sluice (?:repartition|convert|compact|delete|query) `)
	// argument matches an argument of a command, as a shell divides it, with the spaces before it.
	argument = regexp.MustCompile(` *(?:\$'(?:[^'\\]|\\.)*'|'[^']*'|"(?:[^"\\]|\\.)*"|\\.|[^ ])+`)
)

func wrapped(message string, width, indent int) string {
	if width == 0 {
		return message
	}
	l := paragraph{width: width, indent: indent}
	for rest := message; rest != ""; {
		w := word.FindString(rest)
		isBareCommand := strings.HasSuffix(l.String(), ":") && bareCommand.MatchString(rest)
		if isBareCommand {
			w = rest
		}
		if isBareCommand || strings.HasPrefix(strings.TrimLeft(w, " "), "`sluice ") {
			l.addCommand(w)
		} else {
			l.add(w, 0, "")
		}
		rest = rest[len(w):]
	}
	return l.String()
}

// paragraph is a text that is being divided into lines.
type paragraph struct {
	strings.Builder
	width, indent int
	column        int
}

// add adds a word. If fewer than spare columns would be left after it, the line ends before it, with the text end.
func (l *paragraph) add(w string, spare int, end string) {
	if l.column > 0 && l.column+utf8.RuneCountInString(w)+spare > l.width {
		l.WriteString(end + "\n")
		w, l.column = strings.Repeat(" ", l.indent)+strings.TrimLeft(w, " "), 0
	}
	l.WriteString(w)
	l.column += utf8.RuneCountInString(w)
}

// addCommand keeps a command in one line if it can. The terminal would break a longer one inside a word, and a shell
// would run its first line alone. So it begins a line, and is continued with backslashes.
func (l *paragraph) addCommand(command string) {
	const continued = ` \`
	if l.indent+utf8.RuneCountInString(strings.TrimLeft(command, " ")) <= l.width {
		l.add(command, 0, "")
		return
	}
	arguments := argument.FindAllString(command, -1)
	l.add(arguments[0], l.width, "")
	for _, a := range arguments[1:] {
		l.add(a, len(continued), continued)
	}
}

// message writes a line of prose, which a terminal gets divided between words.
func (p *printer) message(text string) { p.indented(text, messageIndent) }

// indented is message with another indent of the later lines.
func (p *printer) indented(text string, indent int) {
	text = Escaped(text)
	if w, ok := p.w.(wrapper); ok {
		text = w.wrapped(text, indent)
	}
	p.line("%s", escaped(text))
}
