using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Testing.Facts;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Separation of duties: who can accept a source's policy, and whose signatures count.
public sealed partial class RunbookSourceTests
{
    private const string RunbookWithPreview = """
        runbook_id: rb-disk
        title: Test
        environments: [prod]
        steps:
          - {name: Say, command: [/bin/echo, change], preview: {command: [/bin/echo, look]}}
        """;

    [Fact]
    public async Task AcceptPolicyProposal_BySourceEditor_Returns403()
    {
        var tenant = CreateTenant();
        var (adam, alma) = (tenant.CreateClient("adam", "admin"), tenant.CreateClient("alma", "admin"));
        var proposal = await ProposeFromSourceAsync(tenant);
        var account = _host.CreateClient(_host.CreateOwnedToken("ci", "adam", tenant.Name, "admin"));
        (await account.PutAsync(SourcePath, new { url = _git.Url, policy = "policy.yaml" })).Status.ShouldBe(200);
        (await alma.PutAsync(SourcePath, new { url = _git.Url, policy = "policy.yaml", every_seconds = 600 })).Status.ShouldBe(200);
        await tenant.Admin.DeleteAsync(SourcePath);

        (await tenant.Admin.PostAsync(proposal + "/accept", new { })).ShouldBeProblem(403, "self_confirm");
        (await adam.PostAsync(proposal + "/accept", new { })).ShouldBeProblem(403, "self_confirm");
        var accepted = await alma.PostAsync(proposal + "/accept", new { });

        accepted.Status.ShouldBe(200, accepted.Text);
        accepted["source_editors"].ToString().ShouldBe("""["ada","adam","ci"]""");
    }

    [Fact]
    public async Task GetPolicyProposal_AcceptedByEarlierRelease_ReadsEditorsFromAuditLog()
    {
        var tenant = CreateTenant();
        var proposal = await ProposeFromSourceAsync(tenant);
        await _host.ExecuteSqlAsync($"""
            UPDATE policy_proposals
            SET state = 'accepted', proposal = proposal || jsonb_build_object('state', 'accepted', 'decided_by', 'ada', 'decided_at', now())
            WHERE tenant_id = '{tenant.Name}'
            """);
        await tenant.CreateClient("adam", "admin").PutAsync(SourcePath, new { url = _git.Url, policy = "policy.yaml" });

        (await tenant.Auditor.GetAsync(proposal))["source_editors"].ToString().ShouldBe("""["ada"]""");
    }

    [Fact]
    public async Task AcceptPolicyProposal_SourceRecreated_AllowsFormerEditor()
    {
        var tenant = CreateTenant();
        var adam = tenant.CreateClient("adam", "admin");
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")));
        await adam.PutAsync(SourcePath, new { url = _git.Url, path = "runbooks" });
        await adam.DeleteAsync(SourcePath);

        (await adam.PostAsync(await ProposeFromSourceAsync(tenant) + "/accept", new { })).Status.ShouldBe(200);
    }

    [Theory]
    [InlineData("ssh")]
    [NightlyData("openpgp")]
    public async Task Sync_SignerRemoved_RevokesTrustInSignedPreviews(string format)
    {
        if (format != "ssh") TestPrograms.Require("gpg-agent");
        var tenant = CreateTenant();
        // Keep the name short: the path of the gpg-agent socket is limited to 108 bytes.
        var keyDirectory = Directory.CreateTempSubdirectory("keys-").FullName;
        try
        {
            var annSigner = await (format == "ssh" ? SignWithNewSshKeyAsync(keyDirectory, "ann") : SignWithNewPgpKeyAsync(keyDirectory, "ann"));
            await _git.CommitAndPushAsync(("runbooks/disk.yaml", RunbookWithPreview));
            await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", signers = annSigner });
            (await IsPreviewReviewedAsync(tenant)).ShouldBeTrue();

            var bobSigner = await SignWithNewSshKeyAsync(keyDirectory, "bob");
            var replaced = await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", signers = bobSigner });
            replaced["state"].GetProperty("problem").ToString().ShouldContain("commit_unsigned");
            (await IsPreviewReviewedAsync(tenant)).ShouldBeFalse();

            await _git.CommitAndPushAsync();
            await tenant.Operator.PostAsync(SourcePath + "/look", new { });
            (await IsPreviewReviewedAsync(tenant)).ShouldBeTrue("a current signer has signed the same files");

            await tenant.Admin.DeleteAsync(SourcePath);
            (await IsPreviewReviewedAsync(tenant)).ShouldBeFalse("a removed source has no signers");
        }
        finally
        {
            if (format != "ssh") await _git.RunProgramAsync("gpgconf", "--homedir", keyDirectory, "--kill", "gpg-agent");
            Directory.Delete(keyDirectory, recursive: true);
        }
    }

    private static async Task<bool> IsPreviewReviewedAsync(TestTenant tenant)
    {
        var preview = await tenant.Operator.PostAsync(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-disk", environment_profile = "prod-standard" });
        preview.Status.ShouldBe(200, preview.Text);
        return preview.Text.Contains("preview.reviewed", StringComparison.Ordinal);
    }

    private async Task<string> ProposeFromSourceAsync(TestTenant tenant)
    {
        var defaultPolicy = (await tenant.Admin.GetAsync("/api/v1/policy"))["data"].GetString();
        await _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", "one")), ("policy.yaml", defaultPolicy + "\n# ours\n"));
        var source = await AddAndSyncSourceAsync(tenant, new { url = _git.Url, path = "runbooks", policy = "policy.yaml" });
        return "/api/v1/policy/proposals/" + source["state"].GetProperty("policy_proposal").GetString();
    }

    private async Task<string> SignWithNewSshKeyAsync(string folder, string name)
    {
        await _git.RunProgramAsync("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", $"{folder}/{name}");
        await ConfigureSigningAsync("ssh", $"{folder}/{name}.pub");
        return $"{name}@ops.example " + await File.ReadAllTextAsync($"{folder}/{name}.pub");
    }

    private async Task<string> SignWithNewPgpKeyAsync(string folder, string name)
    {
        string[] options = ["--homedir", folder, "--batch", "--quiet", "--passphrase", ""];
        await _git.RunProgramAsync("gpg", [.. options, "--quick-generate-key", $"{name}@ops.example", "ed25519", "sign", "never"]);
        await File.WriteAllTextAsync($"{folder}/gpg", $"#!/bin/sh\nexec gpg --homedir {folder} \"$@\"\n");
        File.SetUnixFileMode($"{folder}/gpg", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await _git.RunGitAsync("config", "gpg.program", $"{folder}/gpg");
        await ConfigureSigningAsync("openpgp", $"{name}@ops.example");
        return await _git.RunProgramAsync("gpg", [.. options, "--armor", "--export"]);
    }

    private async Task ConfigureSigningAsync(string format, string key)
    {
        foreach (var (name, value) in new[] { ("gpg.format", format), ("user.signingkey", key), ("commit.gpgsign", "true") })
            await _git.RunGitAsync("config", name, value);
    }
}
