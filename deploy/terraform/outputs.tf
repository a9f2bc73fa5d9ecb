output "host" {
  description = "The DNS name of the HTTP API inside the Kubernetes cluster."
  value       = "${helm_release.troupe.name}.${helm_release.troupe.namespace}.svc"
}

output "port" {
  description = "The port of the HTTP API."
  value       = try(var.values.http.port, 7400)
}
