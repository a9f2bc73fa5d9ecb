variable "name" {
  description = "The name of the release, its StatefulSet and its Service."
  type        = string
  default     = "troupe"
}

variable "namespace" {
  description = "The namespace, which is created if it is missing."
  type        = string
  default     = "troupe"
}

variable "image" {
  description = "An image built from deploy/docker/Dockerfile."
  type        = object({ repository = string, tag = string })
}

variable "secret_name" {
  description = "An existing Secret with TROUPE_STORE, TROUPE_CLUSTER_SECRET and TROUPE_ADMIN_TOKEN."
  type        = string
}

variable "replicas" {
  description = "The number of nodes."
  type        = number
  default     = 3
}

variable "apps" {
  description = "Built-in apps, or absolute paths in the image."
  type        = list(string)
  default     = []
}

variable "manage_workload" {
  description = "Let the healing loop control the replica count and the image after the installation."
  type        = bool
  default     = false
}

variable "values" {
  description = "Other chart values. They are stored in the state, so leave secrets out."
  type        = any
  default     = {}
}

variable "wait" {
  description = "Wait until the pods are ready."
  type        = bool
  default     = true
}
