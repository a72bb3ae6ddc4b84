package plan

import (
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/text/charset"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/survey"
)

// This file finds the options that do not have the effect which their user is likely to expect. It looks at the job as
// it was given, because the survey adds options that the output has stored.

// checkUnusedOptions notes these options, or refuses the job if its output would not be as they ask.
func (p *Plan) checkUnusedOptions() error {
	if p.request.Result != nil { // the plan of the queries has done it
		return nil
	}
	if job := &p.given; job.CSVHeader && job.CSVNoHeader && job.Format != model.FormatCSV {
		return model.Failf(model.ReasonUser,
			"--csv-header contradicts --csv-no-header, since the output is not CSV: leave one of them out")
	}
	notes := slices.Concat(noteOnSortedDuplicates(&p.given), noteOnByteOrderMark(&p.given))
	if p.readsNoText() {
		convertsText := p.given.Asked().ParsesAny()
		if err := refuseReadingOptions(&p.given, convertsText); err != nil {
			return err
		}
		notes = append(warnOfTextOptions(&p.given, convertsText), notes...)
	} else if p.readsCSV() {
		notes = append(notes, noteOnUnwrittenNames(&p.given, p.Job.Renames())...)
	}
	if p.queries != nil {
		p.queries.Notes = append(p.queries.Notes, notes...)
	} else {
		p.Survey = p.WithNotes(notes...)
	}
	return nil
}

// readsNoText reports whether none of the job's inputs is text, or may be on another day.
func (p *Plan) readsNoText() bool {
	mayUse := func(s *survey.Survey) bool { return len(s.Files()) == 0 || s.Schema.Input.IsText() }
	return !p.given.InPlace() && !slices.ContainsFunc(p.inputs(), mayUse)
}

func (p *Plan) readsCSV() bool {
	return slices.ContainsFunc(p.inputs(), func(s *survey.Survey) bool {
		return len(s.Files()) > 0 && s.Schema.Input.IsText() && s.Schema.Input.Records.Format == model.FormatCSV
	})
}

// refuseReadingOptions refuses a job that reads no text, if its options can only be meant for the text that it writes.
func refuseReadingOptions(job *compiled.Job, convertsText bool) error {
	if !formats.IsText(job.Format) {
		return nil
	}
	var flag, written string
	switch other, _ := charset.New(job.EncodingOfAll()); {
	case other != nil, job.Encoding != job.EncodingOfAll(), strings.EqualFold(job.Encoding, charset.MarkedUTF8):
		flag, written = "--encoding", "UTF-8"
		if job.Format == model.FormatCSV {
			written += ", and --csv-bom makes Excel recognize that"
		}
	case job.Decimal == "," && !convertsText:
		flag, written = "--decimal", "decimal points"
	case job.CSVBoolean != "" && job.CSVBoolean != "true/false" && !convertsText:
		flag, written = "--csv-boolean", "true and false"
	default:
		return nil
	}
	return model.Failf(model.ReasonUser,
		"%s is for reading text, and no input is CSV or JSON: leave it out; Sluice always writes %s", flag, written)
}

// warnOfTextOptions returns a warning for each option for reading text in a job that reads none. An option that
// describes the output as it is gets none.
func warnOfTextOptions(job *compiled.Job, convertsText bool) (warnings model.Notes) {
	writesText := formats.IsText(job.Format)
	writesCSV := job.Format == model.FormatCSV
	for _, o := range []struct {
		flag   string
		unused bool
	}{
		{"--encoding", job.Encoding != "" && !writesText},
		{"--decimal", job.Decimal != "" && !writesText && !convertsText},
		{"--csv-boolean", job.CSVBoolean != "" && !writesText && !convertsText},
		{"--csv-header", job.CSVHeader && !writesCSV},
		{"--csv-skip-lines", job.CSVSkipLines > 0},
		{"--csv-comment", job.CSVComment != ""},
		{"--csv-trim", job.CSVTrim != ""},
		{"--csv-one-line", job.CSVOneLine},
		{"--json-rows", job.JSONRows != ""},
		{"--on-bad-record", job.OnBadRecord != "" && job.OnBadRecord != model.BadRecordFail},
		// The others also apply to the output, and --csv-null to text that --type converts.
		{"--csv-delimiter", job.CSVDelimiter != "" && !writesCSV},
		{"--csv-quote", job.CSVQuote != "" && !writesCSV},
		{"--csv-escape", job.CSVEscape != "" && !writesCSV},
		{"--csv-no-header", job.CSVNoHeader && !writesCSV},
		{"--csv-null", len(job.CSVNull) > 0 && len(job.Types()) == 0 && !writesCSV},
	} {
		if o.unused {
			warnings = append(warnings, model.CodeUnusedOption.Warning(
				o.flag+" has no effect, because it is for reading text, and no input is CSV or JSON"))
		}
	}
	return warnings
}

// noteOnSortedDuplicates returns a note for a job that seems to sort in order to keep the newest row of each key.
func noteOnSortedDuplicates(job *compiled.Job) model.Notes {
	if len(job.UniqueBy) == 0 || len(job.NewestBy) > 0 || job.UniqueByAll() {
		return nil
	}
	for _, term := range job.SortWithin {
		if column, order := model.CutSortOrder(term); order.Descending && !slices.Contains(job.UniqueBy, column) {
			return model.Notes{model.CodeUnusedOption.Notef("--sort-within orders the rows after --unique-by has chosen "+
				"them: to keep the row with the greatest %s, add --newest-by %s", column, quote.Word(shell.List([]string{column})))}
		}
	}
	return nil
}

// noteOnUnwrittenNames returns a note for a job that names the columns of CSV, and writes no header.
func noteOnUnwrittenNames(job *compiled.Job, renames model.Renames) model.Notes {
	givesNames := len(renames) > 0 || job.Schema != "" || len(job.Stages) > 0
	if job.Format != model.FormatCSV || !job.OmitsHeader() || !givesNames || job.InPlace() {
		return nil
	}
	return model.Notes{model.CodeTextDialect.Note(
		"--csv-no-header also applies to the output: add --csv-header to write the names of the columns")}
}

// noteOnByteOrderMark returns a note for a job that writes CSV, and is likely to want the mark with unchanged cells.
func noteOnByteOrderMark(job *compiled.Job) model.Notes {
	switch {
	case job.Format != model.FormatCSV:
	case job.CSVBOM:
		return model.Notes{model.CodeUnusedOption.Note("--csv-bom also puts an apostrophe before any text that a " +
			"spreadsheet would run, such as =1+1, and other programs read it as part of the text")}
	case strings.EqualFold(job.Encoding, charset.MarkedUTF8):
		return model.Notes{model.CodeUnusedOption.Note(
			"--encoding is only for reading: to write CSV with a byte order mark for Excel, add --csv-bom")}
	}
	return nil
}
