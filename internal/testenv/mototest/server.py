"""Runs moto's server with two corrections, without which the AWS provider cannot tell resources apart."""

import secrets
from xml.etree import ElementTree

from moto import server
from moto.rds.models import RDSBackend
from moto.s3.responses import S3Response

create_instance = RDSBackend.create_db_instance
put_bucket = S3Response._bucket_response_put


def create_instance_with_own_id(backend, arguments):
    """The provider finds an instance by this id, which moto makes the same for all."""
    instance = create_instance(backend, arguments)
    instance.dbi_resource_id = "db-" + secrets.token_hex(13).upper()
    return instance


def put_bucket_with_tags(response, request, name, query):
    """S3 takes tags in CreateBucket, and moto drops them."""
    is_new = not query and name not in response.backend.buckets
    answer = put_bucket(response, request, name, query)
    if is_new and response.body:
        tags = ElementTree.fromstring(response.body).iterfind(".//{*}Tag")
        response.backend.put_bucket_tagging(name, {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags})
    return answer


RDSBackend.create_db_instance = create_instance_with_own_id
S3Response._bucket_response_put = put_bucket_with_tags
server.main(["--host", "127.0.0.1", "--port", "0"])
