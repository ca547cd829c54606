"""Runs moto's server with corrections, without which the AWS provider cannot tell resources apart or read what was written."""

import secrets
from xml.etree import ElementTree

from moto import server
from moto.rds.models import RDSBackend
from moto.s3.responses import S3Response

create_instance = RDSBackend.create_db_instance
put_bucket = S3Response._bucket_response_put
get_lifecycle = S3Response.get_bucket_lifecycle


def create_instance_with_own_id(backend, arguments):
    """The provider finds an instance by this id, which moto makes the same for all."""
    instance = create_instance(backend, arguments)
    instance.dbi_resource_id = "db-" + secrets.token_hex(13).upper()
    return instance


def put_bucket_completely(response, request, name, query):
    """S3 takes tags in CreateBucket, and filters by size in lifecycle rules. Moto drops both."""
    is_new = not query and name not in response.backend.buckets
    answer = put_bucket(response, request, name, query)
    if is_new and response.body:
        tags = ElementTree.fromstring(response.body).iterfind(".//{*}Tag")
        response.backend.put_bucket_tagging(name, {tag.findtext("{*}Key"): tag.findtext("{*}Value") for tag in tags})
    if "lifecycle" in query:
        response.backend.get_bucket(name).lifecycle_document = response.body
    return answer


def get_lifecycle_as_written(response):
    status, headers, document = get_lifecycle(response)
    return status, headers, response.backend.get_bucket(response.bucket_name).lifecycle_document if status == 200 else document


RDSBackend.create_db_instance = create_instance_with_own_id
S3Response._bucket_response_put = put_bucket_completely
S3Response.get_bucket_lifecycle = get_lifecycle_as_written
server.main(["--host", "127.0.0.1", "--port", "0"])
