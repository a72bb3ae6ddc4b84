//go:build !sluice_noasm

package page

func init() { switches = []*bool{&lanes, &vectors} }
