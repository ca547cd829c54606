// Package access groups authentication, roles, cloud credentials and the connections to member clusters. A package belongs here
// if it decides who may do something, or with whose rights the server acts.
package access
