package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"time"
)

// Config controls the choice of proposals. Accepted proposals do not depend on it: a replay with another configuration
// gives the same state. The zero value of a field means its default.
type Config struct {
	// NoSpeculation disables second attempts for stragglers.
	NoSpeculation bool
	// SpeculationPercent is the part of a stage that must be done before stragglers get a second attempt. Default 75. If
	// it is too low, the median run time is not reliable. If it is too high, the attempts that are slow from the start get
	// help late.
	SpeculationPercent int
	// SpeculationFactor is how many times the median an attempt of average size may take. Default 2. If it is too low,
	// work is done twice without a benefit. If it is too high, a job waits for its slowest disk.
	SpeculationFactor int
	// SpeculationMin is the least run time before a second attempt starts. Default 5 s. If it is too short, small jobs run
	// twice. If it is too long, a second attempt saves no time.
	SpeculationMin time.Duration

	// RemoteRate is the assumed speed of reading from another host, in bytes per second. It limits how long a task waits
	// for a thread near its data. Default 100 MiB. If it is too low, threads are idle while tasks wait. If it is too high,
	// more bytes than necessary cross the network.
	RemoteRate int64
	// MaxLocalityDelay limits that wait. Default 3 s.
	MaxLocalityDelay time.Duration

	// WaveWait is how long a job whose task kills executors waits before it fails; see deaths.go. Default and upper limit
	// 1 minute. If it is too short, the first death of a slow wave can fail a job. If it is too long, users wait.
	WaveWait time.Duration
}

// withDefaults sets the defaults of zero fields.
func (c Config) withDefaults() Config {
	c.SpeculationPercent = cmp.Or(c.SpeculationPercent, 75)
	c.SpeculationFactor = cmp.Or(c.SpeculationFactor, 2)
	c.SpeculationMin = cmp.Or(c.SpeculationMin, 5*time.Second)
	c.RemoteRate = cmp.Or(c.RemoteRate, 100<<20)
	c.MaxLocalityDelay = cmp.Or(c.MaxLocalityDelay, 3*time.Second)
	c.WaveWait = min(cmp.Or(c.WaveWait, waveTime), waveTime)
	return c
}

// Validate reports invalid values; zero fields mean their defaults.
func (c Config) Validate() error {
	c = c.withDefaults()
	var errs []error
	bad := func(format string, a ...any) { errs = append(errs, fmt.Errorf(format, a...)) }
	if c.SpeculationPercent < 1 || c.SpeculationPercent > 100 {
		bad("speculation percent %d: want 1 to 100", c.SpeculationPercent)
	}
	if c.SpeculationFactor < 1 || c.SpeculationMin < 0 {
		bad("speculation factor %d after %v: want at least 1, after 0 or more", c.SpeculationFactor, c.SpeculationMin)
	}
	if c.RemoteRate < 1 || c.MaxLocalityDelay < 0 {
		bad("remote rate %d and locality delay %v: want at least 1, and 0 or more", c.RemoteRate, c.MaxLocalityDelay)
	}
	return errors.Join(errs...)
}
