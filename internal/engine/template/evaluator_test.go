package template

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"unicode/utf8"
)

// The wanted values are those of `bicep build-params` 0.29.47, as string() writes them.
func TestFunctionsMatchMicrosoftsEvaluator(t *testing.T) {
	const lengthAtMost = `lambda('a','b',lessOrEquals(length(lambdaVariables('a')),length(lambdaVariables('b'))))`
	for expr, want := range map[string]string{
		`union(json('{a:2}'),json('{a:null,b:null}'))`:           `{"a":2,"b":null}`,
		`union(json('{a:{b:1}}'),json('{a:{b:null}}'))`:          `{"a":{"b":1}}`,
		`union(json('{a:1,b:2}'),json('{a:3}'))`:                 `{"b":2,"a":3}`,
		`shallowMerge(json('[{a:1,b:2},{a:null}]'))`:             `{"a":null,"b":2}`,
		`objectKeys(json('{DB_HOST:1,DBNAME:2,_:3,z:4}'))`:       `["DBNAME","DB_HOST","z","_"]`,
		`sort(split('web,db,dns',','),` + lengthAtMost + `)`:     `["db","web","dns"]`,
		`split('abab',createArray('a','ab'))`:                    `["","b","b"]`,
		`split(' a b',createArray())`:                            `["","a","b"]`,
		`createArray(lastIndexOf('abc',''),lastIndexOf('',''))`:  `[2,0]`,
		`createArray(toLower('İıI'),toUpper('İıi'))`:             `["İıi","İıI"]`,
		`createArray(bool(' False '),bool(json('0.1')))`:         `[false,true]`,
		`createArray(max(json('[1,2.5]')),min(json('1e21'),7))`:  `[2.5,7]`,
		`json('[1.0,1.5e+2]')`:                                   `[1.0,150.0]`,
		`format('{0} {1}',json('1234567.891'),json('1e21'))`:     `1234567.891 1E+21`,
		`format('{0:E2}',json('1e21'))`:                          `1.00E+021`,
		`format('{0}',json('0.00001'))`:                          `1E-05`,
		`format('{0}',createObject('it''s','"'))`:                `{'it's':'\''}`,
		`base64ToString('YW Jj')`:                                `abc`,
		`dataUri(createArray())`:                                 `data:application/json;charset=utf-8;base64,W10=`,
		`dataUriToString('data:,a%20b+c')`:                       `a b c`,
		`uriComponentToString('a+b%2B%zz%u00e9%')`:               `a b+%zzé%`,
		`uri('HTTP://Example.COM:80/A','c\d')`:                   `http://example.com/c/d`,
		`uri('https://example.com/a/b','https://other.example')`: `https://other.example/`,
		`uri('https://example.com/','%41%2F%{c}[d]?y=a b&z=é')`:  `https://example.com/A%2F%25%7Bc%7D[d]?y=a%20b&z=%C3%A9`,
		`dateTimeAdd('2024-01-31','P13M')`:                       `2025-03-01T00:00:00Z`,
		`dateTimeAdd('2024-03-05T04:05:06.078Z','PT12H','o')`:    `2024-03-05T16:05:06.0780000+00:00`,
		`dateTimeAdd('2024-03-05T04:05:06.078Z','PT12H','')`:     `03/05/2024 16:05:06 +00:00`,
		`dateTimeAdd('2024-03-05T04:05:06.078Z','PT12H','HHH')`:  `16`,
		`json('[.5,-.5,5.,0x1F,010,-010]')`:                      `[0.5,-0.5,5.0,31,8,-10]`,
		`json('{$a_1:1,2:''it\''s'',é:"it\''s",}')`:              `{"$a_1":1,"2":"it's","é":"it's"}`,
		`json('{"a":{"b":1},"c":2,"a":{"d":3}}')`:                `{"c":2,"a":{"d":3}}`,
		"json('\u00a0[\v1 /* c */,\f// d\n]')":                   `[1]`,
		`json('["\ud83d","\ud83d\ude00"]')`:                      "[\"\ufffd\",\"😀\"]",
		`base64ToJson(base64('[1,]'))`:                           `[1]`,
	} {
		if got, err := evaluate(t, "[string("+expr+")]"); err != nil || got != want {
			t.Errorf("%s = %v, %v; want %s", expr, got, err, want)
		}
	}
}

func TestToObjectRefusesARepeatedKey(t *testing.T) {
	_, err := evaluate(t, `[toObject(createArray('web','web'),lambda('x',lambdaVariables('x')))]`)
	if err == nil || !strings.Contains(err.Error(), `several items have the key "web"`) {
		t.Errorf("got %v, want an error that names the key", err)
	}
}

func TestLenientJSONRefusesWhatLosesData(t *testing.T) {
	for _, text := range []string{
		"", "[1", `{"a":1`, `"a`, "1 2", "1]", "[1,,2]", "[,]", "{,}", "{a}", "{a-b:1}", "NaN", "1e400", "undefined", "+1", ".", "-", "0b1",
		"0o7", "1_0", `"\q"`, `"\u12"`, "/* a",
		strings.Repeat("[", 200) + strings.Repeat("]", 200),
	} {
		if v, err := ParseValue(text); err == nil {
			t.Errorf("%q was read as %v, want an error", text, v)
		}
	}
}

func FuzzLenientJSONIncludesJSON(f *testing.F) {
	random := rand.New(rand.NewPCG(3, 4))
	tokens := strings.Fields(`[ ] { } , : "a" "a": 'b' c: 0 1 -2 .5 1e2 0x1 null true /* */ " ' \ "\ud83d" "\ude00\n" é`)
	for range 500 {
		var text strings.Builder
		for range random.IntN(6) {
			text.WriteString(tokens[random.IntN(len(tokens))])
		}
		f.Add(text.String())
		f.Add("[" + text.String() + "]")
	}
	f.Fuzz(func(t *testing.T, text string) {
		v, err := ParseValue(text)
		if !utf8.ValidString(text) || len(text) > DefaultLimits().Depth {
			return
		}
		var want, got any
		if json.Unmarshal([]byte(text), &want) == nil {
			if err != nil || json.Unmarshal([]byte(toJSON(v)), &got) != nil || !reflect.DeepEqual(got, want) {
				t.Errorf("%q was read as %v, %v; want %v", text, got, err, want)
			}
		}
		if again, failure := ParseValue(toString([]any{v})); err == nil && (failure != nil || !equal(again, []any{v})) {
			t.Errorf("the value of %q does not round-trip: %v", text, failure)
		}
	})
}
