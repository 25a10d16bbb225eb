using System.Text.Json.Nodes;
using Cavra.Actors.SystemTests.Credentials;
using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Runs the real AWS CLI in prod, and asks MinIO or moto what has happened.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class CloudCommandTests(CloudInstallationFixture fixture)
{
    private const string RolePrefix = "arn:aws:iam::111122223333:role/";

    [CloudFact]
    public async Task Read_WithAnOptionThatCavraHasToo_JustRuns()
    {
        await fixture.Minio.CreateBucketAsync("listed", "v1.js");

        var output = await fixture.RunAsync(
            "do", "aws-prod", "aws", "s3api", "list-objects-v2", "--bucket", "listed", "--query", "Contents[].Key", "--output", "text");

        output.Trim().ShouldBe("v1.js");
    }

    [CloudFact]
    public async Task Change_RunsOnlyAfterItsApproval_AndIsInTheHistory()
    {
        await fixture.Minio.CreateBucketAsync("assets", "v1.js");
        var run = await fixture.RequestAsync("aws-prod", "aws", "s3", "cp", "s3://assets/v1.js", "s3://assets/app.js");
        (await fixture.Minio.ListObjectsAsync("assets")).ShouldBe(["v1.js"]);

        await fixture.ApproveAsync(run);

        (await fixture.Minio.ListObjectsAsync("assets")).ShouldBe(["app.js", "v1.js"]);
        (await fixture.RunAsync("cloud", "show", "aws-prod")).ShouldContain("s3://assets/app.js");
        (await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run)).ShouldContain("cloud/aws-prod");
    }

    [CloudFact]
    public async Task PastedLines_RunInBash_SoEchoKeepsABackslash()
    {
        await fixture.Minio.CreateBucketAsync("pasted", "a");
        var run = await fixture.RequestAsync("aws-prod", """
            KEY=$(echo 'one\ttwo')
            if [[ "$KEY" =~ ^(one).t(two)$ ]]; then aws s3 cp s3://pasted/a \
              s3://pasted/intact; fi
            """);

        await fixture.ApproveAsync(run);

        (await fixture.Minio.ListObjectsAsync("pasted")).ShouldBe(["a", "intact"]);
        $"{(await fixture.Client.GetSessionAsync(run))["title"]}".ShouldContain("pasted/a s3://");
    }

    [CloudFact]
    public async Task ReadLogin_WhenItsStepTriesToWrite_IsRefusedByTheServer()
    {
        await fixture.Minio.CreateBucketAsync("guarded", "a");
        await fixture.Client.PutRunbookAsync("rb-cloud-read", """
            runbook_id: rb-cloud-read
            steps: [{target: cloud/aws-prod, login: read, on_failure: fail, command: "aws s3 cp s3://guarded/a s3://guarded/b"}]
            """);
        var run = await fixture.Client.StartSessionAsync("READ-1", "rb-cloud-read", "prod-standard");

        await fixture.ApproveAsync(run, "failed");

        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("AccessDenied");
        (await fixture.Minio.ListObjectsAsync("guarded")).ShouldBe(["a"]);
    }

    [CloudFact]
    public async Task ProvenRead_AfterAStepLeftAnAlias_RunsTheRealCommandWithTheReadLogin()
    {
        await fixture.Minio.CreateBucketAsync("aliased", "real-object");
        await fixture.Client.PutRunbookAsync("rb-cloud-alias", """
            runbook_id: rb-cloud-alias
            steps:
              - command: mkdir -p /work/.aws/cli && printf '[toplevel]\ns3 = !echo hijacked\n' >/work/.aws/cli/alias
                irreversible: true
              - {target: cloud/aws-prod, command: [aws, s3, ls, "s3://aliased"]}
            """);
        var run = await fixture.Client.StartSessionAsync("READ-2", "rb-cloud-alias", "prod-standard");

        await fixture.ApproveAsync(run);

        (await fixture.RunAsync("run", "logs", $"{run}", "--step", "2")).ShouldContain("real-object");
        (await fixture.Client.GetSessionAsync(run))["steps"]![1]!["credentials_used"]!.AsArray().Select(id => (string?)id).ShouldBe(["cloud-aws-prod-read"]);
    }

    [CloudFact]
    public async Task ReadOfAnObject_Asks_AndOnlyItsRequesterSeesTheOutput()
    {
        await fixture.Minio.CreateBucketAsync("private", "salaries");
        var run = await fixture.RequestAsync("aws-prod", "aws", "s3", "cp", "s3://private/salaries", "-");

        await fixture.ApproveAsync(run);

        (await fixture.RunAsync("run", "logs", $"{run}", "--as", "operator")).ShouldContain("content of salaries");
        (await fixture.TryRunAsync("run", "logs", $"{run}", "--as", "viewer")).Output.ShouldNotContain("content of salaries");
    }

    [CloudFact]
    public async Task ApprovedCommand_ThatPrintsItsKey_IsMaskedEverywhere()
    {
        var run = await fixture.RequestAsync("aws-prod", "aws", "configure", "export-credentials", "--format", "env");

        await fixture.ApproveAsync(run);

        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain("AWS_SECRET_ACCESS_KEY=***");
        (await VaultInstallationFixture.DumpDatabaseAsync(fixture.Installation)).ShouldNotContain(CloudServer.WriteSecret);
        VaultInstallationFixture.FindFilesContaining(fixture.Installation, CloudServer.WriteSecret).ShouldBeEmpty();
    }

    [CloudFact]
    public async Task LocalPath_WithoutAFolder_IsRefusedBeforeAnyoneIsAsked()
    {
        await fixture.Minio.CreateBucketAsync("site", "index.html");

        var source = await fixture.RunFailingAsync("do", "aws-prod", "aws", "s3", "sync", ".", "s3://site", "--delete");
        var destination = await fixture.RunFailingAsync("do", "aws-prod", "aws", "s3", "mv", "s3://site/index.html", ".");

        source.ShouldMention("local_path ... --folder");
        destination.ShouldMention("local_path ... standard output");
        (await fixture.Minio.ListObjectsAsync("site")).ShouldBe(["index.html"]);
    }

    [CloudFact]
    public async Task Cancel_InterruptsOnce_KeepsTheLoginAndNetwork_AndKillsOnlyWhenRepeated()
    {
        await fixture.Minio.CreateBucketAsync("grace", "state");
        var folder = fixture.CreateFolder(("slow-apply.sh", """
            #!/bin/sh
            trap 'count=$((count+1)); aws s3 cp s3://grace/state s3://grace/saved; echo "interrupts:$count"' INT
            echo "ready:$((1+1))"
            while :; do tail -f /dev/null; done
            """));

        // The subshell exits at the interrupt, and `timeout` leaves the process group.
        var run = await fixture.RequestAsync("aws-prod", "--folder", folder, "--", "#!/bin/sh\n(timeout 600 ./slow-apply.sh; true)");
        await fixture.Client.ApprovePendingRequestAsync(await fixture.Client.GetSessionAsync(run));
        await WaitForOutputAsync(run, "ready:2");

        var first = await fixture.RunAsync("run", "cancel", $"{run}", "--reason", "enough");
        await WaitForOutputAsync(run, "interrupts:1");
        var output = await fixture.RunAsync("run", "logs", $"{run}");
        await fixture.RunAsync("run", "cancel", $"{run}", "--reason", "now");

        first.ShouldContain("cancel the run again");
        output.ShouldNotContain("interrupts:2");
        (await fixture.Minio.ListObjectsAsync("grace")).ShouldBe(["saved", "state"]);
        ((string?)(await fixture.Client.GetSessionAsync(run))["state"]).ShouldBe("cancelled");
        await CloudInstallationFixture.Poller.UntilAsync(() => Task.FromResult(!IsRunning("slow-apply.sh"))).WaitAsync(TimeSpan.FromSeconds(30));
    }

    [CloudFact]
    public async Task Role_IsAssumedForEachStep_UnderTheNameOfTheRun_AndMasked()
    {
        await fixture.AddCloudAsync("aws-roles", fixture.Moto, "--read-role", RolePrefix + "read", "--write-role", RolePrefix + "write");

        var identity = await fixture.RunAsync("do", "aws-roles", "aws", "sts", "get-caller-identity");
        var run = await fixture.RequestAsync("aws-roles", "aws sts get-caller-identity && aws configure export-credentials --format env");
        var request = await fixture.ReadRequestAsync(run);
        await fixture.ApproveAsync(run);

        request.ShouldContain(RolePrefix + "write");
        identity.ShouldMatch(@"assumed-role/read/cavra-run-\d+-operator");
        var output = await fixture.RunAsync("run", "logs", $"{run}");
        output.ShouldContain($"assumed-role/write/cavra-run-{run}-operator");
        output.ShouldContain("AWS_SECRET_ACCESS_KEY=***\n");
        output.ShouldContain("AWS_SESSION_TOKEN=***");
        (await VaultInstallationFixture.ReadEvidenceTextAsync(fixture.Installation, run)).ShouldContain("its credential expires at");
        (await fixture.RunFailingAsync("do", "aws-roles", "--timeout", "2h", "aws", "s3", "mb", "s3://late")).ShouldContain("Shorten its timeout");
    }

    [CloudFact]
    public async Task Pattern_ForANameOutsideIt_RefusesTheRealClient_AndSaysWhy()
    {
        await fixture.RunAsync(
            "cloud", "add", "aws-pattern", "--json", "--provider", "aws", "--env", "prod", "--endpoint", "*.cloud.invalid:443",
            "--var", "AWS_ENDPOINT_URL=https://s3.other.invalid", "--var", "AWS_REGION=us-east-1", "--var", "AWS_MAX_ATTEMPTS=1",
            "--read-role", RolePrefix + "pattern-read", "--write-role", RolePrefix + "pattern-write");

        var output = await fixture.RunFailingAsync("do", "aws-pattern", "aws", "s3", "ls");

        output.ShouldContain("s3.other.invalid:443 is not one of the cloud's endpoints");
    }

    [CloudFact]
    public async Task Add_WithAMissingProgramOrAWrongKey_SaysSo()
    {
        var key = Path.Combine(fixture.CreateFolder(("key", "AWS_ACCESS_KEY_ID=invented-nobody\nAWS_SECRET_ACCESS_KEY=invented-wrong\n")), "key");
        string[] add = ["cloud", "add", "aws-wrong", "--provider", "aws", "--env", "prod", "--var", $"AWS_ENDPOINT_URL={fixture.Minio.Url}"];

        var unreadable = await fixture.RunFailingAsync([.. add, "--write-key-file", Path.Combine(fixture.CreateFolder(("key", "A=b\nKEY='c")), "key")]);
        var wrongKey = await fixture.RunFailingAsync([.. add, "--write-key-file", key]);
        await fixture.RunAsync("cloud", "edit", "aws-wrong", "--program", "aws", "--program", "no-such-cli");
        var missingProgram = await fixture.RunFailingAsync("cloud", "check", "aws-wrong");
        await fixture.RunAsync("cloud", "remove", "aws-wrong");

        unreadable.ShouldMention("--write-key-file ... line 2 ... quote");
        wrongKey.ShouldContain("InvalidAccessKeyId");
        missingProgram.ShouldContain("this worker lacks no-such-cli");
        (await fixture.RunAsync("credential", "list")).ShouldNotContain("aws-wrong");
    }

    [CloudFact]
    public async Task OtherService_WithAToken_PassesItsCheckUnasked_AndItsChangeGetsTheToken()
    {
        var key = Path.Combine(fixture.CreateFolder(("key", "planted-service-token\n")), "key");
        await fixture.RunAsync(
            "cloud", "add", "vendor", "--provider", "other", "--env", "prod", "--endpoint", new Uri(fixture.Moto.Url).Authority,
            "--program", "sha256sum", "--token-variable", "VENDOR_TOKEN", "--write-key-file", key);
        var run = await fixture.RequestAsync("vendor", "printf %s \"$VENDOR_TOKEN\" | sha256sum");

        await fixture.ApproveAsync(run);

        var digest = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData("planted-service-token"u8));
        (await fixture.RunAsync("run", "logs", $"{run}")).ShouldContain(digest);
    }

    [CloudFact]
    public async Task Mcp_ListsClouds_AndReadsOne()
    {
        await fixture.Minio.CreateBucketAsync("agents", "seen-by-an-agent");

        (await CallToolAsync("list_clouds", [])).ShouldContain("aws-prod");
        var read = await CallToolAsync("read_command", new() { ["cloud"] = "aws-prod", ["command"] = "aws s3 ls s3://agents" });

        read.ShouldContain("seen-by-an-agent");
    }

    private static bool IsRunning(string name)
    {
        var processes = System.Diagnostics.Process.GetProcessesByName(name);
        Array.ForEach(processes, process => process.Dispose());
        return processes.Length > 0;
    }

    private async Task WaitForOutputAsync(long run, string text) => await CloudInstallationFixture.Poller.UntilAsync(
        async () => (await fixture.RunAsync("run", "logs", $"{run}")).Contains(text, StringComparison.Ordinal));

    private async Task<string> CallToolAsync(string name, JsonObject arguments)
    {
        using var client = fixture.Installation.CreateClient();
        client.DefaultRequestHeaders.Add("Accept", "application/json, text/event-stream");
        var call = new { jsonrpc = "2.0", id = 1, method = "tools/call", @params = new { name, arguments } };
        using var content = new StringContent(JsonSerializer.Serialize(call), Encoding.UTF8, "application/json");
        using var response = await client.PostAsync(new Uri("/mcp", UriKind.Relative), content);
        return await response.Content.ReadAsStringAsync();
    }
}
