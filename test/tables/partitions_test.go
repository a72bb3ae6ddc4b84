package tables

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/model"
)

// refused is the result of Partitions.java for a transform that does not apply to a type.
const refused = "refused"

// TestPartitionValuesEqualThoseOfJava compares the values that a task reports with those of Iceberg's Java library, for
// each type and transform.
//
//sluice:part iceberg
func TestPartitionValuesEqualThoseOfJava(t *testing.T) {
	classPath := icebergClassPath(t)
	const values = 10_000
	types := []table.Type{{Kind: table.Fixed, Length: 5}}
	for _, kind := range []table.Kind{table.Boolean, table.Int, table.Long, table.Float, table.Double, table.Date,
		table.Time, table.Timestamp, table.TimestampTZ, table.TimestampNS, table.TimestampTZNS, table.String, table.UUID,
		table.Binary} {
		types = append(types, table.Type{Kind: kind})
	}
	for _, precision := range []int{9, 18, 19, 38} {
		types = append(types, table.Type{Kind: table.Decimal, Precision: precision, Scale: precision % 7})
	}
	r := rand.New(rand.NewPCG(1, 2))
	var questions, ours []string
	for _, typ := range types {
		for _, name := range []string{"identity", "void", "year", "month", "day", "hour", "bucket[16]",
			"bucket[2147483647]", "truncate[3]", "truncate[1000]"} {
			spec := newSpec(t, typ, name)
			for i := 0; i == 0 || (spec != nil && i < values); i++ {
				v := randomValue(r, typ)
				questions = append(questions, fmt.Sprintf("%s %s %x", typeName(typ), name, v))
				ours = append(ours, partitionValue(t, spec, typ, name, v))
			}
		}
	}
	differing := map[string]bool{}
	for i, want := range askJava(t, classPath, questions) {
		if kind := questions[i][:strings.LastIndexByte(questions[i], ' ')]; ours[i] != want && !differing[kind] {
			differing[kind] = true
			t.Errorf("%s: got %s, want %s", questions[i], ours[i], want)
		}
	}
	t.Logf("%d values", len(questions))
}

func askJava(t *testing.T, classPath string, questions []string) []string {
	cmd := exec.Command("java", "-XX:+UseSerialGC", "-cp", classPath, "Partitions.java")
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(questions, "\n")), os.Stderr
	out, err := cmd.Output()
	answers := strings.Split(strings.TrimSuffix(string(out), "\n"), "\n")
	if err != nil || len(answers) != len(questions) {
		t.Fatalf("java: %d answers and %v, want %d answers", len(answers), err, len(questions))
	}
	return answers
}

// newSpec returns a spec with one transform of a column, or nil if the transform does not apply to the type.
func newSpec(t *testing.T, typ table.Type, name string) transform.Spec {
	schema, err := tableschema.Job([]table.Field{{Name: "c", Type: typ}})
	must(t, err)
	spec, err := transform.NewSpec(&model.Partitioning{PartitionBy: []string{"f"},
		Fields: []model.PartitionField{{Source: []string{"c"}, Transform: name}}}, schema)
	if err != nil {
		return nil
	}
	return spec
}

func int32Of(n int64) []byte { return binary.LittleEndian.AppendUint32(nil, uint32(n)) }
func int64Of(n int64) []byte { return binary.LittleEndian.AppendUint64(nil, uint64(n)) }

func typeName(t table.Type) string {
	switch t.Kind {
	case table.Decimal:
		return fmt.Sprintf("decimal(%d,%d)", t.Precision, t.Scale)
	case table.Fixed:
		return fmt.Sprintf("fixed[%d]", t.Length)
	}
	return string(t.Kind)
}

// partitionValue does the same as Partitions.java. As in a job, the result is taken from the path of the partition.
func partitionValue(t *testing.T, spec transform.Spec, typ table.Type, name string, v table.Value) string {
	must := func(err error) {
		if err != nil {
			t.Fatalf("%s of %x as %v: %v, want no error", name, v, typ, err)
		}
	}
	if spec == nil {
		return refused
	}
	plain, err := tableschema.Plain(typ, v)
	must(err)
	result, null, err := spec[0].Apply(nil, plain)
	must(err)
	path := spec[0].Null()
	if !null {
		path, err = spec[0].Part(result)
		must(err)
	}
	back, err := spec.Values(path)
	must(err)
	if back[0] == nil {
		return "null"
	}
	if strings.HasPrefix(name, transform.Bucket) {
		typ = table.Type{Kind: table.Int}
	}
	return hex.EncodeToString(tableschema.Single(typ, back[0]))
}

// randomValue prefers small values, and times at the beginning of a unit.
func randomValue(r *rand.Rand, t table.Type) table.Value {
	switch t.Kind {
	case table.Boolean:
		return []byte{byte(r.IntN(2))}
	case table.Int:
		return int32Of(int64(int32(r.Uint32()) >> r.IntN(32)))
	case table.Long:
		return int64Of(int64(r.Uint64()) >> r.IntN(64))
	case table.Float:
		return int32Of(int64(math.Float32bits(float32(randomFloat(r, 45)))))
	case table.Double:
		return int64Of(int64(math.Float64bits(randomFloat(r, 325))))
	case table.Date:
		return int32Of(randomTime(r, 10_000).Unix() / 86_400)
	case table.Time:
		return int64Of(r.Int64N(86_400e6))
	case table.Timestamp, table.TimestampTZ:
		return int64Of(randomTime(r, 10_000).UnixMicro() + r.Int64N(3) - 1)
	case table.TimestampNS, table.TimestampTZNS:
		return int64Of(randomTime(r, 290).UnixNano() + r.Int64N(3) - 1)
	case table.Decimal:
		return randomDecimal(r, t.Precision)
	case table.String:
		v := []byte{}
		for range r.IntN(8) {
			v = utf8.AppendRune(v, r.Int32N([]rune{0x80, 0x800, utf8.MaxRune + 1}[r.IntN(3)]))
		}
		return v
	case table.UUID:
		t.Length = 16
	}
	v := make([]byte, cmp.Or(t.Length, r.IntN(8)))
	for i := range v {
		v[i] = byte(r.Uint32())
	}
	return v
}

// randomFloat returns numbers with up to a decimal exponent, among them zeros and infinities.
func randomFloat(r *rand.Rand, exponent int) float64 {
	return r.NormFloat64() * math.Pow10(r.IntN(2*exponent)-exponent)
}

// randomTime returns a time up to a number of years before or after 1970.
func randomTime(r *rand.Rand, years int) time.Time {
	parts := []int{(r.IntN(2*years) - years) >> r.IntN(12), r.IntN(12), r.IntN(31), r.IntN(24), r.IntN(3600), r.IntN(1e9)}
	clear(parts[1+r.IntN(len(parts)):])
	return time.Date(1970+parts[0], time.Month(1+parts[1]), 1+parts[2], parts[3], 0, parts[4], parts[5], time.UTC)
}

// randomDecimal returns a number whose truncated values have the precision, too.
func randomDecimal(r *rand.Rand, precision int) table.Value {
	n := big.NewInt(r.Int64N(9))
	for range r.IntN(precision) {
		n.Add(n.Mul(n, big.NewInt(10)), big.NewInt(r.Int64N(10)))
	}
	v := n.FillBytes(make([]byte, n.BitLen()/8+1))
	if r.IntN(2) == 0 { // -n-1
		for i := range v {
			v[i] = ^v[i]
		}
	}
	return v
}
