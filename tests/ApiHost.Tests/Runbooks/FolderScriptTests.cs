using System.Formats.Tar;
using System.Security.Cryptography;
using Cavra.Actors.ApiHost.Tests.Approvals;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Sessions;
using static Cavra.Actors.ApiHost.Tests.Teams.TwoTeams;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests that the server applies policy to the scripts in a stored folder.</summary>
[Collection(ApiCollection.Name)]
public sealed class FolderScriptTests(ApiFixture fixture)
{
    private const string Id = "rb-pay-job";
    private const string Job = "{name: Job, folder: ops, command: [sh, job.sh], rollback: {command: [touch, /work/undone]}}";

    private static readonly object Start = new { runbook_id = Id, environment_profile = "prod-standard" };

    [Theory]
    [InlineData(0)]
    [InlineData(InputFile.MaxBytes)]
    public async Task DeniedScript_IsReportedWhenSaved_AndNeverStarts(int padding)
    {
        var teams = await CreateAsync(fixture, GrantScenario.Policy);

        var saved = await SaveAsync(teams.Lead, "dropdb shop\n", padding);

        saved["warnings"][0].ToString().ShouldMention("Step 'Job' is denied in prod ... job.sh ... sql.dropdb");
        (await teams.Lead.GetAsync($"/api/v1/runbooks/{Id}"))["script_warnings"][0].ToString().ShouldContain("sql.dropdb");
        (await teams.Lead.PostAsync("/api/v1/executions", Start)).Text.ShouldMention("policy_denied ... job.sh");
    }

    [Fact]
    public async Task IncludedRunbook_BringsTheDecisionOnItsScript()
    {
        var teams = await CreateAsync(fixture, GrantScenario.Policy);
        await SaveAsync(teams.Lead, "dropdb shop\n");

        var saved = await Expect(SaveRunbookAsync(teams.Lead, "rb-pay-outer", $"{{use: {Id}}}"));

        saved["warnings"].ToString().ShouldContain("sql.dropdb");
        (await teams.Lead.PostAsync("/api/v1/executions", new { runbook_id = "rb-pay-outer", environment_profile = "prod-standard" }))
            .Text.ShouldMention("policy_denied ... job.sh");
    }

    [Fact]
    public async Task RuleAddedWhileARunWaits_StopsItsScript()
    {
        await using var site = await GrantScenario.CreateAsync(fixture.CreateTenant());
        await site.Approver.GetAsync("/api/v1/me");
        (await SaveAsync(site.Teams.Lead, "appctl migrate\n"))["warnings"].GetArrayLength().ShouldBe(0);
        var run = (await Expect(site.Teams.Lead.PostAsync("/api/v1/executions", Start)))["session_id"].GetInt64();
        await site.Worker.AcceptNextAssignmentAsync();
        await site.ShouldAskAsync(run);

        await site.Teams.Tenant.AcceptPolicyAsync(GrantScenario.Policy + "rules: [{id: own.appctl, effect: deny, reason: Retired., programs: [appctl]}]\n");
        await site.VoteAsync(run, seconds: null);

        (await site.Approver.WaitForStateAsync(run, "paused", "failed")).ToString().ShouldContain("own.appctl");
    }

    private static async Task<TestApiResponse> SaveAsync(TestApiClient admin, string script, int padding = 0)
    {
        using var stream = new MemoryStream();
        await using (var tar = new TarWriter(stream, leaveOpen: true))
        {
            using var data = new MemoryStream(new byte[padding]);
            using var text = new MemoryStream(Encoding.UTF8.GetBytes(script));
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, "data.bin") { DataStream = data });
            await tar.WriteEntryAsync(new PaxTarEntry(TarEntryType.RegularFile, "job.sh") { DataStream = text });
        }

        var parts = stream.ToArray().Chunk(InputFile.MaxBytes).ToList();
        foreach (var part in parts)
        {
            using var body = ArtifactTestSession.CreateBinaryContent(part);
            await Expect(admin.SendAsync(HttpMethod.Post, "/api/v1/input-files?name=folder.tar", body));
        }

        var digest = ComputeDigest(stream.ToArray());
        if (parts.Count > 1)
            await Expect(admin.PutAsync($"/api/v1/folder-archives/{digest}", new { parts = parts.Select(ComputeDigest) }));
        return await Expect(admin.PutAsync($"/api/v1/runbooks/{Id}?folder=ops:{digest}", $"runbook_id: {Id}\nsteps: [{Job}]\n", "application/yaml"));
    }

    private static string ComputeDigest(byte[] content) => Convert.ToHexStringLower(SHA256.HashData(content));
}
