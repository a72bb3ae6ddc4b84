package duckdb

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"
)

// Limits are what a run may use.
type Limits struct {
	Threads int   // 0 means one per core
	Memory  int64 // in bytes, for DuckDB's buffers; the process uses somewhat more. 0 means 80% of the machine
	// Exceeds, if set, is called again and again by Run with the resident memory of the process. If it returns true, the
	// run fails with ErrResident.
	Exceeds func(resident int64) bool
	// TempDir is the directory for what does not fit into memory, and HOME of the process. DuckDB creates it when it needs
	// it. Statements can access all files below it, so nothing else may be stored there. Without one, a run that needs
	// more memory fails.
	TempDir string
	// TempBytes limits the size of TempDir; 0 means nine tenths of the free space of its disk.
	TempBytes int64
	// Allowed are the absolute paths of the only files that statements can read and write.
	Allowed []string
	// Writable is the path of an existing directory in which statements can read and write all files.
	Writable string
	// Now is what functions such as now() and current_date return; zero means the time of the run. TimeZone is the time
	// zone of the session, UTC if it is empty.
	Now      time.Time
	TimeZone string
	Settings []string // further statements SET
}

// ErrResident reports that Limits.Exceeds has ended a run. DuckDB's own limit leaves out much of its memory, such as the
// states of many aggregates.
var ErrResident = errors.New("DuckDB has taken more memory than its own limit counts")

// Run starts DuckDB and returns the rows of a statement as a JSON array. Before it, Run executes the statements of
// setup, such as CREATE VIEW. Statements of the setup return no rows.
//
// Each statement is one line without control characters; others are refused. Text of users belongs into a statement
// only as Query or Literal. An error of DuckDB is an *Error. The process is killed at the end, or when ctx ends, so it
// can leave files in Limits.TempDir.
func (p *Program) Run(ctx context.Context, l Limits, setup []string, last string) ([]byte, error) {
	script, err := l.script(append(slices.Clip(setup), last, lastStatement))
	if err != nil {
		return nil, err
	}
	d, err := p.take(ctx, &l)
	if err != nil {
		return nil, err
	}
	var helpers sync.WaitGroup
	defer helpers.Wait()
	defer d.close()
	if l.Exceeds != nil {
		helpers.Go(func() { d.watchMemory(l.Exceeds) })
	}
	helpers.Go(func() {
		d.write(script)
		_ = d.in.Close() // a process that has ended does not read it
	})
	rows, err := rowsBeforeEnd(json.NewDecoder(d.out))
	if err = cmp.Or(context.Cause(ctx), err); err != nil {
		return nil, err
	}
	return rows, nil
}

// The process ends at the first error, so the row of a last statement proves that all others have succeeded. Waiting
// for its exit instead would take as long as a small query, because it frees its memory piece by piece.
const (
	lastStatement = "SELECT 1 AS sluice_end"
	lastRow       = `[{"sluice_end":1}]`
)

// rowsBeforeEnd returns the rows that DuckDB writes before those of lastStatement.
func rowsBeforeEnd(out *json.Decoder) (rows []byte, err error) {
	for {
		next, err := nextRows(out)
		if err != nil || string(next) == lastRow {
			return rows, err
		}
		rows = next
	}
}

// nextRows returns the rows of the next statement that has some.
func nextRows(out *json.Decoder) ([]byte, error) {
	var rows json.RawMessage
	err := out.Decode(&rows)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		return nil, errors.New("DuckDB has ended before its last statement")
	}
	return rows, err
}

// script returns the input with which DuckDB starts, and runs statements.
func (l *Limits) script(statements []string) (string, error) {
	settings, err := input(l.settings()...)
	if err != nil {
		return "", err
	}
	rest, err := input(statements...)
	// Safe mode refuses commands of the shell, changes of settings, extensions, and all files except those in
	// allowed_paths.
	return settings + ".safe_mode\n" + rest, err
}

// settings returns the statements that apply the limits.
func (l *Limits) settings() []string {
	s := []string{
		"SET errors_as_json=true",
		"SET temp_directory=" + Literal(l.TempDir),
		"SET allowed_paths=" + List(l.Allowed),
	}
	if l.Writable != "" {
		s = append(s, "SET allowed_directories="+List([]string{l.Writable + "/"}))
	}
	if l.Threads > 0 {
		s = append(s, "SET threads="+strconv.Itoa(l.Threads))
	}
	if l.Memory > 0 {
		s = append(s, fmt.Sprintf("SET memory_limit='%dB'", l.Memory))
	}
	if l.TempBytes > 0 {
		s = append(s, fmt.Sprintf("SET max_temp_directory_size='%dB'", l.TempBytes))
	}
	s = append(s, "SET TimeZone="+Literal(cmp.Or(l.TimeZone, "UTC")))
	s = append(s, l.Settings...)
	if !l.Now.IsZero() {
		s = append(s, clock(l.Now)...)
	}
	return s
}

// clock returns statements that replace the functions that return the current time. DuckDB finds macros in the schema
// main before its own functions, and converts keywords such as CURRENT_TIMESTAMP to calls of these functions.
func clock(now time.Time) []string {
	at := fmt.Sprintf("make_timestamptz(%d)", now.UnixMicro())
	return []string{
		"CREATE MACRO now() AS " + at,
		"CREATE MACRO get_current_timestamp() AS " + at,
		"CREATE MACRO transaction_timestamp() AS " + at,
		"CREATE MACRO today() AS " + at + "::DATE",
		`CREATE MACRO "current_date"() AS ` + at + "::DATE",
		"CREATE MACRO get_current_time() AS " + at + "::TIMETZ",
		"CREATE MACRO current_localtimestamp() AS " + at + "::TIMESTAMP",
		"CREATE MACRO current_localtime() AS " + at + "::TIMESTAMP::TIME",
		"CREATE MACRO age(a) AS system.main.age(" + at + "::DATE::TIMESTAMP, a), (a, b) AS system.main.age(a, b)",
	}
}

// Error is an error that DuckDB reports.
type Error struct {
	Kind    string // DuckDB's class of errors, such as Parser, Binder, Conversion, Out of Memory, IO
	Message string
	// Position is the index of the byte in the statement, or in the text passed to Query, that the error is about; -1 if
	// DuckDB reports none.
	Position int
}

func (e *Error) Error() string { return e.Kind + " Error: " + e.Message }

// isAboutData reports whether the message can quote a value of a table.
func (e *Error) isAboutData() bool {
	return e.Kind == "Conversion" || e.Kind == "Invalid Input" || e.Kind == "Out of Range"
}

// Quotes returns the part of the message that can come from the data, for model.ValuesOf. DuckDB has no field for
// the value, and does not escape it. So this is all from the first quote or number on.
func (e *Error) Quotes() string {
	if !e.isAboutData() {
		return ""
	}
	for i, c := range e.Message {
		beginsWord := i == 0 || (!unicode.IsLetter(rune(e.Message[i-1])) && !unicode.IsDigit(rune(e.Message[i-1])))
		if c == '"' || c == '\'' || (beginsWord && unicode.IsDigit(c)) {
			return e.Message[i:]
		}
	}
	return ""
}

// maxDataError limits a message about data, which has the whole value.
const maxDataError = 1000

// inOneLine joins the lines of a message about data. The later ones repeat the value.
func (e *Error) inOneLine() *Error {
	if e.isAboutData() {
		e.Message = fmt.Sprintf("%.*s", maxDataError, strings.ReplaceAll(strings.TrimSpace(e.Message), "\n", " "))
	}
	return e
}

// At returns the message with its position in sql.
func (e *Error) At(sql string) string { return e.Error() + Position(sql, e.Position) }

// Position returns " (line L, column C)" for the index of a byte in sql, and nothing if sql has no such byte.
func Position(sql string, at int) string {
	if at < 0 || at > len(sql) {
		return ""
	}
	before := sql[:at]
	line := strings.Count(before, "\n") + 1
	column := len([]rune(before[strings.LastIndexByte(before, '\n')+1:])) + 1
	return fmt.Sprintf(" (line %d, column %d)", line, column)
}

// notOneSelect is what query() reports for other texts.
const notOneSelect = "Expected a single SELECT statement"

// advice begins a list of settings, which users of Sluice cannot change.
const advice = "\n\nPossible solutions:"

// parseError reads what DuckDB has written before it ended with err.
func parseError(problem []byte, err error) error {
	text := strings.TrimSpace(string(problem))
	var e struct {
		Type     string `json:"exception_type"`
		Message  string `json:"exception_message"`
		Position string `json:"position"`
	}
	if json.Unmarshal([]byte(text), &e) == nil && e.Message != "" {
		position, bad := strconv.Atoi(e.Position)
		// These errors are about the call of query(), so they have its position in the statement of Sluice.
		outside := e.Type == "Permission" || e.Message == notOneSelect
		if bad != nil || outside {
			position = -1
		}
		if e.Message == notOneSelect {
			e.Message = "want exactly one SELECT statement"
		}
		e.Message, _, _ = strings.Cut(e.Message, advice)
		return (&Error{Kind: e.Type, Message: e.Message, Position: position}).inOneLine()
	}
	// Errors of the shell, and of the parser outside of Query, are text.
	if kind, message, ok := strings.Cut(text, " Error: "); ok && !strings.Contains(kind, "\n") {
		return (&Error{Kind: kind, Message: message, Position: -1}).inOneLine()
	}
	if text == "" {
		return fmt.Errorf("DuckDB has ended: %w", err)
	}
	return fmt.Errorf("DuckDB has ended: %w: %s", err, text)
}
