//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// Both searches use these registers:
//
//	SI  b              R14, R10  b minus the offset, and minus the other offset
//	R8  the position   R9   the end of the last match
//	R11 the Finder     DI   the next match

// BACKWARDS sets BX to the start of the match at R8.
#define BACKWARDS \
	MOVQ    -8(SI)(R8*1), AX  \
	XORQ    -8(R14)(R8*1), AX \
	LZCNTQ  AX, AX            \
	SHRL    $3, AX            \
	MOVQ    R8, BX            \
	SUBQ    AX, BX            \
	CMPQ    BX, R9            \
	CMOVQLT R9, BX

// FORWARDS moves R8 past the equal bytes of one stride. It sets the carry flag if all are equal.
#define FORWARDS \
	VMOVDQU   (SI)(R8*1), Y0      \
	VPCMPEQB  (R14)(R8*1), Y0, Y0 \
	VPMOVMSKB Y0, AX              \
	NOTL      AX                  \
	TZCNTL    AX, AX              \
	LEAQ      (R8)(AX*1), R8

// STORE adds the match from BX to R8.
#define STORE \
	MOVQ BX, AX                 \
	SUBQ R9, AX                 \
	MOVL AX, Match_Literals(DI) \
	MOVQ R8, AX                 \
	SUBQ BX, AX                 \
	MOVL AX, Match_Length(DI)   \
	MOVQ SI, AX                 \
	SUBQ R14, AX                \
	MOVL AX, Match_Offset(DI)   \
	ADDQ $Match__size, DI       \
	MOVQ R8, R9

// COUNT sets AX to the number of matches.
#define COUNT \
	LEAQ -Finder_matches(DI), AX \
	SUBQ R11, AX                 \
	XORL DX, DX                  \
	MOVL $Match__size, CX        \
	DIVL CX

// func searchWide(b *byte, f *Finder, factor uint64, shift, at, begin, last int) (n, end int)
//
//	R12 factor         R13  shift
TEXT ·searchWide(SB), NOSPLIT, $0-72
	MOVQ b+0(FP), SI
	MOVQ f+8(FP), R11
	MOVQ factor+16(FP), R12
	MOVQ shift+24(FP), R13
	MOVQ at+32(FP), R8
	MOVQ begin+40(FP), R9
	LEAQ Finder_matches(R11), DI
	LEAQ -1(SI), R14
	MOVQ R14, R10
	PCALIGN $32

probe:
	MOVQ  (SI)(R8*1), AX
	MOVQ  1(SI)(R8*1), BX
	IMULQ R12, AX
	IMULQ R12, BX
	SHRXQ R13, AX, AX
	SHRXQ R13, BX, BX
	MOVL  Finder_table(R11)(AX*4), CX
	MOVL  Finder_table(R11)(BX*4), DX
	LEAQ  1(R8), R15
	MOVL  R8, Finder_table(R11)(AX*4)
	MOVL  R15, Finder_table(R11)(BX*4)

	MOVL 2(SI)(R8*1), AX
	CMPL AX, 2(R14)(R8*1)
	JEQ  repeated
	MOVL (SI)(R8*1), AX
	CMPL AX, (SI)(CX*1)
	JEQ  first
	MOVL 1(SI)(R8*1), AX
	CMPL AX, (SI)(DX*1)
	JEQ  second

	MOVQ R8, AX
	SUBQ R9, AX
	SHRQ $const_skipBits, AX
	LEAQ const_step(R8)(AX*1), R8
	CMPQ R8, last+48(FP)
	JLE  probe
	JMP  done

repeated:
	ADDQ $2, R8
	JMP  found

second:
	MOVQ R15, R8
	MOVQ DX, CX

first:
	MOVQ R14, R10
	LEAQ (SI)(CX*1), R14
	SUBQ R8, R14

found:
	BACKWARDS

extend:
	FORWARDS
	JCS long

store:
	STORE
	CMPQ R8, last+48(FP)
	JGT  done

	MOVL  (SI)(R8*1), AX
	CMPL  AX, (R10)(R8*1)
	JNE   probe
	XCHGQ R10, R14
	MOVQ  R8, BX
	JMP   extend

long:
	CMPQ R8, last+48(FP)
	JLE  extend
	JMP  store

done:
	COUNT
	MOVQ AX, n+56(FP)
	MOVQ R9, end+64(FP)
	VZEROUPPER
	RET

// LONG and SHORT set a register to a hash of the bytes at an offset from a position.
#define LONG(offset, at, hash) \
	MOVQ  offset(SI)(at*1), hash \
	IMULQ R12, hash              \
	SHRQ  $(64-const_maxTableBits), hash

#define SHORT(offset, at, hash) \
	MOVQ  offset(SI)(at*1), hash \
	IMULQ R13, hash              \
	SHRQ  $(64-const_shortTableBits), hash

// func searchTwiceWide(b *byte, f *Finder, at, begin, last int) (n, end int)
//
//	R12, R13  the factors    R15  the position at which a match was found
TEXT ·searchTwiceWide(SB), NOSPLIT, $0-56
	MOVQ b+0(FP), SI
	MOVQ f+8(FP), R11
	MOVQ at+16(FP), R8
	MOVQ begin+24(FP), R9
	MOVQ $const_eightBytes, R12
	MOVQ $const_fiveBytes, R13
	LEAQ Finder_matches(R11), DI
	LEAQ -1(SI), R14
	MOVQ R14, R10
	PCALIGN $32

probe:
	LONG(0, R8, AX)
	SHORT(0, R8, BX)
	LONG(1, R8, R15)
	MOVL       Finder_long(R11)(AX*4), CX
	MOVL       Finder_table(R11)(BX*4), DX
	PREFETCHT0 Finder_long(R11)(R15*4)
	PREFETCHT0 (SI)(DX*1)
	MOVL       R8, Finder_long(R11)(AX*4)
	MOVL       R8, Finder_table(R11)(BX*4)

	MOVL 1(SI)(R8*1), AX
	CMPL AX, 1(R14)(R8*1)
	JEQ  repeated
	MOVQ (SI)(R8*1), AX
	CMPQ AX, (SI)(CX*1)
	JEQ  candidate
	CMPL AX, (SI)(DX*1)
	JEQ  short

	MOVQ R8, AX
	SUBQ R9, AX
	SHRQ $const_slowSkipBits, AX
	LEAQ 1(R8)(AX*1), R8
	CMPQ R8, last+32(FP)
	JLE  probe
	JMP  done

repeated:
	INCQ R8
	JMP  found

short:
	LEAQ    1(R8), BX
	MOVL    Finder_long(R11)(R15*4), CX
	MOVL    BX, Finder_long(R11)(R15*4)
	MOVQ    (SI)(BX*1), AX
	CMPQ    AX, (SI)(CX*1)
	CMOVQEQ BX, R8
	CMOVQNE DX, CX

candidate:
	MOVQ R14, R10
	LEAQ (SI)(CX*1), R14
	SUBQ R8, R14

found:
	BACKWARDS

begin:
	LEAQ 2(R8), R15

extend:
	FORWARDS
	JCS long

store:
	STORE
	CMPQ R8, last+32(FP)
	JGT  done

	LONG(0, R15, AX)
	SHORT(0, R15, BX)
	MOVL R15, Finder_long(R11)(AX*4)
	MOVL R15, Finder_table(R11)(BX*4)
	LONG(-2, R8, AX)
	SHORT(-1, R8, BX)
	LEAQ -2(R8), CX
	LEAQ -1(R8), DX
	MOVL CX, Finder_long(R11)(AX*4)
	MOVL DX, Finder_table(R11)(BX*4)

	MOVL  (SI)(R8*1), AX
	CMPL  AX, (R10)(R8*1)
	JNE   probe
	XCHGQ R10, R14
	MOVQ  R8, BX
	JMP   begin

long:
	CMPQ R8, last+32(FP)
	JLE  extend
	JMP  store

done:
	COUNT
	MOVQ AX, n+40(FP)
	MOVQ R9, end+48(FP)
	VZEROUPPER
	RET
