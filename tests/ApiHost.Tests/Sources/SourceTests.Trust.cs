using Cavra.Actors.ApiHost.Tests.Support;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Separation of duties: who can accept a source's policy, and whose signatures count.
public sealed partial class SourceTests
{
    private const string RunbookWithPreview = """
        runbook_id: rb-disk
        title: Test
        environments: [prod]
        steps:
          - {name: Say, command: [/bin/echo, change], preview: {command: [/bin/echo, look]}}
        """;

    [Fact]
    public async Task PolicyProposal_CannotBeAcceptedByAnyoneWhoEditedTheSource()
    {
        var tenant = NewTenant();
        var (adam, alma) = (tenant.As("adam", "admin"), tenant.As("alma", "admin"));
        var proposal = await ProposeFromSourceAsync(tenant);
        var account = _host.Client(_host.CreateOwnedToken("ci", "adam", tenant.Name, "admin"));
        (await account.Put(Path, new { url = _git.Url, policy = "policy.yaml" })).Status.ShouldBe(200);
        (await alma.Put(Path, new { url = _git.Url, policy = "policy.yaml", every_seconds = 600 })).Status.ShouldBe(200);
        await tenant.Admin.Delete(Path);

        (await tenant.Admin.Post(proposal + "/accept", new { })).ShouldBeProblem(403, "self_confirm");
        (await adam.Post(proposal + "/accept", new { })).ShouldBeProblem(403, "self_confirm");
        var accepted = await alma.Post(proposal + "/accept", new { });

        accepted.Status.ShouldBe(200, accepted.Text);
        accepted["source_editors"].ToString().ShouldBe("""["ada","adam","ci"]""");
    }

    [Fact]
    public async Task PolicyProposal_AcceptedUnderAnEarlierRelease_GetsItsEditorsFromTheAuditLog()
    {
        var tenant = NewTenant();
        var proposal = await ProposeFromSourceAsync(tenant);
        await _host.Execute($"""
            UPDATE policy_proposals
            SET state = 'accepted', proposal = proposal || jsonb_build_object('state', 'accepted', 'decided_by', 'ada', 'decided_at', now())
            WHERE tenant_id = '{tenant.Name}'
            """);
        await tenant.As("adam", "admin").Put(Path, new { url = _git.Url, policy = "policy.yaml" });

        (await tenant.Auditor.Get(proposal))["source_editors"].ToString().ShouldBe("""["ada"]""");
    }

    [Fact]
    public async Task PolicyProposal_OfASourceThatWasAddedAgain_CanBeAcceptedByItsFormerEditor()
    {
        var tenant = NewTenant();
        var adam = tenant.As("adam", "admin");
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")));
        await adam.Put(Path, new { url = _git.Url, path = "runbooks" });
        await adam.Delete(Path);

        (await adam.Post(await ProposeFromSourceAsync(tenant) + "/accept", new { })).Status.ShouldBe(200);
    }

    [Theory]
    [InlineData("ssh")]
    [InlineData("openpgp")]
    public async Task RemovedSigner_CannotPublish_AndTheirPreviewsNeedApproval(string format)
    {
        Assert.SkipUnless(format == "ssh" || File.Exists("/usr/bin/gpg-agent"), "needs gpg and its agent: apt-get install gnupg");
        var tenant = NewTenant();
        // Keep the name short: the path of the gpg-agent socket is limited to 108 bytes.
        var keys = Directory.CreateTempSubdirectory("keys-").FullName;
        try
        {
            var ann = await (format == "ssh" ? SignWithNewSshKeyAsync(keys, "ann") : SignWithNewPgpKeyAsync(keys, "ann"));
            await _git.Push(("runbooks/disk.yaml", RunbookWithPreview));
            await Add(tenant, new { url = _git.Url, path = "runbooks", signers = ann });
            (await IsPreviewReviewedAsync(tenant)).ShouldBeTrue();

            var bob = await SignWithNewSshKeyAsync(keys, "bob");
            var replaced = await Add(tenant, new { url = _git.Url, path = "runbooks", signers = bob });
            replaced["state"].GetProperty("problem").ToString().ShouldContain("commit_unsigned");
            (await IsPreviewReviewedAsync(tenant)).ShouldBeFalse();

            await _git.Push();
            await tenant.Operator.Post(Path + "/look", new { });
            (await IsPreviewReviewedAsync(tenant)).ShouldBeTrue("a current signer has signed the same files");

            await tenant.Admin.Delete(Path);
            (await IsPreviewReviewedAsync(tenant)).ShouldBeFalse("a removed source has no signers");
        }
        finally
        {
            if (format != "ssh") await _git.Run("gpgconf", "--homedir", keys, "--kill", "gpg-agent");
            Directory.Delete(keys, recursive: true);
        }
    }

    private static async Task<bool> IsPreviewReviewedAsync(Tenant tenant)
    {
        var preview = await tenant.Operator.Post(
            "/api/v1/executions/preview", new { ticket_id = "INC-1", runbook_id = "rb-disk", environment_profile = "prod-standard" });
        preview.Status.ShouldBe(200, preview.Text);
        return preview.Text.Contains("preview.reviewed", StringComparison.Ordinal);
    }

    private async Task<string> ProposeFromSourceAsync(Tenant tenant)
    {
        var shipped = (await tenant.Admin.Get("/api/v1/policy"))["data"].GetString();
        await _git.Push(("runbooks/disk.yaml", Runbook("rb-disk", "one")), ("policy.yaml", shipped + "\n# ours\n"));
        var source = await Add(tenant, new { url = _git.Url, path = "runbooks", policy = "policy.yaml" });
        return "/api/v1/policy/proposals/" + source["state"].GetProperty("policy_proposal").GetString();
    }

    private async Task<string> SignWithNewSshKeyAsync(string folder, string name)
    {
        await _git.Run("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", $"{folder}/{name}");
        await ConfigureSigningAsync("ssh", $"{folder}/{name}.pub");
        return $"{name}@ops.example " + await File.ReadAllTextAsync($"{folder}/{name}.pub");
    }

    private async Task<string> SignWithNewPgpKeyAsync(string folder, string name)
    {
        string[] options = ["--homedir", folder, "--batch", "--quiet", "--passphrase", ""];
        await _git.Run("gpg", [.. options, "--quick-generate-key", $"{name}@ops.example", "ed25519", "sign", "never"]);
        await File.WriteAllTextAsync($"{folder}/gpg", $"#!/bin/sh\nexec gpg --homedir {folder} \"$@\"\n");
        File.SetUnixFileMode($"{folder}/gpg", UnixFileMode.UserRead | UnixFileMode.UserExecute);
        await _git.Git("config", "gpg.program", $"{folder}/gpg");
        await ConfigureSigningAsync("openpgp", $"{name}@ops.example");
        return await _git.Run("gpg", [.. options, "--armor", "--export"]);
    }

    private async Task ConfigureSigningAsync(string format, string key)
    {
        foreach (var (name, value) in new[] { ("gpg.format", format), ("user.signingkey", key), ("commit.gpgsign", "true") })
            await _git.Git("config", name, value);
    }
}
