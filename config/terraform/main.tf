# Installs the operator and one tenant for each entry of a map. See docs/operations/tenants.md.
terraform {
  required_version = ">= 1.6"
  required_providers {
    helm = { source = "hashicorp/helm", version = "3.1.2" }
  }
}

variable "kube_context" {
  description = "Context of the cluster in ~/.kube/config."
  type        = string
}

variable "registry" {
  description = "Registry with the images and charts of a Sluice release, such as registry.example/sluice."
  type        = string
}

variable "sluice_version" {
  description = "Version of that release."
  type        = string
}

variable "platform" {
  description = "Values of the tenant chart that all tenants share."
  type        = any
}

variable "tenants" {
  description = "Values of the tenant chart for each tenant, by its name."
  type        = any
}

provider "helm" {
  kubernetes = { config_path = "~/.kube/config", config_context = var.kube_context }
}

resource "helm_release" "operator" {
  name             = "sluice"
  namespace        = "sluice-system"
  create_namespace = true
  repository       = "oci://${var.registry}/charts"
  chart            = "sluice"
  version          = var.sluice_version
}

resource "helm_release" "tenant" {
  for_each = var.tenants

  name             = each.key
  namespace        = "sluice-tenants"
  create_namespace = true
  repository       = "oci://${var.registry}/charts"
  chart            = "sluice-tenant"
  version          = var.sluice_version
  values           = [yamlencode(var.platform), yamlencode(each.value)]

  # A tenant needs the CRDs, and its deletion needs the operator.
  depends_on = [helm_release.operator]
}
