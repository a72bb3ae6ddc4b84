package iceberg

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strconv"
	"strings"
	"time"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/internal/decimal"
)

// parseDefault converts a default from the JSON single-value serialization.
func parseDefault(value json.RawMessage, t table.Type) (table.Value, error) {
	text := string(value)
	if text == "" || text == "null" {
		return nil, nil
	}
	if t.Kind == table.Struct && strings.Join(strings.Fields(text), "") == "{}" {
		return table.Value{}, nil
	}
	if text[0] == '"' {
		if err := json.Unmarshal(value, &text); err != nil {
			return nil, err
		}
	}
	v, err := parseScalar(text, t)
	if err != nil {
		return nil, fmt.Errorf("%s is not a supported value of the type %s", value, typeName(t))
	}
	return encode(v, t), nil
}

func parseScalar(text string, t table.Type) (scalar, error) {
	switch t.Kind {
	case table.Boolean:
		return strconv.ParseBool(text)
	case table.Int:
		return strconv.ParseInt(text, 10, 32)
	case table.Long:
		return strconv.ParseInt(text, 10, 64)
	case table.Float:
		return strconv.ParseFloat(text, 32)
	case table.Double:
		return strconv.ParseFloat(text, 64)
	case table.Decimal:
		return parseDecimal(text, t.Scale)
	case table.String:
		return []byte(text), nil
	case table.UUID:
		id, err := uuid.Parse(text)
		return id[:], err
	case table.Fixed, table.Binary:
		bytes, err := hex.DecodeString(text)
		if t.Kind == table.Fixed && len(bytes) != t.Length {
			return nil, errors.ErrUnsupported
		}
		return bytes, err
	case table.Date:
		at, err := parseTime(text)
		return at.Unix() / secondsPerDay, err
	case table.Time:
		at, err := parseTime("1970-01-01T" + text)
		return at.UnixMicro(), err
	case table.Timestamp, table.TimestampTZ:
		at, err := parseTime(text)
		return at.UnixMicro(), err
	case table.TimestampNS, table.TimestampTZNS:
		at, err := parseTime(text)
		return at.UnixNano(), err
	}
	return nil, errors.ErrUnsupported
}

func parseDecimal(text string, scale int) (scalar, error) {
	_, exponent, _ := strings.Cut(strings.ToLower(text), "e")
	if len(exponent) > len("-99") {
		return nil, errors.ErrUnsupported
	}
	r, ok := new(big.Rat).SetString(text)
	if !ok {
		return nil, errors.ErrUnsupported
	}
	r.Mul(r, new(big.Rat).SetInt(decimal.PowerOfTen(scale)))
	if !r.IsInt() {
		return nil, errors.ErrUnsupported
	}
	return r.Num(), nil
}

// parseTime parses a date or a time of ISO 8601. A time without an offset is in UTC.
func parseTime(text string) (at time.Time, err error) {
	text = strings.Replace(text, " ", "T", 1)
	for _, layout := range []string{
		time.RFC3339, "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00", "2006-01-02T15:04", time.DateOnly,
	} {
		if at, err = time.Parse(layout, text); err == nil {
			break
		}
	}
	return at, err
}
