// Package ui prints progress, receipts, plans and tables as text and as JSON.
package ui

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sluice-engine/sluice/internal/redact"
)

// Console is standard error, which log lines, errors and progress share. Lines that are written while bars are shown
// appear above the bars. Its methods may be called concurrently.
type Console struct {
	// Now is the clock of progress and rates.
	Now func() time.Time
	// Secrets, which may be nil, replaces texts that must not be printed. It is set before the first line.
	Secrets *strings.Replacer
	// Width is the number of characters in a line of the terminal, or 0 for a file or a pipe.
	Width int

	out         io.Writer
	terminal    bool
	json        atomic.Pointer[jsonLog] // nil for text
	notesAsJSON atomic.Bool

	mu    sync.Mutex // guards above, and writes to out
	above io.Writer  // prints above the bars; nil if there are none
}

// NewConsole returns a console. terminal reports whether out can show bars.
func NewConsole(out io.Writer, terminal bool) *Console {
	return &Console{Now: time.Now, out: out, terminal: terminal}
}

// Terminal reports whether the console is a terminal.
func (c *Console) Terminal() bool { return c.terminal }

// Write writes whole lines. A terminal gets them as Screen writes them.
func (c *Console) Write(b []byte) (int, error) {
	if l := c.json.Load(); l != nil {
		l.write(b)
		return len(b), nil
	}
	if c.terminal {
		_, err := c.write([]byte(visible(string(b), "\n\t")))
		return len(b), err
	}
	return c.write(b)
}

// redacted removes secrets, also those of URLs: standard error is often kept as a log.
func (c *Console) redacted(text string) string {
	if c.Secrets != nil {
		text = c.Secrets.Replace(text)
	}
	return redact.URLs(text)
}

func (c *Console) write(b []byte) (int, error) {
	text := c.redacted(string(b))
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.above != nil {
		if _, err := io.WriteString(c.above, text); err == nil {
			return len(b), nil
		}
	}
	if _, err := io.WriteString(c.out, text); err != nil {
		return 0, err
	}
	return len(b), nil
}

// Line writes one line. It ignores errors, because there is no other place to report them.
func (c *Console) Line(format string, a ...any) {
	_, _ = fmt.Fprintf(c, format+"\n", a...)
}

// Interrupted writes a line after Ctrl-C. The terminal shows ^C, which the line overwrites.
func (c *Console) Interrupted(line string) {
	if c.json.Load() != nil {
		c.Line("%s", line)
		return
	}
	if c.terminal {
		line = "\r" + line
	}
	_, _ = c.write([]byte(line + "\n")) // there is no other place to report an error
}

// divert writes lines to w until it is called with nil.
func (c *Console) divert(w io.Writer) {
	c.mu.Lock()
	c.above = w
	c.mu.Unlock()
}

// JSON writes one indented document.
func JSON(w io.Writer, v any) error {
	e := json.NewEncoder(w)
	e.SetEscapeHTML(false)
	e.SetIndent("", "  ")
	return e.Encode(v)
}
