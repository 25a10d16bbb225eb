using Cavra.Actors.Testing;
using Cavra.Actors.Testing.Clouds;

namespace Cavra.Actors.SystemTests.Clouds;

/// <summary>Runs typed commands that bring a folder, on a cloud.</summary>
[Collection(CloudInstallationFixture.Name)]
public sealed class CommandFolderTests(CloudInstallationFixture fixture)
{
    [CloudFact]
    public async Task Script_ChangedAfterTheRequest_RunsAsApproved_UnderOneApproval()
    {
        await fixture.Minio.CreateBucketAsync("keys");
        var folder = fixture.CreateFolder(
            ("rotate.sh", "#!/bin/sh\nset -eu\naws s3 cp key.txt \"s3://keys/$1.old\"\naws s3 cp key.txt \"s3://keys/$1.new\"\n"), ("key.txt", "one"));
        var commit = await CommitAsync(folder);
        await File.WriteAllTextAsync(Path.Combine(folder, "key.txt"), "approved");
        var run = await fixture.RequestAsync("aws-prod", "--folder", folder, "--", "./rotate.sh", "billing");
        await File.WriteAllTextAsync(Path.Combine(folder, "key.txt"), "too late");

        var request = await fixture.ReadRequestAsync(run);
        var view = await fixture.ApproveAsync(run);

        request.ShouldMention($"{commit} ... uncommitted ... key.txt ... aws s3 cp key.txt");
        view["approvals"]!.AsArray().Count.ShouldBe(1);
        (await fixture.Minio.ListObjectsAsync("keys")).ShouldBe(["billing.new", "billing.old"]);
        (await fixture.Minio.RunMinioClientAsync("cat", "minio/keys/billing.new")).ShouldBe("approved");
        using var client = fixture.Installation.CreateClient();
        (await client.GetStringAsync(new Uri($"/api/v1/investigations/{view["parent_id"]}/draft", UriKind.Relative)))
            .ShouldContain("omits a command that brought a folder");
    }

    [CloudFact]
    public async Task Sync_WithIgnoredAndCredentialFiles_WaitsForADecision_AndThenMatchesThePlainTool()
    {
        await fixture.Minio.CreateBucketAsync("web-cavra", "old.html");
        await fixture.Minio.CreateBucketAsync("web-plain", "old.html");
        var folder = fixture.CreateFolder(("index.html", "hello"), ("dist/app.js", "built"), (".env", "TOKEN=x"), ("../.gitignore", "dist\n.env\n"));
        await CommitAsync(folder);
        string[] sync = ["--", "aws", "s3", "sync", ".", "s3://web-cavra", "--delete"];

        var refusal = await fixture.RunFailingAsync(["do", "aws-prod", "--folder", folder, .. sync]);
        var run = await fixture.RequestAsync("aws-prod", ["--folder", folder, "--include", "dist", "--exclude", ".env", .. sync]);
        var request = await fixture.ReadRequestAsync(run);
        await fixture.ApproveAsync(run);
        await fixture.Minio.RunAwsAsync("s3", "sync", folder, "s3://web-plain", "--delete", "--exclude", ".env");

        refusal.ReplaceLineEndings(" ").ShouldMention(".env ... credential ... dist ... ignored");
        request.ShouldMention("2 of approver ... not sent ... .env");
        (await fixture.Minio.ListObjectsAsync("web-plain")).ShouldBe(["dist/app.js", "index.html"]);
        (await fixture.Minio.ListObjectsAsync("web-cavra")).ShouldBe(["dist/app.js", "index.html"]);
    }

    [CloudFact]
    public async Task Script_GetsTheDecisionOfItsStrictestCommand()
    {
        var folder = fixture.CreateFolder(
            ("tidy.sh", "#!/bin/sh\n./lib/purge.sh\n"),
            ("lib/purge.sh", "#!/bin/sh\naws s3 rm s3://none/old --recursive\n"),
            ("wipe.sh", "#!/bin/sh\nrm -rf /\n"),
            ("move.sh", "#!/bin/sh\naws s3 mv s3://none/x .\n"));

        var run = await fixture.RequestAsync("aws-prod", "--folder", folder, "--", "./tidy.sh");

        (await fixture.ReadRequestAsync(run)).ShouldContain("2 of approver");
        await fixture.Client.CancelSessionAsync(run);
        (await fixture.RunFailingAsync("do", "aws-prod", "--detach", "--folder", folder, "--", "./wipe.sh")).ShouldContain("policy_denied");
        (await fixture.RunFailingAsync("do", "aws-prod", "--folder", folder, "--", "./move.sh")).ShouldContain("local_path");
        (await fixture.RunFailingAsync("do", "aws-prod", "--folder", folder, "--", "aws", "s3", "sync", "dist", "s3://none", "--delete"))
            .ShouldContain("does not contain dist");
    }

    [CloudFact]
    public async Task File_AfterAChangeOfDirectory_IsFoundThere()
    {
        var folder = fixture.CreateFolder(("envs/prod/prod.tfvars", "size = 1"), ("envs/common.tfvars", "size = 2"));
        string[] commands =
        [
            "tofu -chdir=envs/prod plan -var-file=prod.tfvars",
            "cd envs/prod && tofu plan -var-file=../common.tfvars",
            "for name in prod; do (cd envs/$name; tofu plan -var-file=prod.tfvars); done",
        ];

        foreach (var command in commands)
            await fixture.Client.CancelSessionAsync(await fixture.RequestAsync("aws-prod", "--folder", folder, "--", command));
        (await fixture.RunFailingAsync("do", "aws-prod", "--folder", folder, "--", "cd envs && tofu plan -var-file=prod.tfvars"))
            .ShouldContain("does not contain prod.tfvars");
    }

    [CloudFact]
    public async Task FileArgument_WithASecret_IsNotSentUnasked()
    {
        var folder = fixture.CreateFolder(("value.json", """{"username":"shop","password":"planted-Hunter22"}"""));

        var refusal = await fixture.RunFailingAsync(
            "do", "aws-prod", "--detach", "--folder", folder, "--", "aws", "secretsmanager", "update-secret", "--secret-string", "file://value.json");

        refusal.ShouldMention("value.json ... secret");
    }

    /// <summary>Commits the folder's parent, and returns the commit.</summary>
    private static async Task<string> CommitAsync(string folder)
    {
        const string Script = "git init -q && git add . && git -c user.name=a -c user.email=a@example.com commit -qm first && git rev-parse HEAD";
        return (await SetupProgramRunner.RunAsync(Path.GetDirectoryName(folder)!, "sh", "-c", Script)).Trim();
    }
}
