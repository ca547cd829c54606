package server_test

const keysetsPath = "/planes/radius/local/providers/System.Resources/keysets"
