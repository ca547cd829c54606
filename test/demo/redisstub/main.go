// Command redisstub replaces Redis on the real node, whose images must be locally built static programs. It
// listens on the Redis port, replies OK to every command and stores no data.
package main

import (
	"bufio"
	"fmt"
	"log"
	"net"
	"strings"
)

func main() {
	l, err := net.Listen("tcp", ":6379")
	if err != nil {
		log.Fatal(err)
	}
	log.Print("Redis stub listening on :6379")
	for {
		c, err := l.Accept()
		if err != nil {
			log.Fatal(err)
		}
		go func() {
			defer c.Close()
			for lines := bufio.NewScanner(c); lines.Scan(); {
				if strings.HasPrefix(lines.Text(), "*") { // Every command starts with an array header.
					if _, err := fmt.Fprint(c, "+OK\r\n"); err != nil {
						return
					}
				}
			}
		}()
	}
}
