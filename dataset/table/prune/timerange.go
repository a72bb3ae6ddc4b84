package prune

import (
	"encoding/binary"
	"math"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
)

const secondsOfDay = 24 * 60 * 60

// timeRange returns the first and the last value of a kind that have a partition value of the transform year, month,
// day or hour. Both are nil for null. ok is false if they are not known.
func timeRange(transform string, partition table.Value, kind table.Kind) (first, last table.Value, ok bool) {
	if len(partition) != 4 {
		return nil, nil, partition == nil
	}
	n := int(int32(binary.LittleEndian.Uint32(partition)))
	from, to := startOf(transform, n), startOf(transform, n+1)
	if n <= 0 { // Iceberg before 0.11 put times before 1970 into the next partition
		from = startOf(transform, n-1)
	}
	perSecond := int64(1e6)
	switch kind {
	case table.Date:
		day := func(d int64) table.Value { return binary.LittleEndian.AppendUint32(nil, uint32(d)) }
		return day(from / secondsOfDay), day(to/secondsOfDay - 1), max(-from, to)/secondsOfDay <= math.MaxInt32
	case table.TimestampNS, table.TimestampTZNS:
		perSecond = 1e9
	}
	moment := func(t int64) table.Value { return binary.LittleEndian.AppendUint64(nil, uint64(t)) }
	return moment(from * perSecond), moment(to*perSecond - 1), max(-from, to) <= math.MaxInt64/perSecond
}

// startOf returns the second, from 1970, at which year, month, day or hour number n begins.
func startOf(transform string, n int) int64 {
	switch transform {
	case "year":
		return time.Unix(0, 0).UTC().AddDate(n, 0, 0).Unix()
	case "month":
		return time.Unix(0, 0).UTC().AddDate(0, n, 0).Unix()
	case "day":
		return int64(n) * secondsOfDay
	}
	return int64(n) * 60 * 60
}
