using Cavra.Actors.Bench.Features.Clients;
using Cavra.Actors.Bench.Features.Lab;
using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.Bench.Features.Table;

/// <summary>The jobs on a cloud, which is MinIO.</summary>
internal static class CloudFeatures
{
    private const string ListCommand = "aws s3 ls s3://bench/list/";
    private const string UploadCommand = "aws s3 cp files/data.bin s3://bench/copy.bin";
    private const string DownloadCommand = "aws s3 cp s3://bench/data.bin copy.bin";
    private const string PlanCommand = "cd infra/envs/prod; tofu plan -no-color -var-file=prod.tfvars";

    private const string RootModule = """
        terraform {
          backend "s3" {
            bucket                      = "bench"
            key                         = "prod.tfstate"
            use_path_style              = true
            skip_credentials_validation = true
            skip_metadata_api_check     = true
            skip_requesting_account_id  = true
          }
        }

        variable "inputs" { type = map(string) }

        resource "terraform_data" "existing" {}

        module "items" {
          source = "../../modules/items"
          inputs = var.inputs
        }
        """;

    private const string AwsProvider = """
        provider "aws" {
          s3_use_path_style           = true
          skip_credentials_validation = true
          skip_metadata_api_check     = true
          skip_requesting_account_id  = true
        }
        """;

    private const string AwsModule = """
        variable "inputs" { type = map(string) }

        resource "aws_s3_object" "item" {
          for_each = var.inputs
          bucket   = "bench"
          key      = each.key
          content  = each.value
        }
        """;

    private const string BuiltInModule = """
        variable "inputs" { type = map(string) }

        resource "terraform_data" "item" {
          for_each = var.inputs
          input    = each.value
        }
        """;

    // With -plugin-dir, init asks no registry. OpenTofu follows a link only at the last level of that directory.
    private const string InitializeState = """
        mkdir mirror
        for package in "$PROVIDERS"/registry.terraform.io/hashicorp/aws/*/*; do
          [[ -d $package ]] || continue
          link=mirror/registry.opentofu.org/${package#*/registry.terraform.io/}
          mkdir -p "${link%/*}"; ln -s "$package" "$link"
        done
        mirror=$PWD/mirror; cd infra/envs/prod
        tofu init -plugin-dir "$mirror"; rm .terraform/plugin_path
        tofu apply -auto-approve -var 'inputs={}'
        """;

    private static readonly Feature List = new("cloud-list", LabTarget.Cloud, "objects", 1, 1_000)
    {
        Generate = input =>
        {
            input.WriteFiles();
            input.WriteCommand(ListCommand);
        },
        HasFixedInput = true,
        Setup = "mc --quiet mirror --remove files minio/bench/list",
        Plain = ListCommand,
        Interfaces =
        [
            Via.Cli($"cavra do aws-prod {ListCommand}"), Via.Wrap(ListCommand), Via.ApiCommand("target", "cloud/aws-prod"),
            Via.McpRead("cloud", "aws-prod").SmallOnly,
        ],
        MaxRatios = [1.3, 1.3],
    };

    private static readonly Feature Upload = new("cloud-upload", LabTarget.Cloud, "kB", 100, 50_000)
    {
        Generate = input => input.WriteBytes(),
        Reset = "mc --quiet pipe minio/bench/copy.bin <<<old",
        Plain = UploadCommand,
        Interfaces = [Via.Cli("cavra do --cloud aws-prod --folder files -- aws s3 cp data.bin s3://bench/copy.bin"), Via.Wrap(UploadCommand)],
        Check = "mc cat minio/bench/copy.bin | cmp - files/data.bin",
        MaxRatios = [2, 2],
    };

    private static readonly Feature Download = Upload with
    {
        Name = "cloud-download",
        HasFixedInput = true,
        Setup = "mc --quiet cp files/data.bin minio/bench/data.bin",
        Reset = "rm -f copy.bin",
        Plain = DownloadCommand,
        Interfaces = [Via.Wrap(DownloadCommand)],
        Check = "cmp files/data.bin copy.bin",
    };

    private static readonly Feature Plan = new("tofu-plan", LabTarget.Cloud, "resources", 5, 500)
    {
        MissingPrerequisite = CloudTools.HasAwsProvider ? null : "the AWS provider, which CAVRA_NIGHTLY=1 ./cavra test --slow installs",
        Generate = input => WriteModules(input, AwsProvider, AwsModule),
        Setup = InitializeState,
        Plain = PlanCommand,
        Interfaces = [Via.Wrap(PlanCommand)],
        Check = """has_tokens <out; grep "Plan: $N to add, 0 to change, 0 to destroy" out; ! grep 'existing will be created' out""",
        MaxRatios = [1.3, 1.3],
    };

    // Without a provider, the plain plan is so short that the ratio shows Cavra's fixed cost.
    private static readonly Feature BuiltInPlan = Plan with
    {
        Name = "tofu-builtin",
        MissingPrerequisite = null,
        Generate = input => WriteModules(input, provider: "", BuiltInModule),
    };

    internal static Feature[] All =>
    [
        List, Upload, Download, Plan, BuiltInPlan, Upload.ForMemory("memory-cloud-upload", HostFeatures.MemoryKilobytes),
        Download.ForMemory("memory-cloud-download", HostFeatures.MemoryKilobytes),
    ];

    private static void WriteModules(SeededInput input, string provider, string module)
    {
        input.WriteLines("infra/envs/prod/main.tf", [RootModule, provider]);
        input.WriteLines("infra/modules/items/main.tf", [module]);
        var values = input.CreateItems().Select(item => $"  n{item.Id:000000} = \"{item.Token}\"");
        input.WriteLines("infra/envs/prod/prod.tfvars", ["inputs = {", .. values, "}"]);
    }
}
