package main

import "slices"

// part is the gate, or a part of the release check. A part must end within 25 minutes on two cores; divide it if it
// takes longer.
type part struct {
	name, subject string
	// steps are run in their order, also after a failure. A step is a target of make, or two that run side by side
	// because their tests often wait. The target KIND.PART runs the tests of that kind which name the part.
	steps []string
	// background are targets that start after the first step, with the lowest priority. They have no deadlines, and
	// get the processor whenever the tests wait. The part ends when they do.
	background string
	// tag is the build tag with which the steps compile unit tests.
	tag string
	// repeats is set if the part also runs the unit tests of make test.
	repeats bool
}

const (
	gate = "gate"
	// makeTest is the part of the unit tests that name none. `make test` runs them, and the gate runs it.
	makeTest = "test"
)

var parts = []part{
	{name: gate, subject: "make test, the linters, the main end-to-end tests, and the shorter tests that guard data",
		steps:      []string{"install-gate", "test", "e2e.gate unit.gate python.gate"},
		background: "lint generate-check"},
	{name: "guards", subject: "the tests that guard data and are too long for the gate",
		steps: []string{"unit.guards e2e.guards python.guards"}},
	{name: "slow", subject: "the slower unit tests of tasks, readers, feeds and the simulation, and the types on macOS",
		steps: []string{"unit.slow"}},
	{name: "e2e", subject: "the commands, in one process and on clusters",
		steps: []string{"e2e.e2e unit.e2e"}},
	{name: "versions", subject: "the upgrade from the last release, and the comparison with its results",
		steps: []string{"e2e.versions"}},
	{name: "race", subject: "unit tests and the binary with the race detector",
		steps: []string{"unit.race", "e2e.race"}, tag: "race", repeats: true},
	{name: "tables", subject: "compactions of awkward tables, judged by Spark",
		steps: []string{"e2e.tables"}},
	{name: "keep", subject: "tables under sluice keep: 500 simulated days, and ten minutes next to other writers",
		steps: []string{"unit.keep e2e.keep"}},
	{name: "iceberg", subject: "Iceberg next to its Java library and pyiceberg",
		steps: []string{"e2e.iceberg"}},
	{name: "catalogs", subject: "catalogs in SQLite and PostgreSQL, shared with pyiceberg and Spark",
		steps: []string{"e2e.catalogs"}},
	{name: "delta", subject: "Delta next to Spark and deltalake",
		steps: []string{"e2e.delta"}},
	{name: "trino", subject: "a directory, a bucketed table, Delta and Iceberg next to Trino",
		steps: []string{"e2e.trino"}},
	{name: "glue", subject: "Hive tables in an imitation of Glue, next to Trino, with kills and failing calls",
		steps: []string{"e2e.glue"}},
	{name: "uneven", subject: "files of uneven data, judged by six engines, and their sizes next to pyarrow's",
		steps: []string{"e2e.uneven"}},
	{name: "clouds", subject: "the emulators of Azure and Google Cloud Storage",
		steps: []string{"e2e.clouds"}},
	// Chromium aborts its requests when a network interface changes, so it does not run next to Docker.
	{name: "deployment", subject: "the page, the image, Compose, the chart, monitoring and the workflows",
		steps: []string{"page.deployment", "e2e.deployment", "lint-workflows"}},
	{name: "python", subject: "the Python package, its wheel, pyarrow and Spark",
		steps: []string{"python.python", "e2e.python", "unit.python"}},
	{name: "platforms", subject: "the portable files, Go instead of assembly, and linux/arm64 in an emulator",
		steps: []string{"unit.platforms", "e2e.platforms", "unit-arm64", "unit-noasm", "bench-neon"},
		tag:   "portable", repeats: true},
	{name: "faults", subject: "sweeps of faults, kills, and the planted bugs of the simulation",
		steps: []string{"unit.faults e2e.faults", "planted-bugs"}, tag: "plantedbugs"},
	{name: "chaos", subject: "each fault that a cluster on loopback survives",
		steps: []string{"e2e.chaos"}},
	{name: "hosts", subject: "each fault of networks and disks that a cluster survives; needs root",
		steps: []string{"e2e.hosts"}},
	{name: "launch", subject: "jobs that start their executors with Slurm and with ssh; needs root",
		steps: []string{"e2e.launch"}},
	{name: "fuzz", subject: "2,000 inputs for each fuzz test",
		steps: []string{"fuzz"}},
	{name: "vulnerabilities", subject: "published advisories of the dependencies",
		steps: []string{"e2e.vulnerabilities"}},
	{name: "release", subject: "the archives and wheels of all platforms, and vet for macOS",
		steps: []string{"e2e.release", "vet-darwin"}},
}

func partNamed(name string) (part, bool) {
	i := slices.IndexFunc(parts, func(p part) bool { return p.name == name })
	if i < 0 {
		return part{}, false
	}
	return parts[i], true
}

// names returns the names by which tests join the part.
func (p part) names() []string {
	if p.name == gate {
		return []string{makeTest, gate}
	}
	return []string{p.name}
}

// runsAnywhere reports whether a part compiles a Go test on linux/amd64, or make test does on macOS.
func runsAnywhere(t test) bool {
	isQuick := slices.Contains(t.parts, makeTest)
	if isQuick && t.isCompiled("darwin", "arm64", part{}) {
		return true
	}
	return slices.ContainsFunc(parts, func(p part) bool {
		isRepeated := p.repeats && isQuick && t.kind == unit
		return (t.isIn(p.names()) || isRepeated) && t.isCompiled("linux", "amd64", p)
	})
}
