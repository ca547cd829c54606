package template

import (
	"fmt"
	"strconv"
	"strings"
)

// Limits of a number format.
const (
	maxNumberFormat = 256 // bytes
	maxPrecision    = 99  // digits
)

// decimal is the number 0.digits × 10^point. Formatting works on digits so that
// integers beyond 2^53 stay exact. Zero has no digits.
type decimal struct {
	negative bool
	digits   string // without leading or trailing zeros
	point    int
}

// decimalOf converts a number.
func decimalOf(v any) decimal {
	text, negative := strings.CutPrefix(toString(v), "-")
	text, exponent, _ := strings.Cut(text, "E")
	whole, fraction, _ := strings.Cut(text, ".")
	power, _ := strconv.Atoi(exponent) // A missing exponent is zero.
	digits := strings.TrimLeft(whole+fraction, "0")
	if digits == "" {
		return decimal{}
	}
	return decimal{negative, strings.TrimRight(digits, "0"), len(digits) - len(fraction) + power}
}

// shift multiplies d by 10^n.
func (d decimal) shift(n int) decimal {
	if d.digits != "" {
		d.point += n
	}
	return d
}

// round keeps n significant digits and rounds halves away from zero.
func (d decimal) round(n int) decimal {
	switch {
	case n >= len(d.digits):
		return d
	case n < 0, n == 0 && d.digits[0] < '5':
		return decimal{}
	case d.digits[n] < '5':
		return decimal{d.negative, strings.TrimRight(d.digits[:n], "0"), d.point}
	}
	head := []byte(strings.TrimRight(d.digits[:n], "9"))
	if len(head) == 0 {
		return decimal{d.negative, "1", d.point + 1}
	}
	head[len(head)-1]++
	return decimal{d.negative, string(head), d.point}
}

// digit returns the digit with the place value 10^power.
func (d decimal) digit(power int) byte {
	if i := d.point - 1 - power; i >= 0 && i < len(d.digits) {
		return d.digits[i]
	}
	return '0'
}

// formatNumber writes a number in a standard or custom numeric format of .NET, in
// the invariant culture. The format must not be empty.
func formatNumber(v any, form string) (string, error) {
	if len(form) > maxNumberFormat {
		return "", failf("the number format is longer than %d bytes", maxNumberFormat)
	}
	letter := form[0] | ('a' - 'A')
	if letter < 'a' || letter > 'z' || strings.Trim(form[1:], "0123456789") != "" {
		return formatCustom(decimalOf(v), form), nil
	}
	precision := 0
	switch {
	case len(form) > 1:
		var err error
		if precision, err = strconv.Atoi(form[1:]); err != nil || precision > maxPrecision {
			return "", failf("the number format %q specifies more than %d digits", form, maxPrecision)
		}
	case letter == 'e':
		precision = 6
	case strings.IndexByte("cfnp", letter) >= 0:
		precision = 2
	}
	return formatStandard(v, form[:1], precision)
}

// formatStandard formats a number with a one-letter standard format.
func formatStandard(v any, letter string, precision int) (string, error) {
	integer, isInteger := v.(int64)
	if !isInteger && strings.ContainsAny(letter, "bBdDxX") {
		return "", failf("the number format %q requires a 64-bit integer", letter)
	}
	d, zeros := decimalOf(v), strings.Repeat("0", precision)
	switch letter {
	case "b", "B":
		return fmt.Sprintf("%0*b", precision, uint64(integer)), nil
	case "x":
		return fmt.Sprintf("%0*x", precision, uint64(integer)), nil
	case "X":
		return fmt.Sprintf("%0*X", precision, uint64(integer)), nil
	case "d", "D":
		return fmt.Sprintf("%.*d", max(precision, 1), integer), nil
	case "c", "C":
		return formatCustom(d, "¤#,0."+zeros+";(¤#,0."+zeros+")"), nil
	case "e", "E":
		return formatCustom(d, "0."+zeros+letter+"+000"), nil
	case "f", "F":
		return formatCustom(d, "0."+zeros), nil
	case "n", "N":
		return formatCustom(d, "#,0."+zeros), nil
	case "p", "P":
		return formatCustom(d, "#,0."+zeros+" %"), nil
	case "g", "G", "r", "R":
		if precision == 0 || strings.EqualFold(letter, "r") {
			if isInteger {
				return toString(v), nil
			}
			precision = max(15, len(d.digits))
		}
		d = d.round(precision)
		pattern := "0." + strings.Repeat("#", precision+3)
		if d.point > precision || d.point < -3 {
			pattern += "E+00"
		}
		if letter == "g" || letter == "r" {
			pattern = strings.ToLower(pattern)
		}
		return formatCustom(d, pattern), nil
	}
	return "", failf("unknown number format %q: use B, C, D, E, F, G, N, P, R, X or a pattern such as 000", letter)
}

// numberToken is one element of a custom number format.
type numberToken struct {
	// kind is one of 0 # . , % ‰ and ; for itself, E for an exponent, or " for
	// literal text.
	kind rune
	text string
}

// nextNumberToken cuts the first token from a format that is not empty.
func nextNumberToken(form string) (token numberToken, rest string) {
	switch c := form[0]; c {
	case '0', '#', '.', ',', '%', ';':
		return numberToken{rune(c), form[:1]}, form[1:]
	case '\'', '"':
		text, rest, _ := strings.Cut(form[1:], form[:1])
		return numberToken{'"', text}, rest
	case '\\':
		end := min(2, len(form))
		return numberToken{'"', form[1:end]}, form[end:]
	case 'e', 'E':
		for _, start := range []string{"0", "+0", "-0"} {
			if rest, ok := strings.CutPrefix(form[1:], start); ok {
				rest = strings.TrimLeft(rest, "0")
				return numberToken{'E', form[:len(form)-len(rest)]}, rest
			}
		}
	}
	if rest, ok := strings.CutPrefix(form, "‰"); ok {
		return numberToken{'‰', "‰"}, rest
	}
	return numberToken{'"', form[:1]}, form[1:]
}

// numberPattern is one section of a custom number format.
type numberPattern struct {
	tokens []numberToken
	// These count the digit placeholders before and after the decimal point, and
	// how many of them are written even when they are zero.
	whole, fraction, minWhole, minFraction int
	// scale is the power of ten by which the number is multiplied.
	scale               int
	grouped, scientific bool
}

// parseNumberPattern reads a format up to the semicolon that ends its first section.
func parseNumberPattern(form string) (p numberPattern, rest string) {
	commas, afterPoint := 0, false
	for form != "" {
		var t numberToken
		if t, form = nextNumberToken(form); t.kind == ';' {
			break
		}
		switch placeholder := t.kind == '0' || t.kind == '#'; {
		case placeholder && afterPoint:
			if p.fraction++; t.kind == '0' {
				p.minFraction = p.fraction
			}
		case placeholder:
			if p.whole++; t.kind == '0' || p.minWhole > 0 {
				p.minWhole++
			}
			p.grouped, commas = p.grouped || commas > 0, 0
		case t.kind == '.' && afterPoint:
			continue
		case t.kind == '.':
			afterPoint = true
		case t.kind == ',' && p.whole > 0 && !afterPoint:
			commas++
		case t.kind == '%':
			p.scale += 2
		case t.kind == '‰':
			p.scale += 3
		case t.kind == 'E':
			p.scientific = true
		}
		p.tokens = append(p.tokens, t)
	}
	p.scale -= 3 * commas // Each comma after the last whole digit divides by 1000.
	return p, form
}

// fit scales and rounds d to the digits that the pattern shows.
func (p numberPattern) fit(d decimal) decimal {
	if d = d.shift(p.scale); p.scientific {
		return d.round(p.whole + p.fraction)
	}
	return d.round(d.point + p.fraction)
}

// formatCustom writes a number in a format of up to three sections: for positive
// numbers, for negative numbers and for zero.
func formatCustom(d decimal, form string) string {
	positive, form := parseNumberPattern(form)
	negative, form := parseNumberPattern(form)
	zero, _ := parseNumberPattern(form)
	p, sign := positive, ""
	if d.negative && negative.tokens != nil {
		p = negative
	} else if d.negative {
		sign = "-"
	}
	switch d = p.fit(d); {
	case d.digits != "":
		return sign + p.write(d)
	case zero.tokens != nil:
		return zero.write(d)
	}
	return positive.write(d)
}

// write fills the pattern with the digits of d, without a sign.
func (p numberPattern) write(d decimal) string {
	exponent := 0
	if p.scientific && d.digits != "" {
		exponent, d.point = d.point-p.whole, p.whole
	}
	var b strings.Builder
	next, last := max(d.point, p.minWhole)-1, -max(len(d.digits)-d.point, p.minFraction)
	writeDownTo := func(power int) {
		for ; next >= max(power, last); next-- {
			b.WriteByte(d.digit(next))
			if p.grouped && next > 0 && next%3 == 0 {
				b.WriteByte(',')
			}
		}
	}
	power := p.whole
	for _, t := range p.tokens {
		switch t.kind {
		case '0', '#':
			power--
			writeDownTo(power)
		case '.':
			if writeDownTo(0); last < 0 {
				b.WriteByte('.')
			}
		case 'E':
			b.WriteByte(t.text[0])
			if exponent >= 0 && t.text[1] == '+' {
				b.WriteByte('+')
			}
			fmt.Fprintf(&b, "%.*d", strings.Count(t.text, "0"), exponent)
		case '"', '%', '‰':
			b.WriteString(t.text)
		}
	}
	return b.String()
}
