# A loopback server of the test plays the cloud. No provider talks to it, so a file represents the database in the state.
variable "cloud" {}
variable "engine" { default = "16" }
variable "name" { default = "" }

resource "random_password" "owner" {
  length = 24
}

resource "random_pet" "server" {
  length  = 4
  keepers = { engine = var.engine }
}

resource "terraform_data" "request" {
  triggers_replace = "${var.cloud}/${coalesce(var.name, random_pet.server.id)}"

  provisioner "local-exec" {
    command = "curl --noproxy 127.0.0.1 --fail --silent --request PUT ${self.triggers_replace}"
  }
  provisioner "local-exec" {
    when    = destroy
    command = "curl --noproxy 127.0.0.1 --fail --silent --request DELETE ${self.triggers_replace}"
  }
}

resource "local_file" "database" {
  filename = "${path.module}/database.txt"
  content  = "rows\n"

  lifecycle {
    replace_triggered_by = [terraform_data.request]
  }
}

output "result" {
  sensitive = true
  value = {
    values  = { host = "${coalesce(var.name, random_pet.server.id)}.cloud.test" }
    secrets = { password = random_password.owner.result }
  }
}
