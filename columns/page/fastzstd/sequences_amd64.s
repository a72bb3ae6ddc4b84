//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// STORE counts the symbol in CX, and stores it with its value in the sequence at DI.
#define STORE(field, value) \
	ADDL $1, (4*const_maxSymbols*field)(R9)(CX*4) \
	SHLL $8, value                                \
	ORL  CX, value                                \
	MOVL value, (4*field)(DI)

// UNLISTED sets CX to the symbol of a value from 128 on.
#define UNLISTED(symbols, value) \
	BSRL    value, DX                     \
	MOVBLZX (const_listed-1)(symbols), CX \
	LEAL    -6(CX)(DX*1), CX

// func codeWide(sequences *sequence, matches []lz.Match, counts *[numFields][maxSymbols]uint32)
//
//	SI  the match    R8  how many are left    R10, R11  the latest and the other offset
TEXT ·codeWide(SB), NOSPLIT, $0-40
	MOVQ sequences+0(FP), DI
	MOVQ matches_base+8(FP), SI
	MOVQ matches_len+16(FP), R8
	MOVQ counts+32(FP), R9
	LEAQ ·literalsSymbols(SB), R13
	LEAQ ·lengthSymbols(SB), R14
	XORL R10, R10
	XORL R11, R11
	MOVL $1, R15

next:
	MOVL    (SI), AX
	MOVL    8(SI), CX
	LEAL    const_offsetsBegin(CX), DX
	XORL    BX, BX
	CMPL    AX, $1
	SBBL    BX, BX                     // -1 without literals
	LEAL    2(BX), R12
	CMPL    CX, R11
	CMOVLEQ R12, DX
	MOVL    CX, R12
	XORL    R10, R12
	ORL     BX, R12
	CMOVLEQ R15, DX
	CMOVLNE R10, R11
	MOVL    CX, R10
	LZCNTL  DX, CX                     // every processor with BMI2 has it
	XORL    $31, CX
	STORE(const_offsetField, DX)
	CMPL    AX, $const_listed
	JAE     manyLiterals
	MOVBLZX (R13)(AX*1), CX

literals:
	STORE(const_literalsField, AX)
	MOVL    4(SI), AX
	SUBL    $const_leastLength, AX
	CMPL    AX, $const_listed
	JAE     longMatch
	MOVBLZX (R14)(AX*1), CX

length:
	STORE(const_lengthField, AX)
	ADDQ $12, SI
	ADDQ $12, DI
	DECQ R8
	JNE  next
	RET

manyLiterals:
	UNLISTED(R13, AX)
	JMP literals

longMatch:
	UNLISTED(R14, AX)
	JMP length

// func copyLiteralsWide(dst, src *byte, matches []lz.Match) (written, read int)
TEXT ·copyLiteralsWide(SB), NOSPLIT, $0-56
	MOVQ dst+0(FP), DI
	MOVQ src+8(FP), SI
	MOVQ matches_base+16(FP), BX
	MOVQ matches_len+24(FP), R8
	JMP  test

next:
	MOVL (BX), AX
	MOVL 4(BX), DX
	XORL CX, CX

more:
	VMOVDQU (SI)(CX*1), Y0
	VMOVDQU Y0, (DI)(CX*1)
	ADDL    $32, CX
	CMPL    CX, AX
	JB      more
	ADDQ    AX, DI
	ADDQ    AX, DX
	ADDQ    DX, SI
	ADDQ    $12, BX

test:
	DECQ R8
	JGE  next
	SUBQ dst+0(FP), DI
	SUBQ src+8(FP), SI
	MOVQ DI, written+40(FP)
	MOVQ SI, read+48(FP)
	VZEROUPPER
	RET
