package names

import (
	"strconv"
	"strings"

	"github.com/sluice-engine/sluice/internal/lazy"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/uuidtext"
	"github.com/sluice-engine/sluice/model"
)

// kind is what a byte of a name belongs to. The values are control characters, which stand for the parts in a form.
type kind byte

const (
	ofWord    kind = iota
	ofNumber       // it is made only if it counts
	ofCounter      // a number in a writer's default form, which may have gaps
	ofLong         // a Unix time, or another separate number of ten or more digits
	ofDate
	ofMoment
	ofPeriod // such as Q1, which is a word
)

// afterID matches a random id with the numbers that follow it.
const afterID = idMark + `(?:[-_.]\d+)*`

// writerCounter matches the counters in the default names of writers.
var writerCounter = lazy.Regexp(`(` + strings.Join([]string{
	`(?:^|\PL)(?i:part)(?:[-_.]?(?:tid|[rmc]|` + idMark + `|\d+))+`, // Spark, Hadoop, Flink, Dask, pyarrow
	`^run-.*-part-.*`,                         // Glue
	`\d{4}_part_\d+$`,                         // Redshift
	`^data[_.](?:0|[1-9]\d{0,3})$`,            // DuckDB, ClickHouse
	`(?:^data_\d+|_0)_\d{1,2}_\d{1,3}$`,       // Snowflake
	`^[01]_\d+_\d+$`,                          // Drill
	`^\d+_\d{6}_\d{6}(?:-\d+)?$`,              // Ray
	`^0\d{5}_\d{1,2}(?:_copy_\d+)?$`,          // Hive
	`bucket[-_]\d{5}|^\d{5,7}_0_`,             // Athena, Trino
	`_data\.\d+$`,                             // Impala
	`\+\d+\+\d{10,}|^\d_\d+_\d{20}$`,          // Kafka Connect, Secor
	`-\d+-\d{4}(?:-\d\d){5}-` + idMark,        // Firehose
	`\d{5}-of-\d{5}`,                          // Beam, Hugging Face
	`^` + subsetWords + `\d+$`,                // shards
	`^\d{5}-\d+-` + afterID,                   // Iceberg
	`^\d{1,4}[-_]` + idMark + `(?:[-_.]\d+)+`, // delta-rs, Ray, Stream Analytics
	`(?:^|\D)0\d{4}[-_.]` + afterID,           // {task} in a pattern of Sluice
	afterID,                                   // pyarrow, Daft, Hudi, Paimon
}, "|") + `)`)

var (
	// longNumber also matches a Unix time next to a word, but not the number in a code such as US1912161007.
	longNumber = lazy.Regexp(`(?:^|[^\pL\d]|\p{Ll})(1[2-9]\d{8}(?:(?:\d{3}){1,3}|\.\d+)?)(?:\D|$)`)
	separate   = lazy.Regexp(`(?:^|[^\pL\d])(\d{10,})(?:[^\pL\d]|$)`)
	// ending matches the extensions of formats and codecs.
	ending = lazy.Regexp(`(?i)([-.](snappy|gzip|zstd|zst|lz4|lz4raw|lz4hadoop|brotli|lzo|uncompressed)|\.gz|\.br)?` +
		`(\.(parquet|parq|pq|pqt|[ct]sv|txt|(nd)?json|jsonl|arrows?|feather|ipc|avro))?` +
		`(\.(snappy|gz|gzip|zst|zstd|bz2|xz|lz4))?$`)
	// rewriteMark matches what a file gets before its ending if a job in a bucket writes it again.
	rewriteMark = lazy.Regexp(`(.)\.` + uuidtext.Pattern + `(-[0-9a-f]{16})?$`)
	lateCounter = lazy.Regexp(model.LateCounter)
	digits      = lazy.Regexp(`[0-9]+`)
)

// Split returns the ending of a file's name, and the text before it without the mark of a rewrite.
func Split(name string) (stem, end string) {
	end = ending().FindString(name)
	return rewriteMark().ReplaceAllString(strings.TrimSuffix(name, end), "$1"), end
}

// withPlainCounter returns a name in which {file} from the 1,001st file on is its number.
func withPlainCounter(name string) string {
	return lateCounter().ReplaceAllStringFunc(name, func(late string) string {
		counter := strings.TrimPrefix(strings.TrimPrefix(late, "z"), "999")
		if counter[:1] != strconv.Itoa(len(counter)-1) {
			return late
		}
		return counter[1:]
	})
}

// parts is a file name that is taken apart.
type parts struct {
	name string
	// form is the stem with a kind in place of each part that is no word.
	form string
	// made has the text of the ids, moments, long numbers and counters.
	made, dates string
	numbers     []string
}

func (p *parts) has(k kind) bool { return strings.IndexByte(p.form, byte(k)) >= 0 }

// parse takes the names of a directory apart. Names that differ only in the values of their digits are read in the same
// way, so 2024 is no year next to 1899.
func parse(dir string, names []string) []parts {
	texts, ids := withoutIDs(lists.Of(names, func(name string) string {
		stem, _ := Split(name)
		return withPlainCounter(stem)
	}))
	alike := map[string][]int{}
	for i, text := range texts {
		key := digits().ReplaceAllStringFunc(text, func(n string) string { return strings.Repeat("0", len(n)) })
		alike[key] = append(alike[key], i)
	}
	all, continues := make([]parts, len(names)), continueDate(dir, texts)
	for _, group := range alike {
		kinds := kindsOf(lists.Of(group, func(i int) string { return texts[i] }), continues)
		for _, i := range group {
			all[i] = cut(texts[i], kinds)
			all[i].name, all[i].made = names[i], all[i].made+ids[i]
		}
	}
	return all
}

// kindsOf returns the kind of each byte of some texts whose digits are at the same places.
func kindsOf(texts []string, continuesDate bool) []kind {
	kinds := make([]kind, len(texts[0]))
	// mark gives a kind to the bytes that have none yet, and that are found in all texts.
	mark := func(k kind, find func(text string) []span) {
		found := make([]int, len(kinds))
		for _, text := range texts {
			spans := find(text)
			if len(spans) == 0 {
				return
			}
			for _, s := range spans {
				for at := s.from; at < s.to; at++ {
					found[at]++
				}
			}
		}
		for at, c := range []byte(texts[0]) {
			takesWords := k == ofDate || k == ofMoment
			if kinds[at] == ofWord && found[at] == len(texts) && (isDigit(c) || takesWords) {
				kinds[at] = k
			}
		}
	}
	if lists.Count(texts, hasTimeOfDay) > 0 {
		mark(ofMoment, spansOf(moment))
	}
	if continuesDate {
		mark(ofDate, continuation)
	}
	mark(ofDate, spansOf(calendar))
	mark(ofDate, dateOfMoment)
	mark(ofDate, spansOf(namedTime))
	mark(ofPeriod, periodsIn)
	mark(ofLong, spansOf(longNumber))
	mark(ofLong, spansOf(separate))
	mark(ofCounter, spansOf(writerCounter))
	mark(ofNumber, func(text string) []span { return []span{{0, len(text)}} })
	return kinds
}

// dateOfMoment finds the date in 20260302000000, where nothing separates it from its midnight.
func dateOfMoment(text string) []span {
	if m := moment().FindStringSubmatchIndex(text); m != nil {
		return []span{{m[2], m[4]}}
	}
	return nil
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// cut returns the parts of a text, without its ids.
func cut(text string, kinds []kind) (p parts) {
	for from, to := 0, 0; from < len(text); from = to {
		k := kinds[from]
		for to < len(text) && kinds[to] == k {
			to++
		}
		part := text[from:to]
		switch k {
		case ofWord, ofPeriod:
			p.form += part
			continue
		case ofNumber:
			p.numbers = append(p.numbers, part)
		case ofDate:
			p.dates += part + " "
		default:
			p.made += part + " "
		}
		p.form += string(rune(k))
	}
	return p
}
