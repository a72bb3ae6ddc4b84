//go:build !sluice_noasm

#include "go_asm.h"
#include "textflag.h"

#define AT    SI
#define LIST  DI
#define GAP   R8
#define BASE  R9
#define LAST  R10 // the last position from which a gap and the beginning of its value can be loaded
#define LINES R11
#define START R12 // of the value
#define TAKES R13

#define FILL(VALUE, X, Y) \
	MOVL         $VALUE, AX \
	VMOVD        AX, X      \
	VPBROADCASTB X, Y

// func uniformVectors(list *textcolumn.Field, gaps *gap, b []byte, at, owned, rows int) (n, end int)
TEXT ·uniformVectors(SB), NOSPLIT, $0-80
	MOVQ list+0(FP), LIST
	MOVQ b_base+16(FP), BASE
	MOVQ b_len+24(FP), LAST
	SUBQ $(const_maxGap+40), LAST
	MOVQ at+40(FP), AT
	MOVQ $-1, LINES
	FILL(0x22, X8, Y8)
	FILL(0x5c, X9, Y9)
	FILL(0x1f, X10, Y10)
	FILL(0x30, X11, Y11)
	FILL(0x76, X12, Y12)

line:
	INCQ LINES
	MOVQ AT, end+72(FP)
	MOVQ gaps+8(FP), GAP
	CMPQ LINES, rows+56(FP)
	JGE  done
	CMPQ AT, owned+48(FP)
	JGE  done

gap:
	CMPQ      AT, LAST
	JGT       done
	VMOVDQU   (BASE)(AT*1), Y0
	VPCMPEQB  gap_text(GAP), Y0, Y0
	VPMOVMSKB Y0, AX
	ANDNL     gap_mask(GAP), AX, AX
	JNZ       done
	ADDL      gap_length(GAP), AT
	MOVL      gap_takes(GAP), TAKES
	TESTL     TAKES, TAKES
	JZ        line
	MOVL      AT, START
	MOVBLZX   (BASE)(AT*1), DX
	CMPL      DX, $0x22
	JEQ       string
	CMPL      DX, $0x39
	JA        word

	// AX gets a bit for each byte that is no digit, except for a minus at the beginning. The next gap checks the byte after
	// the number.
	TESTL     $const_takesNumber, TAKES
	JZ        done
	XORL      CX, CX
	CMPL      DX, $0x2d
	SETEQ     CX
	VPXOR     (BASE)(AT*1), Y11, Y0
	VPADDUSB  Y12, Y0, Y0
	VPMOVMSKB Y0, AX
	XORL      CX, AX
	TZCNTL    AX, BX
	ADDL      BX, AT
	ADDL      START, CX
	CMPL      CX, AT
	JEQ       done
	MOVWLZX   (BASE)(CX*1), DX
	ANDL      $0xf0ff, DX
	CMPL      DX, $0x3030
	JEQ       done
	CMPB      (BASE)(AT*1), $0x2e
	JNE       plain
	BLSRL     AX, AX
	TZCNTL    AX, AX
	INCL      BX
	CMPL      AX, BX
	JBE       done
	LEAL      (START)(AX*1), AT

plain:
	MOVL AT, AX
	SUBL START, AX

store:
	MOVL START, (LIST)
	MOVL AX, 4(LIST)
	ADDQ $8, LIST
	ADDQ $gap__size, GAP
	JMP  gap

string:
	TESTL $const_takesString, TAKES
	JZ    done
	INCL  AT

search:
	VMOVDQU   (BASE)(AT*1), Y0
	VPCMPEQB  Y0, Y8, Y1
	VPCMPEQB  Y0, Y9, Y2
	VPMINUB   Y0, Y10, Y3
	VPCMPEQB  Y0, Y3, Y3
	VPOR      Y1, Y2, Y1
	VPOR      Y1, Y3, Y1
	VPMOVMSKB Y1, AX
	TZCNTL    AX, AX
	JCS       longer
	LEAL      1(AT)(AX*1), AT
	CMPB      -1(BASE)(AT*1), $0x22
	JNE       done
	TESTL     $const_takesRaw, TAKES
	JNZ       plain
	INCL      START
	LEAL      (const_quotedField-1)(AT), AX
	SUBL      START, AX
	JMP       store

longer:
	ADDL $32, AT
	CMPQ AT, LAST
	JLE  search
	JMP  done

word:
	MOVL  (BASE)(AT*1), AX
	ADDL  $4, AT
	CMPL  AX, $0x6c6c756e // null
	JNE   boolean
	XORL  START, START
	MOVL  $const_nullField, AX
	JMP   store

boolean:
	TESTL $const_takesBool, TAKES
	JZ    done
	CMPL  AX, $0x65757274 // true
	JEQ   plain
	CMPL  AX, $0x736c6166 // fals
	JNE   done
	INCL  AT
	CMPB  -1(BASE)(AT*1), $0x65
	JEQ   plain

done:
	MOVQ LINES, n+64(FP)
	VZEROUPPER
	RET
