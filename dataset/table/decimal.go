package table

import (
	"math/big"

	"github.com/sluice-engine/sluice/internal/decimal"
)

// DecimalValue returns the Value of a decimal from its unscaled number: two's complement in the fewest bytes, the
// highest first.
func DecimalValue(unscaled *big.Int) Value { return decimal.Bytes(unscaled) }

// Unscaled is the inverse of DecimalValue. It also accepts bytes that only repeat the sign.
func Unscaled(v Value) *big.Int { return decimal.FromBytes(v) }
