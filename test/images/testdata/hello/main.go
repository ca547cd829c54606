// Command hello is the program of the image that the tests build.
package main

import "os"

func main() { println(os.Getenv("GREETING")) }
