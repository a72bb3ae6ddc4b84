package ui

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/sluice-engine/sluice/internal/brief"
)

// maxLogLine limits the bytes that wait for the end of their line. Another program may write lines of any length.
const maxLogLine = 64 << 10

// messagePrefix begins the errors and warnings of the program.
const messagePrefix = "sluice: "

// jsonLog turns lines of text into log records.
type jsonLog struct {
	records slog.Handler

	mu   sync.Mutex // guards rest
	rest []byte     // the beginning of a line
}

// LogAsJSON makes each line of the console a JSON object with time, level and msg. Call Flush before the process ends.
func (c *Console) LogAsJSON() {
	c.json.CompareAndSwap(nil, &jsonLog{records: jsonHandler(unchanged{c}, slog.LevelInfo)})
}

// Logger returns a logger that writes records from a level up, in the format of the console.
func (c *Console) Logger(level slog.Level) *slog.Logger {
	if c.json.Load() != nil {
		return slog.New(jsonHandler(unchanged{c}, level))
	}
	return slog.New(slog.NewTextHandler(c, &slog.HandlerOptions{Level: level}))
}

// Error writes one line of the error with which a command ends.
func (c *Console) Error(line string) {
	if l := c.json.Load(); l != nil {
		l.record(slog.LevelError, line)
		return
	}
	line = brief.Message(c.redacted(line)) // a part of a secret would not be found
	c.Line("%s", c.wrapped(messagePrefix+line, messageIndent))
}

// Flush writes a last line that has no line end.
func (c *Console) Flush() {
	if l := c.json.Load(); l != nil {
		l.write([]byte("\n"))
	}
}

// unchanged writes lines that are JSON already.
type unchanged struct{ c *Console }

func (u unchanged) Write(b []byte) (int, error) { return u.c.write(b) }

// jsonHandler returns a handler that writes ids and durations as the text format does.
func jsonHandler(w io.Writer, level slog.Level) slog.Handler {
	asText := func(_ []string, a slog.Attr) slog.Attr {
		if s, ok := a.Value.Any().(fmt.Stringer); ok && a.Value.Kind() != slog.KindTime {
			return slog.String(a.Key, fmt.Sprint(s))
		}
		return a
	}
	return slog.NewJSONHandler(w, &slog.HandlerOptions{Level: level, ReplaceAttr: asText})
}

// write writes a record for each complete line that is not empty.
func (l *jsonLog) write(b []byte) {
	l.mu.Lock()
	l.rest = append(l.rest, b...)
	end := bytes.LastIndexByte(l.rest, '\n') + 1
	if len(l.rest)-end > maxLogLine {
		end = len(l.rest)
	}
	complete := string(l.rest[:end])
	l.rest = append(l.rest[:0], l.rest[end:]...)
	l.mu.Unlock()
	for line := range strings.Lines(complete) {
		if message, ok := strings.CutPrefix(line, messagePrefix); ok {
			l.record(slog.LevelWarn, message)
		} else {
			l.record(slog.LevelInfo, line)
		}
	}
}

// record ignores errors, because there is no other place to report them.
func (l *jsonLog) record(level slog.Level, message string) {
	message = strings.TrimSpace(message)
	if message != "" {
		_ = l.records.Handle(context.Background(), slog.NewRecord(time.Now(), level, message, 0))
	}
}
