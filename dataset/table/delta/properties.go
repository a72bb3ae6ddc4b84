package delta

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"time"

	"github.com/sluice-engine/sluice/internal/lazy"
)

// The properties of a table that Sluice follows. settings.Delta lists all that are known.
const (
	changeFeedProperty         = "delta.enableChangeDataFeed"
	changeCaptureProperty      = "delta.enableChangeDataCapture" // its earlier name
	checkpointIntervalProperty = "delta.checkpointInterval"
	checkpointPolicyProperty   = "delta.checkpointPolicy"
	cleanupProperty            = "delta.enableExpiredLogCleanup"
	jsonStatsProperty          = "delta.checkpoint.writeStatsAsJson"
	logRetentionProperty       = "delta.logRetentionDuration"
	structStatsProperty        = "delta.checkpoint.writeStatsAsStruct"
	codecProperty              = "delta.parquet.compression.codec"
	mappingProperty            = "delta.columnMapping.mode"
	maxIDProperty              = "delta.columnMapping.maxColumnId"
	prefixLengthProperty       = "delta.dataSkippingStringPrefixLength"
	protectionProperty         = "delta.requireCheckpointProtectionBeforeVersion"
	retentionProperty          = "delta.deletedFileRetentionDuration"
	rowIDProperty              = "delta.rowTracking.materializedRowIdColumnName"
	rowTrackingProperty        = "delta.enableRowTracking"
	rowVersionProperty         = "delta.rowTracking.materializedRowCommitVersionColumnName"
	statsColumnsProperty       = "delta.dataSkippingStatsColumns"
	statsCountProperty         = "delta.dataSkippingNumIndexedCols"
	suspendedProperty          = "delta.rowTrackingSuspended"
	targetSizeProperty         = "delta.targetFileSize"
	timestampsProperty         = "delta.enableInCommitTimestamps"
	timestampsSinceProperty    = "delta.inCommitTimestampEnablementVersion"
	txnRetentionProperty       = "delta.setTransactionRetentionDuration"
)

// The defaults of the reference implementation.
const (
	defaultCheckpointInterval = 10
	defaultLogRetention       = 30 * 24 * time.Hour
	defaultPrefixLength       = 32
	defaultRetention          = 7 * 24 * time.Hour
	defaultStatsCount         = 32
)

// is reports whether a property has a value, in any case.
func (t texts) is(key, value string) bool {
	return strings.EqualFold(strings.TrimSpace(t.get(key)), value)
}

// number returns a property that is an integer, or otherwise.
func (t texts) number(key string, otherwise int64) int64 {
	n, err := strconv.ParseInt(strings.TrimSpace(t.get(key)), 10, 64)
	if err != nil {
		return otherwise
	}
	return n
}

// plain returns the properties with "" for null.
func (t texts) plain() map[string]string {
	out := make(map[string]string, len(t))
	for key := range t {
		out[key] = t.get(key)
	}
	return out
}

var byteSize = lazy.Regexp(`^(\d{1,12})\s*([kmg]?)i?b?$`)

// targetBytes returns the size of new files, or 0. The property is a number of bytes, or like "100mb".
func (t texts) targetBytes() int64 {
	parts := byteSize().FindStringSubmatch(strings.ToLower(strings.TrimSpace(t.get(targetSizeProperty))))
	if parts == nil {
		return 0
	}
	n, _ := strconv.ParseInt(parts[1], 10, 64) // digits
	shift := map[string]int{"k": 10, "m": 20, "g": 30}[parts[2]]
	return min(n, math.MaxInt64>>shift) << shift
}

var intervalUnits = map[string]time.Duration{"nanosecond": time.Nanosecond, "microsecond": time.Microsecond,
	"millisecond": time.Millisecond, "second": time.Second, "minute": time.Minute, "hour": time.Hour,
	"day": 24 * time.Hour, "week": 7 * 24 * time.Hour}

// retention returns how long removed files must stay.
func (t texts) retention() (time.Duration, error) {
	return t.interval(retentionProperty, defaultRetention)
}

// interval returns a property that is like "interval 1 week 2 days", or otherwise if it is missing.
func (t texts) interval(key string, otherwise time.Duration) (time.Duration, error) {
	text := t.get(key)
	if text == "" {
		return otherwise, nil
	}
	invalid := fmt.Errorf("its property %s is %q, which is not like \"interval 7 days\"", key, text)
	words := strings.Fields(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(text)), "interval"))
	if len(words) == 0 || len(words)%2 != 0 {
		return 0, invalid
	}
	var total time.Duration
	for ; len(words) > 0; words = words[2:] {
		n, err := strconv.ParseInt(words[0], 10, 64)
		unit := intervalUnits[strings.TrimSuffix(words[1], "s")]
		if err != nil || n < 0 || unit == 0 {
			return 0, invalid
		}
		total += time.Duration(min(n, int64((math.MaxInt64-total)/unit))) * unit
	}
	return total, nil
}

// columnPaths parses a list of columns such as "a, b.c, `d.e`". Two backticks within backticks stand for one.
func columnPaths(list string) (paths [][]string) {
	var path []string
	var name strings.Builder
	quoted := false
	list += ","
	for i := 0; i < len(list); i++ {
		switch c := list[i]; {
		case quoted && strings.HasPrefix(list[i:], "``"):
			name.WriteByte(c)
			i++
		case c == '`':
			quoted = !quoted
		case quoted || !strings.ContainsRune(",. \t\r\n", rune(c)):
			name.WriteByte(c)
		case c == '.' || c == ',':
			path = append(path, name.String())
			name.Reset()
			if c == ',' {
				paths, path = append(paths, path), nil
			}
		}
	}
	return paths
}
