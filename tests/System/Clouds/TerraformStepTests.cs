using System.Net.Http.Json;
using System.Text.Json.Nodes;
using Cavra.Actors.Testing.Clouds;
using Cavra.Actors.Testing.Documents;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Runs the sample <c>rb-terraform-apply</c> in prod with the real OpenTofu, whose state is in MinIO.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class TerraformStepTests(CloudInstallationFixture fixture) : IAsyncDisposable
{
    private static readonly string Samples = Path.Combine(GeneratedDocument.Root, "runbooks");

    private readonly List<long> _runs = [];

    /// <summary>An active run would keep its locks for the other tests.</summary>
    public async ValueTask DisposeAsync()
    {
        foreach (var run in _runs)
            await fixture.TryRunAsync("run", "cancel", $"{run}", "--reason", "the test has ended");
    }

    [CloudFact]
    public async Task Plan_IsAppliedAfterItsApproval_AndAReplacementNeedsTwoApprovers()
    {
        await fixture.Minio.CreateBucketAsync("tf-apply");
        var created = await PlanAsync("tf-apply", CreateModule("tf-apply"));
        (await fixture.ReadRequestAsync(created)).ShouldMention(
            "1 of approver ... State: s3:tf-apply/sample.tfstate, workspace default ... saved with the runbook ... terraform_data.release will be created");
        (await ReadAsViewerAsync(created)).ShouldNotContain("will be created");
        (await fixture.Minio.ListObjectsAsync("tf-apply")).ShouldBeEmpty();
        await fixture.ApproveAsync(created);
        (await ReadStateAsync("tf-apply")).ShouldContain("\"1.0\"");
        (await fixture.Client.GetSessionAsync(created)).ToJsonString().ShouldNotContain("kept_files\":[{");

        var module = CreateModule("tf-apply").Replace("input = \"1.0\"", "triggers_replace = \"2.0\"", StringComparison.Ordinal);
        var replaced = await PlanAsync("tf-apply", module + "resource \"terraform_data\" \"added\" {}\n");

        (await fixture.ReadRequestAsync(replaced))
            .ShouldMention("2 of approver ... REPLACE terraform_data.release ... terraform_data.added will be created");
        await fixture.ApproveAsync(replaced);
        (await ReadStateAsync("tf-apply")).ShouldContain("\"2.0\"");
    }

    [CloudFact]
    public async Task Runbook_CopiedFromTheSampleOfAnEarlierRelease_StillApplies()
    {
        await fixture.Minio.CreateBucketAsync("tf-copy");
        var copy = await File.ReadAllTextAsync(Path.Combine(GeneratedDocument.Root, "tests/System/Clouds/copied-terraform-runbook.yaml"));
        var run = await StartAsync("tf-copy", CreateModule("tf-copy"), runbook: copy);

        await fixture.ApproveAsync(run, "waiting_for_approval");
        await fixture.ApproveAsync(run);

        (await ReadStateAsync("tf-copy")).ShouldContain("\"1.0\"");
    }

    [CloudFact]
    public async Task Schedule_WhosePlanIsNotEmpty_NotifiesWithoutThePlan()
    {
        const string Name = "tf-drift";
        await fixture.Minio.CreateBucketAsync(Name);
        await SaveAsync(Name, CreateModule(Name), (await ReadSampleAsync()).Replace("[tofu, apply,", "[tofu, plan,", StringComparison.Ordinal));
        await fixture.RunAsync("schedule", "add", Name, "--runbook", $"rb-{Name}", "--env", "prod", "--every", "1d");
        (await fixture.RunAsync("grant", "request", "--schedule", Name, "--for", "1d", "--ticket", Name)).ShouldMention("1 of approver");
        _runs.Add(await FindRunAsync(Name));
        await fixture.RunAsync("schedule", "run", Name);
        var run = await FindRunAsync($"SCHEDULE-{Name}");

        await fixture.ApproveAsync(run, "failed");

        var sent = (await fixture.Webhook.WaitForRequestAsync(request => IsFailure(request.Body))).Body;
        sent.ShouldContain("drift: the plan is not empty");
        (sent + await ReadAsViewerAsync(run)).ShouldNotContain("will be created");
        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("will be created");
        (await fixture.Minio.ListObjectsAsync(Name)).ShouldBeEmpty();

        static bool IsFailure(string body) =>
            body.Contains("session.failed", StringComparison.Ordinal) && body.Contains($"SCHEDULE-{Name}", StringComparison.Ordinal);
    }

    [CloudFact]
    public async Task Plan_AfterSomeoneElseHasApplied_IsRefusedAsStale()
    {
        await fixture.Minio.CreateBucketAsync("tf-stale");
        var other = fixture.CreateFolder(("main.tf", CreateModule("tf-stale").Replace("1.0", "0.8", StringComparison.Ordinal)));
        await RunTofuAsync(other, "init");
        await RunTofuAsync(other, "apply", "-auto-approve");
        var run = await PlanAsync("tf-stale", CreateModule("tf-stale"));
        await File.WriteAllTextAsync(Path.Combine(other, "main.tf"), CreateModule("tf-stale").Replace("1.0", "0.9", StringComparison.Ordinal));
        await RunTofuAsync(other, "apply", "-auto-approve");

        await fixture.ApproveAsync(run, "failed");

        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("Saved plan is stale");
        (await ReadStateAsync("tf-stale")).ShouldContain("\"0.9\"");
    }

    [CloudFact]
    public async Task Plan_ChangedOnTheWorkerAfterThePreview_IsNotApplied()
    {
        await fixture.Minio.CreateBucketAsync("tf-changed");
        var run = await PlanAsync("tf-changed", CreateModule("tf-changed"));
        var everywhere = new EnumerationOptions { RecurseSubdirectories = true, IgnoreInaccessible = true };
        var record = Directory.EnumerateFiles(fixture.Installation.Data.Root, "*.memory", everywhere).MaxBy(File.GetLastWriteTimeUtc)!;
        var plan = Directory.GetFiles($"/dev/shm/cavra-run-{await File.ReadAllTextAsync(record)}", "plan", everywhere).ShouldHaveSingleItem();
        await File.AppendAllTextAsync(plan, "\n");

        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.GetSessionAsync(run));

        ((string?)(await fixture.Client.WaitUntilSettledAsync(run))["state"]).ShouldNotBe("completed");
        (await fixture.RunAsync("run", "show", $"{run}")).ShouldContain("preview");
        (await fixture.Minio.ListObjectsAsync("tf-changed")).ShouldBeEmpty();
    }

    [CloudFact]
    public async Task Module_WithLocalState_IsRefused()
    {
        var run = await StartAsync("tf-local", "resource \"terraform_data\" \"release\" {}\n");

        await fixture.ApproveAsync(run, "failed");

        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("needs a remote backend");
    }

    [CloudFact]
    public async Task Apply_Cancelled_SavesItsStateAndReleasesTheLock()
    {
        await fixture.Minio.CreateBucketAsync("tf-cancel");
        var run = await PlanAsync("tf-cancel", CreateModule("tf-cancel") + CreateFollower("echo second-has-$((1+1))-started; tail -f /dev/null"));
        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.GetSessionAsync(run));
        await CloudInstallationFixture.Poller.UntilAsync(
            async () => (await fixture.RunAsync("run", "logs", $"{run}")).Contains("second-has-2-started", StringComparison.Ordinal));

        await fixture.Client.CancelSessionAsync(run);
        await fixture.Client.WaitForEndAsync(run);

        (await fixture.Minio.ListObjectsAsync("tf-cancel")).ShouldBe(["sample.tfstate"]);
        (await ReadStateAsync("tf-cancel")).ShouldContain("\"release\"");
    }

    [CloudFact]
    public async Task Apply_ThatCannotSaveItsState_KeepsARecoveryFileForAdmins()
    {
        await fixture.Minio.CreateBucketAsync("tf-lost");

        // The state gets a credential that the plan does not know yet.
        var secret = $"{CloudServer.WriteSecret[..7]}${{trim(timestamp(), \"0123456789-:TZ\")}}{CloudServer.WriteSecret[7..]}";
        var module = CreateModule("tf-lost").Replace("1.0", secret, StringComparison.Ordinal);
        var run = await PlanAsync("tf-lost", module + CreateFollower("aws s3 rb --force s3://tf-lost"));
        var target = fixture.CreateFolder(("empty", ""));

        await fixture.ApproveAsync(run, "failed");

        string[] download = ["run", "files", $"{run}", "recovery/errored.tfstate", "--to", target, "--as"];
        (await fixture.RunFailingAsync([.. download, "operator"])).ShouldContain("Only an admin");
        await fixture.RunAsync([.. download, "admin"]);
        var file = Directory.GetFiles(target, "errored.tfstate", SearchOption.AllDirectories).ShouldHaveSingleItem();
        var state = await File.ReadAllTextAsync(file);
        // Another test searches the installation's folder for this secret.
        File.Delete(file);
        state.ShouldContain(CloudServer.WriteSecret);
    }

    [CloudFact]
    public async Task Module_WithTheRealAwsProvider_CreatesItsTopic()
    {
        Assert.SkipUnless(NightlyRun.IsActive, "runs with CAVRA_NIGHTLY=1");
        Assert.SkipUnless(CloudTools.HasAwsProvider, "needs the AWS provider from conda-forge");
        const string Role = "arn:aws:iam::123456789012:role/";
        await fixture.AddCloudAsync("aws-provider", fixture.Moto, "--read-role", Role + "plan", "--write-role", Role + "apply");
        await fixture.Moto.RunAwsAsync("s3", "mb", "s3://tf-provider");
        var module = CreateModule("tf-provider") + "resource \"aws_sns_topic\" \"orders\" { name = \"orders\" }\n";

        await fixture.ApproveAsync(await PlanAsync("tf-provider", module, "aws-provider"));

        (await fixture.Moto.RunAwsAsync("sns", "list-topics")).ShouldContain(":orders");
    }

    private static Task<string> ReadSampleAsync() => File.ReadAllTextAsync(Path.Combine(Samples, "rb-terraform-apply.yaml"));

    private static string CreateModule(string bucket) =>
        File.ReadAllText(Path.Combine(Samples, "terraform/main.tf")).Replace("cavra-sample-state", bucket, StringComparison.Ordinal);

    private static string CreateFollower(string command) => $$"""
        resource "terraform_data" "second" {
          depends_on = [terraform_data.release]
          provisioner "local-exec" { command = "{{command}}" }
        }
        """;

    private Task<string> ReadStateAsync(string bucket) => fixture.Minio.RunMinioClientAsync("cat", $"minio/{bucket}/sample.tfstate");

    private Task<string> RunTofuAsync(string module, params string[] arguments) =>
        CloudTools.RunAsync(fixture.Minio.CreateCommand("tofu", [$"-chdir={module}", .. arguments]));

    private async Task<long> FindRunAsync(string ticket)
    {
        using var client = fixture.Installation.CreateClient();
        return (long)(await client.GetFromJsonAsync<JsonNode>($"/api/v1/executions?ticket_id={ticket}"))!["items"]![0]!["session_id"]!;
    }

    private async Task<string> ReadAsViewerAsync(long run)
    {
        using var viewer = fixture.Installation.CreateClient("viewer");
        var seen = "";
        foreach (var part in (string[])["", "/steps", "/events", "/steps/1/output", "/steps/2/output"])
        {
            using var response = await viewer.GetAsync(new Uri($"/api/v1/executions/{run}{part}", UriKind.Relative));
            seen += await response.Content.ReadAsStringAsync();
        }

        seen.ShouldContain("tofu");
        return seen + (await fixture.TryRunAsync("approvals", $"{run}", "--as", "viewer")).Output;
    }

    private async Task SaveAsync(string name, string module, string runbook)
    {
        var folder = fixture.CreateFolder(
            ("runbook.yaml", runbook.Replace("rb-terraform-apply", $"rb-{name}", StringComparison.Ordinal)), ("terraform/main.tf", module));
        await fixture.RunAsync("runbook", "apply", Path.Combine(folder, "runbook.yaml"), "--as", "admin");
    }

    private async Task<long> StartAsync(string name, string module, string cloud = "aws-prod", string? runbook = null)
    {
        await SaveAsync(name, module, runbook ?? await ReadSampleAsync());
        var ticket = $"TF-{Guid.NewGuid():N}";
        _runs.Add(await fixture.Client.StartSessionAsync(ticket, $"rb-{name}", "prod-standard", new JsonObject { ["cloud"] = cloud }, approveOnce: true));
        return _runs[^1];
    }

    /// <summary>Approves the planning, and returns the run when its plan waits for approval.</summary>
    private async Task<long> PlanAsync(string name, string module, string cloud = "aws-prod")
    {
        var run = await StartAsync(name, module, cloud);
        await fixture.ApproveAsync(run, "waiting_for_approval");
        return run;
    }
}
