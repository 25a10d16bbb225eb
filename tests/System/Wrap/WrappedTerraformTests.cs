using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Clouds;
using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.SystemTests.Wrap;

/// <summary>Runs <c>tofu</c> under <c>cavra wrap</c> without a key, and asks the real OpenTofu about the state in MinIO.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class WrappedTerraformTests(CloudInstallationFixture fixture) : IAsyncDisposable
{
    private const string Repository = """
        mkdir -p infra/envs/prod infra/envs/other infra/modules/app infra/modules/name infra/shared; cd infra; git init -q
        echo '*.tfvars' >.gitignore; echo banner >shared/motd; echo unrelated >envs/other/notes; echo TOKEN=x >envs/prod/.env
        echo 'output "text" { value = trimspace(file("${path.module}/../../shared/motd")) }' >modules/name/main.tf
        cat >modules/app/main.tf <<'END'
        variable "size" {}
        module "name" { source = "../name" }
        resource "terraform_data" "app" { input = "${module.name.text}-${var.size}" }
        output "text" { value = terraform_data.app.output }
        END
        cd envs/prod
        echo 'size = "large"' >prod.tfvars; echo 'owner = "shop"' >terraform.tfvars
        printf 'bucket = "%s"\nuse_path_style = true\nskip_credentials_validation = true\nskip_requesting_account_id = true\n' $N >prod.hcl
        cat >main.tf <<'END'
        terraform {
          backend "s3" {
            use_lockfile = true
          }
        }
        variable "size" {}
        variable "owner" {}
        variable "word" { sensitive = true }
        module "app" {
          source = "../../modules/app"
          size   = var.size
        }
        resource "terraform_data" "login" { triggers_replace = var.word }
        output "text" { value = "${module.app.text}-${var.owner}-${basename(path.cwd)}-${terraform.workspace}" }
        END
        """;

    private const string Start = """
        cd infra/envs/prod; export TF_VAR_word=planted-word-1207
        tofu init -backend-config=prod.hcl -backend-config=key=net >/dev/null

        """;

    private readonly WrappedProgram _program = new(fixture.Installation) { GrantsReads = true };

    public async ValueTask DisposeAsync()
    {
        using var approver = fixture.Installation.CreateClient("approver");
        var grants = JsonNode.Parse(await approver.GetStringAsync(new Uri("/api/v1/grants", UriKind.Relative)))!;
        foreach (var grant in grants["items"]!.AsArray().Where(grant => grant!.ToJsonString().Contains(_program.Ticket, StringComparison.Ordinal)))
            await fixture.RunAsync("grant", "revoke", grant!["grant_id"]!.ToString());
        _program.Dispose();
        await OpenInvestigations.CloseAllAsync(fixture.Installation);
    }

    [CloudFact]
    public async Task WorkingCopy_IsPlannedAndApplied_WithOneRequestBeyondTheFirstPlan()
    {
        await PrepareAsync();

        var result = await RunAsync("""
            tofu plan -var-file=prod.tfvars -detailed-exitcode >$HOME/planned; echo $?
            tofu apply -var-file prod.tfvars | grep -c 'Apply complete'
            tofu output -raw text; echo
            """);

        result.Lines.ShouldBe(["2", "1", "banner-large-shop-prod-default"]);
        result.Error.ReplaceLineEndings(" ").ShouldMention("sealed ... modules/app ... shared/motd ... TF_VAR_word ... not sent: .env");
        result.Error.ShouldNotContain("other");
        _program.Requests.Select(request => request["quorum"]!.ToString()[0]).ShouldBe(['1', '1']);
        (await File.ReadAllTextAsync(Path.Combine(_program.Folder, "planned"))).ShouldContain("Plan: 2 to add, 0 to change, 0 to destroy.");
        (await _program.ReadAsViewerAsync()).ShouldNotContain("banner");
        string.Concat(await _program.ListRunsAsync()).ShouldNotContain("planted-word");
        (await RunPlainAsync("tofu plan -var-file=prod.tfvars")).ShouldContain("No changes.");
    }

    [CloudFact]
    public async Task SecretVariables_ReachNeitherTheOutputNorTheWorkersDisk()
    {
        await PrepareAsync();
        _program.Variables["WORKER"] = fixture.Installation.Data.GetWorkerDirectory("local-1");

        var result = await RunAsync("""
            echo 'phrase = "planted-phrase-3318"' >more.auto.tfvars
            echo 'variable "phrase" { sensitive = true }' >more.tf
            echo 'output "both" { value = nonsensitive("shown ${var.word} ${var.phrase}") }' >>more.tf
            tofu plan -var size=small | grep -c 'both.*shown'
            touch $HOME/hold; tofu apply -var size=small >$HOME/applied & waiting
            grep -rlE 'planted-(word|phrase)' $WORKER; find $WORKER -name plan; find $WORKER -name more.auto.tfvars -printf '%y\n'
            rm $HOME/hold; wait; grep -c 'both.*shown' $HOME/applied | sed 's/[1-9]/yes/'
            grep -rlE 'planted-(word|phrase)' $WORKER $HOME/applied
            """);

        result.Lines.Distinct().ShouldBe(["1", "l", "yes"]);
        (string.Concat(_program.Requests) + result.Error).ShouldNotContain("planted-");
        (await RunPlainAsync("tofu output -raw both")).ShouldStartWith("shown planted-word-1207 planted-phrase-3318");
    }

    [CloudFact]
    public async Task SavedPlan_IsAppliedAsPlanned_UnlessItIsStale()
    {
        await PrepareAsync();

        var result = await RunAsync("""
            tofu plan -var size=saved -out=first >/dev/null; tofu show first | grep -c 'banner-saved'
            echo edited >../../shared/motd; unset TF_VAR_word
            tofu apply first | grep -c 'Apply complete'
            tofu apply first 2>&1 | grep -c 'Saved plan is stale'
            """);

        result.Lines.ShouldBe(["1", "1", "1"]);
        _program.Requests.Count.ShouldBe(2);
        (await RunPlainAsync("tofu output -raw text")).ShouldStartWith("banner-saved");
    }

    [CloudFact]
    public async Task State_ThatPlainTofuSelected_IsKept_AndAnEmptyOneIsNotPlanned()
    {
        await PrepareAsync();
        await RunPlainAsync("tofu workspace new blue && tofu apply -auto-approve -var size=small");

        var result = await _program.RunScriptAsync("""
            cd infra/envs/prod; export TF_VAR_word=planted-word-1207
            TF_WORKSPACE=default tofu plan -var size=small 2>&1 | grep -c 'workspace blue is in use'
            printf 'removed {\n from = module.app\n lifecycle { destroy = false }\n}\n' >>main.tf
            sed -i '/^module/,/^}/d; /^output/d' main.tf
            touch $HOME/reject; tofu apply -var size=small 2>&1 | grep -E '^(FORGET|State:|Nothing was changed)'
            """, "--cloud", "aws-prod");

        result.Lines.ShouldBe(
            ["1", "FORGET module.app.terraform_data.app", $"State: s3:{_program.Name}/net, workspace blue", "Nothing was changed. Do not send it again."]);
        _program.Requests[^1]["quorum"]!.ToString().ShouldStartWith("2");
    }

    [CloudFact]
    public async Task Workspaces_AreSelectedAndCreated_AndOtherStateCommandsAsk()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "runs with CAVRA_NIGHTLY=1");
        await PrepareAsync();

        var result = await RunAsync("""
            exec 3>&1 >/dev/null
            tofu workspace select blue || tofu workspace new blue
            tofu apply -var size=small; tofu state mv terraform_data.login terraform_data.moved; tofu state list >&3
            tofu workspace select -or-create green; tofu plan -var size=small | grep -c '2 to add' >&3
            tofu workspace select -or-create blue; tofu workspace list >&3
            """);

        result.Lines.ShouldBe(["terraform_data.moved", "module.app.terraform_data.app", "1", "  default", "* blue", "  green"]);
        _program.Requests.Count.ShouldBe(5);
    }

    private async Task PrepareAsync()
    {
        await fixture.Minio.CreateBucketAsync(_program.Name);
        (await _program.RunUnwrappedAsync(Repository)).ExitCode.ShouldBe(0);
    }

    private Task<WrappedProgram.Result> RunAsync(string script) => _program.RunScriptAsync(Start + script, "--cloud", "aws-prod");

    private Task<string> RunPlainAsync(string script)
    {
        var command = fixture.Minio.CreateCommand("tofu");
        command.Environment["PATH"] = $"/usr/bin:/bin:{Path.GetDirectoryName(command.FileName)}";
        command.FileName = "/bin/bash";
        command.WorkingDirectory = _program.Folder;
        command.ArgumentList.Add("-ec");
        command.ArgumentList.Add(Start + script);
        return CloudTools.RunAsync(command);
    }
}
