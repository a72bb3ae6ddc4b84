//go:build !sluice_noasm

package snappy

import "golang.org/x/sys/cpu"

// hasNumbers reports whether the processor has the instructions of copyWindowsWide. All with BMI2 have LZCNT.
var hasNumbers = cpu.X86.HasBMI2

// copyWindowsWide is windows.copyWindows for words of a size in bytes.
//
//go:noescape
func copyWindowsWide(w *windows, dst, words *byte, size int, short, long uint, forms *[2*numberBytes + 2]form) int
