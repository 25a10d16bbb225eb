using System.Security.Cryptography;
using Cavra.Actors.SystemTests.Copying;
using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Pipes data to and from a bucket, and checks who can read it.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class CloudDataTests(CloudInstallationFixture fixture) : IAsyncDisposable
{
    public async ValueTask DisposeAsync() => await OpenInvestigations.CloseAllAsync(fixture.Installation);

    [CloudFact]
    public async Task PipedData_ReachesTheBucketAndComesBackIntact_AndIsInNoRecord()
    {
        await fixture.Minio.CreateBucketAsync("piped");
        byte[] data = [.. "7,ann@example.com\n"u8, .. RandomNumberGenerator.GetBytes(5_000_000)];
        var cli = new PipingCli(fixture.Installation) { Decide = run => fixture.ApproveAsync(run) };

        var upload = await cli.RunAsync(data, "aws-prod", "--", "aws", "s3", "cp", "-", "s3://piped/o.csv");
        var download = await cli.RunAsync([], "aws-prod", "--", "aws", "s3", "cp", "s3://piped/o.csv", "-");

        upload.Code.ShouldBe(0, upload.Text);
        download.Code.ShouldBe(0, download.Text);
        var hash = Convert.ToHexStringLower(SHA256.HashData(data));
        Convert.ToHexStringLower(SHA256.HashData(download.Output)).ShouldBe(hash);
        download.Text.ShouldNotContain(hash);
        var view = await cli.ReadAsync("viewer", $"executions/{upload.Run}");
        view.ShouldContain(hash);
        (view + await cli.ReadAsync("viewer", $"executions/{upload.Run}/events")).ShouldNotContain("ann@example.com");
    }

    [CloudFact]
    public async Task PipedScript_IsShownToApproversOnly_AndItsTransfersAreChecked()
    {
        var seen = new Dictionary<string, string>();
        var cli = new PipingCli(fixture.Installation) { Decide = _ => Task.CompletedTask };
        cli.Decide = async run =>
        {
            seen["approver"] = await fixture.ReadRequestAsync(run);
            foreach (var path in (string[])["", "/events", "/documents"])
                seen[path] = await cli.ReadAsync("viewer", $"executions/{run}{path}");
            await fixture.Client.CancelSessionAsync(run);
        };

        await cli.RunAsync("aws s3 ls s3://planted-name\n"u8.ToArray(), "aws-prod", "--", "bash");
        var deleting = await cli.RunAsync("aws s3 sync . s3://none --delete\n"u8.ToArray(), "aws-prod", "--", "bash");

        seen.Where(entry => entry.Value.Contains("planted-name", StringComparison.Ordinal)).Select(entry => entry.Key).ShouldBe(["approver"]);
        seen["/documents"].ShouldContain("output_private");
        deleting.Text.ShouldContain("local_path");
    }

    [CloudFact]
    public async Task NamedDocuments_AreShownToApprovers_ApartFromSecretOptionsAndTransferredData()
    {
        var folder = fixture.CreateFolder(("p.json", """{"Action":"planted:*"}"""), ("value.txt", "unshown words"), ("rows.csv", "unshown,rows"));
        const string Command = "aws iam put-role-policy --role-name r --policy-name p --policy-document file://p.json"
            + " && aws secretsmanager put-secret-value --secret-id s --secret-string file://value.txt && aws s3 cp rows.csv s3://none/";
        var run = await fixture.RequestAsync("aws-prod", "--folder", folder, "--include", "*", "--", Command);

        var request = await fixture.ReadRequestAsync(run);
        await fixture.Client.CancelSessionAsync(run);

        request.ShouldMention("reads p.json ... planted:* ... reads value.txt ... secret");
        request.ShouldNotContain("unshown");
    }
}
