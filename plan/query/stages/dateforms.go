package stages

import (
	"slices"
	"strings"
	"sync"

	"github.com/sluice-engine/sluice/formats/text/textinfer"
	"github.com/sluice-engine/sluice/formats/text/textvalue"
	"github.com/sluice-engine/sluice/internal/lists"
)

// dateForm is a form of dates that both Sluice and DuckDB's strptime read.
type dateForm struct {
	format  string
	pattern *textvalue.Pattern
	// order is 0 unless the form has a counterpart with day and month in each other's place.
	order textinfer.Order
}

// dateForms are the forms with which the queries can compare dates. As in inference, points follow the day.
var dateForms = sync.OnceValue(func() (forms []dateForm) {
	days := [...][]string{
		0: {"%Y-%m-%d", "%Y/%m/%d", "%Y.%m.%d", "%d.%m.%Y", "%d.%m.%y", "%d %b %Y", "%d-%b-%Y", "%d/%b/%Y", "%d%b%Y",
			"%d-%b-%y", "%d %B %Y", "%b %d, %Y", "%B %d, %Y", "%b %d %Y", "%B %d %Y"},
		textinfer.DayFirst:   {"%d/%m/%Y", "%d-%m-%Y", "%d/%m/%y", "%d-%m-%y"},
		textinfer.MonthFirst: {"%m/%d/%Y", "%m-%d-%Y", "%m/%d/%y", "%m-%d-%y"},
	}
	clocks := []string{"", " %H:%M", " %H:%M:%S", " %I:%M %p", " %I:%M:%S %p", ", %H:%M", ", %H:%M:%S", ", %I:%M %p",
		", %I:%M:%S %p", ":%H:%M:%S"}
	for order, formats := range days {
		for _, day := range formats {
			for _, clock := range clocks {
				p, err := textvalue.NewPattern(day + clock)
				if err != nil {
					panic(err) // a mistake in these lists
				}
				forms = append(forms, dateForm{day + clock, p, textinfer.Order(order)})
			}
		}
	}
	return forms
})

// monthFormat returns the format of a month whose year comes last, such as 03/2026; "" for other texts.
func monthFormat(text []byte) string {
	const year = len("2026")
	if _, isMonth := textinfer.FirstDay(text); !isMonth || len(text) <= year || textinfer.IsYear(text[:year]) {
		return ""
	}
	before := string(text[:len(text)-year])
	switch month := strings.TrimRight(before, "-/., "); {
	case len(month) <= len("12"):
		return "%m" + before[len(month):] + "%Y"
	case len(month) == len("Dec"):
		return "%b" + before[len(month):] + "%Y"
	default:
		return "%B" + before[len(month):] + "%Y"
	}
}

// dateReading is a way to read some dates.
type dateReading struct {
	formats []string
	times   []textvalue.Time // of each date
}

// readDates returns the ways in which all of some dates can be read: two if day and month are open. given reads the
// patterns of the job, if it has any.
func readDates(dates []string, given textinfer.TimeReader, hasPatterns bool) (readings []dateReading) {
	for _, order := range []textinfer.Order{textinfer.DayFirst, textinfer.MonthFirst} {
		var r dateReading
		for _, date := range dates {
			if format, t := readDate([]byte(date), order, given); format != "" {
				r.formats, r.times = lists.AppendNew(r.formats, format), append(r.times, t)
			}
		}
		isKnown := len(readings) > 0 && (hasPatterns && slices.Equal(r.times, readings[0].times) ||
			slices.Equal(r.formats, readings[0].formats))
		if len(r.times) == len(dates) && !isKnown {
			readings = append(readings, r)
		}
	}
	return readings
}

// readDate returns the format of a date with an order of day and month, and its time. The format is "" if there is
// none.
func readDate(date []byte, order textinfer.Order, given textinfer.TimeReader) (string, textvalue.Time) {
	if format := monthFormat(date); format != "" {
		t, _ := textinfer.FirstDay(date)
		return format, t
	}
	certain, open := given.Read(date)
	for _, f := range dateForms() {
		t, fits := f.pattern.Time(date)
		// Which of its numbers is a year of two digits, only an option can tell.
		isPlausible := t == certain || (open != nil && !strings.Contains(f.format, "%y"))
		if fits && isPlausible && (f.order == 0 || f.order == order) {
			return f.format, t
		}
	}
	return "", textvalue.Time{}
}

// mixesOrders reports whether some formats can read a text as two dates.
func mixesOrders(formats []string) bool {
	has := func(order textinfer.Order) bool {
		return slices.ContainsFunc(dateForms(), func(f dateForm) bool {
			return f.order == order && slices.Contains(formats, f.format)
		})
	}
	return has(textinfer.DayFirst) && has(textinfer.MonthFirst)
}
