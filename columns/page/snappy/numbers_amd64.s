//go:build !sluice_noasm

#include "textflag.h"
#include "go_asm.h"

// PROBE looks up the word in AX, which is at the position CX, in one of the tables. It sets the index of its form, and
// the offset of the copy.
#define PROBE(table, below, form, offset) \
	SHRXQ   below, AX, form               \
	IMULQ   R12, form                     \
	SHRQ    $(64-const_windowBits), form  \
	MOVWLZX table(R8)(form*2), DX         \
	MOVW    CX, table(R8)(form*2)         \
	MOVQ    (SI)(DX*1), form              \
	XORQ    AX, form                      \
	LZCNTQ  form, form                    \
	SHRL    $3, form                      \
	MOVL    CX, offset                    \
	SUBL    DX, offset                    \
	CMPL    offset, $const_nearOffsets    \
	ADCL    form, form

// func copyWindowsWide(w *windows, dst, words *byte, size int, short, long uint, forms *[18]form) int
TEXT ·copyWindowsWide(SB), NOSPLIT, $0-64
	MOVQ w+0(FP), R8
	MOVQ dst+8(FP), DI
	MOVQ words+16(FP), SI
	MOVQ short+32(FP), R9
	MOVQ long+40(FP), R10
	MOVQ forms+48(FP), R11
	MOVQ $const_windowSpread, R12
	XORL CX, CX
	JMP  next

word:
	MOVQ (SI)(CX*1), AX
	CMPQ AX, -8(SI)(CX*1)
	JEQ  run
	PROBE(windows_short, R9, BX, R13)
	PROBE(windows_long, R10, R14, R15)
	CMPL    R14, BX
	CMOVLHI R14, BX
	CMOVLHI R15, R13

	MOVBLZX form_literal(R11)(BX*8), DX
	MOVB    DX, (DI)
	MOVQ    AX, 1(DI)
	MOVL    R13, AX
	SHRL    $3, AX
	ANDB    form_offsetBits(R11)(BX*8), AX
	ORB     form_copy(R11)(BX*8), AX
	MOVBLZX AX, AX
	SHLL    $8, R13
	ORL     R13, AX
	MOVBLZX form_copyAt(R11)(BX*8), DX
	MOVL    AX, (DI)(DX*1)
	MOVBLZX form_size(R11)(BX*8), DX
	ADDQ    DX, DI

next:
	ADDQ $8, CX
	CMPQ CX, size+24(FP)
	JLT  word
	SUBQ dst+8(FP), DI
	MOVQ DI, ret+56(FP)
	RET

run:
	MOVL $8, BX

longer:
	LEAQ 8(CX), DX
	CMPL BX, $const_longestCopy
	JEQ  copy
	CMPQ DX, size+24(FP)
	JGE  copy
	CMPQ AX, (SI)(DX*1)
	JNE  copy
	MOVQ DX, CX
	ADDL $8, BX
	JMP  longer

copy:
	LEAL (const_copy2-4+(8<<8))(BX*4), BX
	MOVL BX, (DI)
	ADDQ $3, DI
	JMP  next
