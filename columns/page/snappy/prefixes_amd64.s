//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// SLOT sets a register to the slot of the key that begins at an offset from DX.
#define SLOT(offset, slot) \
	MOVQ  offset(DX), slot \
	ADDQ  R10, slot        \
	IMULQ R12, slot        \
	SHRQ  $(64-const_prefixBits), slot

// REACHABLE sets a register to the offset of an entry of a table, or to other. R8 has the entry of this value.
#define REACHABLE(entry, other, offset) \
	MOVL    R8, offset           \
	SUBL    entry, offset        \
	CMPL    offset, $const_reach \
	CMOVLCC other, offset

// SHARED sets n to the length of the common prefix of the value in Y0 and of the bytes at an offset before it.
#define SHARED(offset, n) \
	MOVQ      SI, n       \
	SUBQ      offset, n   \
	VPCMPEQB  (n), Y0, Y1 \
	VPMOVMSKB Y1, n       \
	NOTL      n           \
	BTSQ      R10, n      \
	TZCNTQ    n, n

// func copyPrefixesWide(p *prefixes, dst, src *byte, at, last, tail int) (written, next int)
//
//	SI  the value       R8   its position plus reach    R10  its size
//	DI  the next byte   R9   the last value             R11  p
//	R12 the factor      R13  minus tail                 R14  0
TEXT ·copyPrefixesWide(SB), NOSPLIT, $0-64
	MOVQ p+0(FP), R11
	MOVQ dst+8(FP), DI
	MOVQ src+16(FP), SI
	MOVQ at+24(FP), R8
	MOVQ last+32(FP), R9
	MOVQ tail+40(FP), R13
	MOVQ $const_prefixFactor, R12
	ADDQ SI, R9
	ADDQ R8, SI
	ADDQ $const_reach, R8
	NEGQ R13
	XORL R14, R14
	PCALIGN $32

value:
	MOVL (SI), R10
	ADDQ $4, R10
	CMPQ R10, $const_maxPrefixed
	JHI  done

	LEAQ (SI)(R13*1), DX
	ADDQ R10, DX
	SLOT(-8, AX)
	SLOT(-9, BX)
	MOVL $const_prefixBefore, CX
	REACHABLE(prefixes_bySize(R11)(R10*4), CX, DX)
	REACHABLE(prefixes_byKey(R11)(BX*4), DX, CX)
	REACHABLE(prefixes_byKey(R11)(AX*4), CX, DX)
	MOVL R8, prefixes_byKey(R11)(AX*4)
	MOVL R8, prefixes_byKey(R11)(BX*4)
	MOVL R8, prefixes_bySize(R11)(R10*4)

	// AX becomes the length of the copy, and CX its offset.
	VMOVDQU (SI), Y0
	SHARED(CX, AX)
	SHARED(DX, BX)
	CMPL    BX, AX
	CMOVLHI BX, AX
	CMOVLHI DX, CX
	SHLL    $8, CX
	LEAL    (const_copy2-4)(CX)(AX*4), CX
	MOVL    CX, (DI)
	LEAQ    3(DI), DX
	CMPL    AX, $4
	CMOVQCC DX, DI
	CMOVLCS R14, AX

	VMOVDQU (SI)(AX*1), Y0
	MOVL    R10, BX
	SUBL    AX, BX
	LEAL    -4(R14)(BX*4), CX
	MOVB    CX, (DI)
	VMOVDQU Y0, 1(DI)
	LEAQ    1(DI)(BX*1), DX
	CMOVQNE DX, DI

	ADDQ R10, SI
	ADDQ R10, R8
	CMPQ SI, R9
	JLS  value

done:
	SUBQ dst+8(FP), DI
	SUBQ $const_reach, R8
	MOVQ DI, written+48(FP)
	MOVQ R8, next+56(FP)
	VZEROUPPER
	RET
