package template

import "errors"

var errLive = errors.New("needs a live resource")
