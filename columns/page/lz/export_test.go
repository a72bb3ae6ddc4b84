package lz

// FindInGo is Find without assembly.
func (f *Finder) FindInGo(src []byte) []Match { return f.find(src, false) }
