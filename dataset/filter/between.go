package filter

import (
	"bytes"
	"encoding/binary"
	"math"
	"math/big"
	"strconv"

	"github.com/sluice-engine/sluice/columns/spark"
)

// A number is compared with a numeric column by its value, also if the type of the column cannot store it: 9.99 lies
// between the whole numbers 9 and 10, and 1e30 above all of them. It then gets a sort key that no value has.

// maxDigits is more than the digits of any type of whole numbers or decimals.
const maxDigits = 400

// justAbove returns a key that follows the key of a value, and precedes those of all greater values.
func justAbove(key []byte) []byte { return append(key, 0) }

// outside returns a key below or above those of all values.
func outside(negative bool) []byte {
	if negative {
		return []byte{}
	}
	return bytes.Repeat([]byte{0xff}, spark.NumberKeyBytes+1)
}

// keyOfNumber returns the sort key of the number x, which is written as text, for a leaf of numbers.
func keyOfNumber(l *spark.Leaf, x number, text string) []byte {
	if bits := l.FloatBits(); bits > 0 {
		return keyOfFloat(text, max(bits, 32))
	}
	floor, exact, ok := x.floor(l.Scale())
	if !ok {
		return outside(x.negative)
	}
	v, err := l.ParseString(nil, floor)
	switch {
	case err != nil:
		return outside(x.negative)
	case exact:
		return l.AppendKey(nil, v, true)
	}
	return justAbove(l.AppendKey(nil, v, true))
}

// keyOfFloat rounds a number to the width of the column, as DuckDB does, so that 0.1 finds the value written as 0.1.
// A number that is too large for that width stays finite.
func keyOfFloat(text string, bits int) []byte {
	f, _ := strconv.ParseFloat(text, bits) // the only error is the overflow
	key := spark.FloatKey(f)
	if math.IsInf(f, 1) {
		key--
	}
	if math.IsInf(f, 0) {
		return justAbove(binary.BigEndian.AppendUint64(nil, key))
	}
	return binary.BigEndian.AppendUint64(nil, key)
}

// floor returns the greatest number with scale digits after the point that is not greater than n, and whether it is n.
// ok is false if it has more than maxDigits digits.
func (n number) floor(scale int) (text string, exact, ok bool) {
	kept := n.exponent + scale // the number of digits
	if kept > maxDigits {
		return "", false, false
	}
	exact = n.digits == "" || kept >= len(n.digits)
	unscaled, ten := new(big.Int), big.NewInt(10)
	for i := range kept {
		unscaled.Mul(unscaled, ten)
		if i < len(n.digits) {
			unscaled.Add(unscaled, big.NewInt(int64(n.digits[i]-'0')))
		}
	}
	if n.negative {
		unscaled.Neg(unscaled)
	}
	if n.negative && !exact {
		unscaled.Sub(unscaled, big.NewInt(1))
	}
	one := new(big.Int).Exp(ten, big.NewInt(int64(scale)), nil)
	return new(big.Rat).SetFrac(unscaled, one).FloatString(scale), exact, true
}

// snap replaces a key between two values by the lower one, and adapts the operator: >= 9.5 becomes > 9. Rows are
// compared several times faster with the key of a value.
func (n *node) snap(t *test) {
	const size = spark.NumberKeyBytes
	if n.op == "=" || len(t.keys) != 1 || len(t.keys[0]) != size+1 || t.keys[0][size] != 0 {
		return
	}
	t.keys[0] = t.keys[0][:size]
	n.op = map[string]string{"<": "<=", "<=": "<=", ">": ">", ">=": ">"}[n.op]
}
