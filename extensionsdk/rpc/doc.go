// Package rpc defines Bicep's local-deploy gRPC service, the protocol of extensions that run as local
// processes.
package rpc

//go:generate go -C ../../tools/protogen run . ../../extensionsdk/rpc extension.proto
