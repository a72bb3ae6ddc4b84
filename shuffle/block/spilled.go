package block

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/apache/arrow-go/v18/parquet/schema"
)

// The CRC32C of a *spilled* piece leaves out the bodies of its pages, so that they are not read for a second checksum:
// it covers the header of each page, which has the CRC of the body. Only the attempt that has written such a piece
// reads it. DecodePiece refuses it.

// SpilledParts is Parts for a spilled piece.
func (p *Piece) SpilledParts(parts [][]byte) (all [][]byte, crc uint32, err error) {
	return p.parts(parts, (*Page).header)
}

func (p *Page) header() []byte { return p.Bytes[:p.HeaderLen] }

// DecodeSpilled is DecodePiece for a spilled piece. checksum is that of its entry in package store. The bodies of the
// pages are not checked: the caller must decode all chunks, or call Check.
func DecodeSpilled(leaves []*schema.Column, b []byte, checksum uint32) (*Piece, error) {
	p, err := DecodeVerified(leaves, b, checksum) // compares the checksum with the CRC32C in the frame
	if err != nil {
		return nil, err
	}
	head := b[:headerSize+int(binary.LittleEndian.Uint32(b[headerSize-4:]))]
	if p.checksum(head, (*Page).header) != binary.LittleEndian.Uint32(b[len(b)-trailerSize:]) {
		return nil, corruptf("the CRC32C of the piece does not match its table and page headers")
	}
	return p, nil
}

// checksum returns the CRC32C of the frame's head, followed by the covered bytes of each page.
func (p *Piece) checksum(head []byte, covered func(*Page) []byte) uint32 {
	crc := crc32.Checksum(head, castagnoli)
	for i := range p.Chunks {
		for j := range p.Chunks[i].Pages {
			crc = crc32.Update(crc, castagnoli, covered(&p.Chunks[i].Pages[j]))
		}
	}
	return crc
}

// Check compares every page with its header and its CRC. The error has ErrCorrupt in its chain.
func (p *Piece) Check() error {
	for i := range p.Chunks {
		for j := range p.Chunks[i].Pages {
			if err := p.Chunks[i].Pages[j].Check(); err != nil {
				return fmt.Errorf("column %d, page %d: %w", i, j, err)
			}
		}
	}
	return nil
}
