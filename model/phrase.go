package model

import (
	"cmp"
	"errors"
	"fmt"
)

// Phrase is a part of a message. As an argument of Failf, Errorf, Phrasef, Notef or Warningf, it passes its values and
// its command on to the result.
type Phrase struct {
	Text    string
	Values  Values
	Command string
}

// Phrasef is fmt.Sprintf for a text with values or a command.
func Phrasef(format string, a ...any) Phrase {
	return Phrase{Text: fmt.Sprintf(format, a...), Values: valuesAmong(format, a), Command: commandAmong(a)}
}

// Command returns the phrase for a command line that a message recommends, and that runs as it is.
func Command(line string) Phrase { return Phrase{Text: line, Command: line} }

func (p Phrase) String() string { return p.Text }

// Quotes returns the values.
func (p Phrase) Quotes() string { return string(p.Values) }

// Errorf is fmt.Errorf for an error with values or a command, whose Reason the caller decides.
func Errorf(format string, a ...any) error {
	return &phrased{error: fmt.Errorf(format, a...), values: valuesAmong(format, a), command: commandAmong(a)}
}

type phrased struct {
	error
	values  Values
	command string
}

func (e *phrased) Unwrap() error  { return e.error }
func (e *phrased) Quotes() string { return string(e.values) }

// commandAmong returns the first command in the arguments of a format; "" if there is none.
func commandAmong(a []any) (command string) {
	for _, arg := range a {
		switch arg := arg.(type) {
		case Phrase:
			command = cmp.Or(command, arg.Command)
		case error:
			command = cmp.Or(command, commandOf(arg))
		}
	}
	return command
}

func commandOf(err error) string {
	if f, ok := errors.AsType[*Failure](err); ok && f != nil && f.Command != "" {
		return f.Command
	}
	if e, ok := errors.AsType[*phrased](err); ok {
		return e.command
	}
	return ""
}
