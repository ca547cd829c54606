package template

import (
	"encoding/base64"
	"encoding/binary"
	"math/bits"
	"strings"

	"github.com/google/uuid"

	"github.com/radial-project/radial/internal/engine/extensionid"
)

func encodingFunctions() []function {
	return []function{
		{name: "base64", min: 1, max: 1, eval: onString(func(s string) string { return base64.StdEncoding.EncodeToString([]byte(s)) })},
		{name: "base64ToString", min: 1, max: 1, eval: func(_ *evaluator, args []any) (any, error) { return decodeBase64(args) }},
		{name: "base64ToJson", min: 1, max: 1, eval: func(e *evaluator, args []any) (any, error) {
			s, err := decodeBase64(args)
			if err != nil {
				return nil, err
			}
			return fromJSON(e, s)
		}},
		{name: "json", min: 1, max: 1, eval: oneArg(fromJSON)},
		{name: "uniqueString", min: 1, max: -1, eval: hashFunction(uniqueString)},
		{name: "guid", min: 1, max: -1, eval: hashFunction(nameGUID)},
		{name: "uriComponent", min: 1, max: 1, eval: onString(extensionid.Escape)},
		{name: "uriComponentToString", min: 1, max: 1, eval: onString(decodeURIComponent)},
		{name: "uri", min: 2, max: 2, eval: twoArgs(resolveURI)},
		{name: "parseUri", min: 1, max: 1, eval: oneArg(parseURI)},
		{name: "buildUri", min: 1, max: 1, eval: oneArg(buildURI)},
		{name: "dataUri", min: 1, max: 1, makesText: true, eval: func(e *evaluator, args []any) (any, error) {
			mediaType := "application/json"
			if _, isString := args[0].(string); isString || args[0] == nil {
				mediaType = "text/plain"
			}
			return "data:" + mediaType + ";charset=utf-8;base64," + base64.StdEncoding.EncodeToString([]byte(toString(args[0]))), nil
		}},
		{name: "dataUriToString", min: 1, max: 1, eval: oneArg(decodeDataURI)},
	}
}

func decodeDataURI(_ *evaluator, s string) (any, error) {
	head, data, ok := strings.Cut(s, ",")
	if !ok || !hasPrefixFold(head, "data:") {
		return nil, failf("the string is not a data URI")
	}
	if hasSuffixFold(head, ";base64") {
		return decodeBase64([]any{data})
	}
	return decodeURIComponent(data), nil
}

// withoutBlanks removes the white space that the base64 decoder does not skip itself.
var withoutBlanks = strings.NewReplacer(" ", "", "\t", "")

func decodeBase64(args []any) (string, error) {
	s, err := arg[string](args, 0)
	if err != nil {
		return "", err
	}
	b, err := base64.StdEncoding.DecodeString(withoutBlanks.Replace(s))
	if err != nil {
		return "", failf("the string is not base64")
	}
	return string(b), nil
}

func fromJSON(e *evaluator, s string) (any, error) {
	if err := e.checkBudget(parsedBytes(s), parsedBytes(s)/bytesPerStep); err != nil {
		return nil, err
	}
	v, err := parseLenientJSON(s, e.p.t.limits)
	if err != nil {
		return nil, failf("the string is not JSON")
	}
	return v, nil
}

// hashFunction returns a function that hashes its arguments, joined by hyphens.
func hashFunction(hash func(string) string) evalFunc {
	return func(_ *evaluator, args []any) (any, error) {
		parts, err := allArgs[string](args)
		return hash(strings.Join(parts, "-")), err
	}
}

// guidNamespace is the namespace of the version 5 UUIDs that guid() returns.
var guidNamespace = uuid.MustParse("11fb06fb-712d-4ddd-98c7-e71bbd588830")

func nameGUID(s string) string { return uuid.NewSHA1(guidNamespace, []byte(s)).String() }

// uniqueString encodes a 64-bit hash of s as 13 base32 characters.
func uniqueString(s string) string {
	const alphabet = "abcdefghijklmnopqrstuvwxyz234567"
	h := hash64([]byte(s))
	var out [13]byte
	for i := range out {
		out[i] = alphabet[h>>59]
		h <<= 5
	}
	return string(out[:])
}

// hash64 is the two-lane hash behind uniqueString: 32-bit lanes over blocks of
// eight bytes, mixed as Murmur 3 does.
func hash64(b []byte) uint64 {
	const m1, m2 uint32 = 597399067, 2869860233
	var h1, h2 uint32
	n := uint32(len(b))
	for ; len(b) >= 8; b = b[8:] {
		h1 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(b)*m1, 15) * m2
		h1 = (bits.RotateLeft32(h1, 19)+h2)*5 + 1444728091
		h2 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(b[4:])*m2, 17) * m1
		h2 = (bits.RotateLeft32(h2, 13)+h1)*5 + 197830471
	}
	if len(b) > 0 {
		var tail [8]byte
		copy(tail[:], b)
		h1 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(tail[:])*m1, 15) * m2
		if len(b) > 4 {
			h2 ^= bits.RotateLeft32(binary.LittleEndian.Uint32(tail[4:])*m2, 17) * m1
		}
	}
	h1 ^= n
	h2 ^= n
	h1 += h2
	h2 += h1
	h1, h2 = finalMix(h1), finalMix(h2)
	h1 += h2
	h2 += h1
	return uint64(h2)<<32 | uint64(h1)
}

func finalMix(h uint32) uint32 {
	h ^= h >> 16
	h *= 0x85ebca6b
	h ^= h >> 13
	h *= 0xc2b2ae35
	return h ^ h>>16
}
