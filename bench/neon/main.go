// Command neon counts the instructions of the NEON kernels and of their Go versions in QEMU.
//
// `make bench-neon` gives it to `go test -exec`, so its arguments are the emulator and a test binary for arm64.
package main

import (
	"bufio"
	"cmp"
	"debug/elf"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

const (
	// maxShare limits the instructions of a kernel, as a share of those of its Go version.
	maxShare = 0.5
	// repeats is the number of calls. The shortest one counts, because Go's scheduler may interrupt others.
	repeats = 5
)

var benchmark = regexp.MustCompile(`(?m)^BenchmarkKernels/(\w+)/go\b`)

func main() {
	log.SetFlags(0)
	if len(os.Args) < 3 {
		log.Fatal("usage: neon QEMU TEST-BINARY")
	}
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

// untraced matches the runtime, except for its functions that copy and clear memory. The collector and the scheduler
// would fill most of the trace.
var untraced = regexp.MustCompile(`^(internal/runtime/|runtime\.([^m]|m[^e]))`)

// tracedAddresses returns the ranges of a program without the untraced functions, as QEMU takes them.
func tracedAddresses(program string) (string, error) {
	f, err := elf.Open(program)
	if err != nil {
		return "", err
	}
	symbols, err := f.Symbols()
	if err := errors.Join(err, f.Close()); err != nil {
		return "", err
	}
	symbols = slices.DeleteFunc(symbols, func(s elf.Symbol) bool {
		return elf.ST_TYPE(s.Info) != elf.STT_FUNC || s.Size == 0
	})
	slices.SortFunc(symbols, func(a, b elf.Symbol) int { return cmp.Compare(a.Value, b.Value) })
	var ranges []string
	first := 0
	for i, s := range symbols {
		if untraced.MatchString(s.Name) {
			first = i + 1
		} else if i+1 == len(symbols) || untraced.MatchString(symbols[i+1].Name) {
			ranges = append(ranges, fmt.Sprintf("%#x..%#x", symbols[first].Value, s.Value+s.Size-1))
		}
	}
	return strings.Join(ranges, ","), nil
}

func run(emulator, tests string) error {
	addresses, err := tracedAddresses(tests)
	if err != nil {
		return err
	}
	cmd := exec.Command(emulator, "-d", "in_asm,exec,nochain", "-dfilter", addresses, tests,
		"-test.run=^$", "-test.bench=^BenchmarkKernels$", fmt.Sprintf("-test.benchtime=%dx", repeats))
	cmd.Env = append(os.Environ(), "GOMAXPROCS=1", "GOGC=off", "GODEBUG=asyncpreemptoff=1")
	var out strings.Builder
	cmd.Stdout = &out
	trace, err := cmd.StderrPipe()
	if err != nil {
		return err
	}
	if err := cmd.Start(); err != nil {
		return err
	}
	calls, err := count(trace)
	if err := errors.Join(err, trace.Close(), cmd.Wait()); err != nil {
		return fmt.Errorf("%s%w", &out, err)
	}
	return report(benchmark.FindAllStringSubmatch(out.String(), -1), calls)
}

// report prints a line for each kernel, and fails if one takes too many instructions.
func report(kernels [][]string, calls []int) (err error) {
	if len(kernels) == 0 || len(calls) != 2*repeats*len(kernels) || slices.Contains(calls, 0) {
		return fmt.Errorf("the trace is not understood: %d kernels have calls of %v instructions", len(kernels), calls)
	}
	for i, match := range kernels {
		own := calls[2*repeats*i:][:2*repeats]
		inGo, neon := slices.Min(own[:repeats]), slices.Min(own[repeats:])
		share := float64(neon) / float64(inGo)
		fmt.Printf("%-12s Go %6d  NEON %6d  %.2f\n", match[1], inGo, neon, share)
		if share > maxShare {
			err = errors.Join(err, fmt.Errorf("%s takes more than %v times the instructions of Go", match[1], maxShare))
		}
	}
	return err
}

// count returns the number of instructions between each pair of boundaries in a trace. QEMU lists a block of
// instructions when it translates it, and writes a line such as this one whenever a thread runs it:
//
//	Trace THREAD: HOST [FLAGS/ADDRESS/FLAGS/FLAGS] FUNCTION
func count(trace io.Reader) (calls []int, _ error) {
	sizes := map[string]int{} // of the blocks, by address
	listed, thread := "", ""  // thread is set between two boundaries
	lines := bufio.NewScanner(trace)
	for lines.Scan() {
		head, rest, _ := strings.Cut(lines.Text(), ":")
		rest = strings.TrimSpace(rest)
		switch {
		case head == "IN":
			listed = ""
		case strings.HasPrefix(head, "0x"):
			if listed == "" {
				listed = strings.TrimLeft(head, "0x")
				sizes[listed] = 0
			}
			if rest != "" {
				sizes[listed]++
			}
		case head == "OBJD-T": // without a disassembler, QEMU lists eight hexadecimal digits for each instruction
			sizes[listed] += len(rest) / 8
		case !strings.HasPrefix(head, "Trace "):
		case strings.HasSuffix(rest, "kerneltest.boundary") && thread == "":
			thread, calls = head, append(calls, 0)
		case strings.HasSuffix(rest, "kerneltest.boundary"):
			thread = ""
		case head == thread:
			_, rest, _ = strings.Cut(rest, "/")
			address, _, _ := strings.Cut(rest, "/")
			calls[len(calls)-1] += sizes[strings.TrimLeft(address, "0")]
		}
	}
	return calls, lines.Err()
}
