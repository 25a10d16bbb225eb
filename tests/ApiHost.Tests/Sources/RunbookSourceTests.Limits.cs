using System.Collections.Concurrent;
using Microsoft.AspNetCore.Http;

namespace Cavra.Actors.ApiHost.Tests.Sources;

// Servers with few features, and repositories that are too large.
public sealed partial class RunbookSourceTests
{
    [Fact]
    public async Task Sync_StaticWebServer_ImportsCommitsAndIgnoresAlternates()
    {
        var tenant = CreateTenant();
        var otherServerRequests = new ConcurrentQueue<string>();
        _git.Interceptor = async context =>
        {
            if (IsForSecondServer(context)) otherServerRequests.Enqueue(context.Request.Path);
            var file = _git.GetPath(context.Request.Path.Value!.TrimStart('/'));
            if (File.Exists(file)) await context.Response.SendFileAsync(file);
            else context.Response.StatusCode = 404;
            return true;
        };
        await File.WriteAllTextAsync(_git.RepositoryPath + "/objects/info/http-alternates", _git.SecondOrigin + "/other.git/objects\n");
        foreach (var id in (string[])["rb-one", "rb-two"])
        {
            await _git.CommitAndPushAsync(($"{id}.yaml", BuildRunbookYaml(id, "text")));
            await _git.RunProgramAsync("git", "-C", _git.RepositoryPath, "repack", "-qad");
            GetProblem(await AddAndSyncSourceAsync(tenant, new { url = _git.Url })).ShouldBe("");
        }

        (await ListRunbookIdsAsync(tenant)).ShouldBe(["rb-one", "rb-two"]);
        otherServerRequests.ShouldBeEmpty();
    }

    [Fact]
    public async Task Sync_SmallRepositoryExpandsBeyondTheLimit_IsRefusedBeforeCheckout()
    {
        await _git.CommitAndPushAsync(("data", new string('x', 5 << 20)));
        var blob = (await _git.RunGitAsync("rev-parse", "HEAD:data")).Trim();
        await _git.RunGitAsync(["update-index", "--add", .. Enumerable.Range(0, 820).SelectMany(n => new[] { "--cacheinfo", $"100644,{blob},copy{n}" })]);
        await _git.RunGitAsync("commit", "-q", "-m", "Copies");
        await _git.RunGitAsync("push", "-q", _git.RepositoryPath, "HEAD:main");

        GetProblem(await AddAndSyncSourceAsync(CreateTenant(), new { url = _git.Url })).ShouldContain("exceed the 4 GiB limit");
    }
}
