package template

import (
	"cmp"
	"fmt"
	"strconv"
	"strings"
	"time"
)

func dateFunctions() []function {
	return []function{
		{name: "dateTimeFromEpoch", min: 1, max: 1, eval: oneArg(func(_ *evaluator, s int64) (any, error) {
			if s < -62135596800 || s > 253402300799 {
				return nil, failf("the time is outside of the years 1 to 9999")
			}
			return time.Unix(s, 0).UTC().Format("2006-01-02T15:04:05Z"), nil
		})},
		{name: "dateTimeToEpoch", min: 1, max: 1, eval: func(_ *evaluator, args []any) (any, error) {
			t, err := argTime(args, 0)
			return t.Unix(), err
		}},
		{name: "dateTimeAdd", min: 2, max: 3, eval: func(_ *evaluator, args []any) (any, error) {
			t, err := argTime(args, 0)
			if err != nil {
				return nil, err
			}
			text, err := arg[string](args, 1)
			if err != nil {
				return nil, err
			}
			d, ok := parseDuration(text)
			if !ok {
				return nil, failf("argument 2 is not an ISO 8601 duration, such as P1DT2H or -PT30M")
			}
			t = d.addTo(t)
			if y := t.Year(); y < 1 || y > 9999 {
				return nil, failf("the result is outside of the years 1 to 9999")
			}
			form, err := optionalArg(args, 2, "yyyy-MM-ddTHH:mm:ssZ")
			if err != nil {
				return nil, err
			}
			return formatTime(t.In(zeroOffset), cmp.Or(form, "MM/dd/yyyy HH:mm:ss zzz"))
		}},
	}
}

// zeroOffset is the zone of the results of dateTimeAdd. The format K writes it as +00:00, and UTC as Z.
var zeroOffset = time.FixedZone("", 0)

// argTime parses argument i as a time in the extended or basic ISO 8601 format or another common format. The
// zone defaults to UTC.
func argTime(args []any, i int) (time.Time, error) {
	s, err := arg[string](args, i)
	if err != nil {
		return time.Time{}, err
	}
	s = strings.TrimSpace(s)
	for _, layout := range []string{
		time.RFC3339Nano, "2006-01-02T15:04:05.999999999", "20060102T150405Z", "20060102T150405", "20060102T150405Z07:00",
		"2006-01-02 15:04:05Z07:00", "2006-01-02 15:04:05 Z07:00", "2006-01-02 15:04:05", "2006-01-02T15:04Z07:00",
		"2006-01-02T15:04", "2006-01-02 15:04", "2006-01-02",
		"01/02/2006 15:04:05", "1/2/2006 3:04:05 PM", "01/02/2006", "1/2/2006", time.RFC1123, time.RFC1123Z,
	} {
		if t, err := time.Parse(layout, s); err == nil {
			return t.UTC(), nil
		}
	}
	return time.Time{}, failf("argument %d is not a date and time in ISO 8601 format", i+1)
}

// duration is an ISO 8601 duration. As in ARM, a year or 12 months have 365 days, and another month 30.
type duration struct {
	days int
	rest time.Duration
}

func (d duration) addTo(t time.Time) time.Time { return t.AddDate(0, 0, d.days).Add(d.rest) }

// parseDuration reads [-]P[nY][nM][nW][nD][T[nH][nM][n.nS]].
func parseDuration(s string) (d duration, ok bool) {
	sign := 1
	switch {
	case strings.HasPrefix(s, "-"):
		sign, s = -1, s[1:]
	case strings.HasPrefix(s, "+"):
		s = s[1:]
	}
	if !strings.HasPrefix(s, "P") || len(s) < 3 {
		return d, false
	}
	date, clock, hasClock := strings.Cut(s[1:], "T")
	if hasClock && clock == "" {
		return d, false
	}
	units := func(s, order string, add func(unit byte, n float64)) bool {
		for s != "" {
			i := strings.IndexFunc(s, func(r rune) bool { return r != '.' && r != ',' && (r < '0' || r > '9') })
			if i <= 0 {
				return false
			}
			at := strings.IndexByte(order, s[i])
			n, err := strconv.ParseFloat(strings.Replace(s[:i], ",", ".", 1), 64)
			if at < 0 || err != nil || n > 1e9 || n != float64(int(n)) && s[i] != 'S' {
				return false
			}
			add(s[i], n*float64(sign))
			order, s = order[at+1:], s[i+1:]
		}
		return true
	}
	ok = units(date, "YMWD", func(unit byte, n float64) {
		d.days += int(n) * map[byte]int{'Y': 365, 'M': 30, 'W': 7, 'D': 1}[unit]
		if unit == 'M' {
			d.days += int(n) / 12 * (365 - 12*30)
		}
	}) && units(clock, "HMS", func(unit byte, n float64) {
		// Whole days are counted separately, since a time.Duration overflows at 292 years.
		length := map[byte]time.Duration{'H': time.Hour, 'M': time.Minute, 'S': time.Second}[unit]
		perDay := int(24 * time.Hour / length)
		days := int(n) / perDay
		d.days += days
		d.rest += time.Duration((n - float64(days*perDay)) * float64(length))
	})
	return d, ok && d.days < 4e6 && d.days > -4e6
}

// standardTimeFormats expands the one-letter date formats of .NET.
var standardTimeFormats = map[string]string{
	"d": "MM/dd/yyyy", "D": "dddd, dd MMMM yyyy", "f": "dddd, dd MMMM yyyy HH:mm", "F": "dddd, dd MMMM yyyy HH:mm:ss",
	"g": "MM/dd/yyyy HH:mm", "G": "MM/dd/yyyy HH:mm:ss", "m": "MMMM dd", "M": "MMMM dd", "o": "yyyy-MM-ddTHH:mm:ss.fffffffK",
	"O": "yyyy-MM-ddTHH:mm:ss.fffffffK", "r": "ddd, dd MMM yyyy HH:mm:ss 'GMT'", "R": "ddd, dd MMM yyyy HH:mm:ss 'GMT'",
	"s": "yyyy-MM-ddTHH:mm:ss", "t": "HH:mm", "T": "HH:mm:ss", "u": "yyyy-MM-dd HH:mm:ss'Z'", "U": "dddd, dd MMMM yyyy HH:mm:ss",
	"y": "yyyy MMMM", "Y": "yyyy MMMM",
}

// formatTime formats a UTC time with a standard or custom .NET format, in the invariant culture.
func formatTime(t time.Time, form string) (string, error) {
	if len(form) == 1 {
		full, ok := standardTimeFormats[form]
		if !ok {
			return "", failf("unknown time format %q", form)
		}
		form = full
	}
	if len(form) > 256 {
		return "", failf("the time format is longer than 256 characters")
	}
	var b strings.Builder
	for i := 0; i < len(form); {
		c := form[i]
		n := 1
		for i+n < len(form) && form[i+n] == c {
			n++
		}
		switch c {
		case '\'', '"':
			end := strings.IndexByte(form[i+1:], c)
			if end < 0 {
				return "", failf("the time format has an unterminated quote")
			}
			b.WriteString(form[i+1 : i+1+end])
			i += end + 2
			continue
		case '\\':
			if i+1 >= len(form) {
				return "", failf("the time format ends in a backslash")
			}
			b.WriteByte(form[i+1])
			i += 2
			continue
		case '%':
			i++
			continue
		case 'y', 'M', 'd', 'H', 'h', 'm', 's', 'f', 'F', 't', 'z', 'K', 'g':
			b.WriteString(timePart(t, c, n))
		default:
			b.WriteString(form[i : i+n])
		}
		i += n
	}
	return b.String(), nil
}

func timePart(t time.Time, c byte, n int) string {
	if strings.IndexByte("Hhms", c) >= 0 {
		n = min(n, 2)
	}
	pad := func(v int) string {
		if n > 1 {
			return fmt.Sprintf("%0*d", n, v)
		}
		return strconv.Itoa(v)
	}
	switch c {
	case 'y':
		if n <= 2 {
			return pad(t.Year() % 100)
		}
		return pad(t.Year())
	case 'M':
		switch {
		case n == 3:
			return t.Month().String()[:3]
		case n > 3:
			return t.Month().String()
		}
		return pad(int(t.Month()))
	case 'd':
		switch {
		case n == 3:
			return t.Weekday().String()[:3]
		case n > 3:
			return t.Weekday().String()
		}
		return pad(t.Day())
	case 'H':
		return pad(t.Hour())
	case 'h':
		return pad((t.Hour()+11)%12 + 1)
	case 'm':
		return pad(t.Minute())
	case 's':
		return pad(t.Second())
	case 'f', 'F':
		digits := fmt.Sprintf("%09d", t.Nanosecond())[:min(n, 7)]
		if c == 'F' {
			digits = strings.TrimRight(digits, "0")
		}
		return digits
	case 't':
		return map[bool]string{true: "AM", false: "PM"}[t.Hour() < 12][:min(n, 2)]
	case 'z':
		return []string{"+0", "+00", "+00:00"}[min(n, 3)-1]
	case 'K':
		return map[bool]string{true: "+00:00", false: "Z"}[t.Location() == zeroOffset]
	}
	return "A.D."
}
