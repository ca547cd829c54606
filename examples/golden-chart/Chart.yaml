apiVersion: v2
name: website
description: A web site with a PostgreSQL database and a schema migration
version: 1.0.0
