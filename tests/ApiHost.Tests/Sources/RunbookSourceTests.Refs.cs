using Cavra.Actors.ApiHost.Tests.Support;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Refs, server capabilities and audit entries.
public sealed partial class RunbookSourceTests
{
    [Theory]
    [NightlyData("sha1")]
    [InlineData("sha256")]
    public async Task Sync_EachKindOfRef_ImportsTheCommitThatGitResolves(string objectFormat)
    {
        var tenant = CreateTenant();
        await _git.ResetRepositoryAsync(objectFormat);
        var first = await PushRunbookAsync("one");
        await PushRunbookAsync("two");
        await _git.RunGitAsync("tag", "-a", "v1", "-m", "Release");
        await PushRunbookAsync("three");
        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, "v1");

        foreach (var name in (string[])["v1", "HEAD", "refs/tags/v1", first])
        {
            var expected = (await _git.RunGitAsync("rev-parse", name + "^{commit}")).Trim();
            GetSyncedCommit(await AddAndSyncSourceAsync(tenant, new { url = _git.Url, @ref = name })).ShouldBe(expected, name);
        }

        (await ReadAuditAsync(tenant, "source.take")).ShouldNotContain("rewritten", customMessage: "an admin changed the ref");
    }

    [Fact]
    public async Task Sync_BranchAndTagShareAName_NeitherReplacesTheOther()
    {
        var (tagFollower, branchFollower) = (CreateTenant(), CreateTenant());
        var released = await PushRunbookAsync("released");
        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, "HEAD:refs/tags/v1");
        await AddAndSyncSourceAsync(tagFollower, new { url = _git.Url, @ref = "v1" });
        await AddAndSyncSourceAsync(branchFollower);
        await _git.RunGitAsync("commit", "-q", "--allow-empty", "-m", "Unreviewed");
        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, "HEAD:refs/heads/v1", "HEAD:refs/tags/main");

        GetSyncedCommit(await SyncAsync(tagFollower)).ShouldBe(released);
        GetSyncedCommit(await SyncAsync(branchFollower)).ShouldBe(released);
        GetProblem(await AddAndSyncSourceAsync(CreateTenant())).ShouldStartWith("ref_ambiguous");

        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, ":refs/tags/v1");
        GetProblem(await SyncAsync(tagFollower)).ShouldStartWith("ref_missing: The repository is configured to sync from refs/tags/v1");

        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, "HEAD:refs/tags/v1");
        await SyncAsync(tagFollower);
        (await ReadAuditAsync(tagFollower, "source.take")).ShouldContain($"refs/tags/v1 was moved from {released}");
    }

    [Fact]
    public async Task Sync_ServerProvidesOnlyAdvertisedObjects_FetchesBranchesAndOlderCommits()
    {
        var first = await PushRunbookAsync("one");
        var second = await PushRunbookAsync("two");
        await AllowPartialCloneAsync();
        _git.Interceptor = context =>
        {
            context.Request.Headers.Remove("Git-Protocol");
            return Task.FromResult(false);
        };

        GetSyncedCommit(await AddAndSyncSourceAsync(CreateTenant())).ShouldBe(second);
        GetSyncedCommit(await AddAndSyncSourceAsync(CreateTenant(), new { url = _git.Url, @ref = first })).ShouldBe(first);
    }

    [Fact]
    public async Task Sync_UrlWithUserAndWithoutGitSuffix_SendsThatUserAndDoesNotFollowRedirects()
    {
        var tenant = CreateTenant();
        var commit = await PushRunbookAsync("one");
        await SaveCredentialAsync(tenant, "token", "secret");
        _git.BasicCredentials = "shop:secret";
        var redirectedRequests = 0;
        _git.Interceptor = context =>
        {
            if (IsForSecondServer(context)) Interlocked.Increment(ref redirectedRequests);
            if (context.Request.Path.Value!.Contains(".git/", StringComparison.Ordinal)) return Task.FromResult(false);
            context.Response.Redirect(_git.SecondOrigin + "/moved.git/info/refs?service=git-upload-pack", permanent: true);
            return Task.FromResult(true);
        };

        var url = _git.Url[..^".git".Length].Replace("https://", "https://shop@", StringComparison.Ordinal);
        GetSyncedCommit(await AddAndSyncSourceAsync(tenant, new { url, credential = "token" })).ShouldBe(commit);
        redirectedRequests.ShouldBe(0);
    }

    [Fact]
    public async Task Sync_CloneWasLost_ReportsOnlyRealRewrites()
    {
        var tenant = CreateTenant();
        await AllowPartialCloneAsync();
        await PushRunbookAsync("one");
        await AddAndSyncSourceAsync(tenant);
        await PushRunbookAsync("two");
        var third = await PushRunbookAsync("three");
        ForgetClone();
        GetSyncedCommit(await SyncAsync(tenant)).ShouldBe(third);
        (await ReadAuditAsync(tenant, "source.take")).ShouldNotContain("rewritten");

        await _git.RunGitAsync("reset", "-q", "--hard", "HEAD~1");
        await PushRunbookAsync("four");
        ForgetClone();
        await SyncAsync(tenant);
        (await ReadAuditAsync(tenant, "source.take")).ShouldContain($"rewritten and no longer contains {third}");

        void ForgetClone()
        {
            var name = Convert.ToHexStringLower(System.Security.Cryptography.SHA256.HashData(Encoding.UTF8.GetBytes($"{tenant.Name}/ops")))[..16];
            Directory.Delete(Path.Combine(_host.Data.Root, "sources", name, "repository"), recursive: true);
        }
    }

    [Fact]
    public async Task Sync_RunbookFileIsSkipped_RefusesTheCommitInsteadOfArchiving()
    {
        var tenant = CreateTenant();
        await PushRunbookAsync("one");
        await AddAndSyncSourceAsync(tenant);

        var typo = await _git.CommitAndPushAsync(("runbooks/disk.yaml", "runbook-id: rb-disk\n"));
        GetProblem(await SyncAsync(tenant)).ShouldStartWith("commit_invalid: runbooks/disk.yaml:1:1: rb-disk is synced from this file");
        (await ReadAuditAsync(tenant, "source.refuse")).ShouldContain($"(commit {typo})");

        await _git.RunGitAsync("mv", "runbooks/disk.yaml", "runbooks/notes.txt");
        _git.CreateSymbolicLink("missing.yaml", "runbooks/disk.yaml");
        await _git.CommitAndPushAsync(("runbooks/moved.md", "\n---\nrunbook: {id: rb-page}\n---\n# Page\n"));
        GetProblem(await SyncAsync(tenant)).ShouldMention("runbooks/moved.md:1:1 ... front matter");
        await _git.CommitAndPushAsync(("runbooks/moved.md", null));
        GetProblem(await SyncAsync(tenant)).ShouldContain("rb-disk is synced from this file");
        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-disk"]);

        await _git.CommitAndPushAsync(("runbooks/disk.yaml", null), ("runbooks/disk.yaml", BuildRunbookYaml("rb-space", "one")));
        await SyncAsync(tenant);
        (await ReadAuditAsync(tenant, "runbook.retire")).ShouldContain("its file has a different runbook ID");
    }

    [Fact]
    public async Task Sync_FrontMatterDelimitersEndWithSpaces_ImportsThePage()
    {
        var tenant = CreateTenant();
        await _git.CommitAndPushAsync(("runbooks/load.md", "--- \nrunbook: {id: rb-load}\n---\t \n# Load\n\n```sh\nuptime\n```\n"));

        GetProblem(await AddAndSyncSourceAsync(tenant)).ShouldBe("");

        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-load"]);
    }

    private bool IsForSecondServer(HttpContext context) => $"https://{context.Request.Host}" == _git.SecondOrigin;

    private Task<string> AllowPartialCloneAsync() => _git.RunProgramAsync("git", "-C", _git.RepositoryPath, "config", "uploadpack.allowFilter", "true");

    private Task<string> PushRunbookAsync(string word) => _git.CommitAndPushAsync(("runbooks/disk.yaml", BuildRunbookYaml("rb-disk", word)));

    private static Task<TestApiResponse> SyncAsync(TestTenant tenant) => tenant.Operator.PostAsync(SourcePath + "/look", new { });

    private static async Task<string> ReadAuditAsync(TestTenant tenant, string action) =>
        (await tenant.Auditor.GetAsync("/api/v1/audit?action=" + action)).Text;

    private static string GetProblem(TestApiResponse source) => source["state"].GetProperty("problem") is { ValueKind: JsonValueKind.Object } problem
        ? $"{problem.GetProperty("code")}: {problem.GetProperty("detail")}"
        : "";

    private static string? GetSyncedCommit(TestApiResponse source)
    {
        GetProblem(source).ShouldBe("");
        return source["state"].GetProperty("commit").GetProperty("id").GetString();
    }
}
