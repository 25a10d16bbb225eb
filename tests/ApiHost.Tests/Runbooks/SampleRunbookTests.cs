using Cavra.Actors.ApiHost.Hosting;
using Cavra.Actors.ApiHost.Tests.Agents;
using Cavra.Actors.ApiHost.Tests.Support;
using Cavra.Actors.Application.SampleData;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Cavra.Actors.ApiHost.Tests.Runbooks;

/// <summary>Tests how a development server updates its sample runbooks across restarts.</summary>
[Trait("Tier", "Slow")]
public sealed class SampleRunbookTests
{
    [Fact]
    public async Task Restart_SamplesChanged_UpdatesOnlyUntouchedRunbooks()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        WriteSampleFile(folder, "rb-kept", "first");
        WriteSampleFile(folder, "rb-edited", "first");
        WriteSampleFile(folder, "rb-retired", "first");
        await using var host = await TestApiServer.StartAsync(new() { ["RUNBOOKS"] = folder });
        var tenant = new TestTenant(host, "demo");
        (await GetRunbookSourceAsync(tenant, "rb-edited")).ShouldContain("first");
        (await tenant.Admin.PutAsync("/api/v1/runbooks/rb-edited", BuildRunbookYaml("rb-edited", "ours"), "application/yaml")).Status.ShouldBe(200);
        (await tenant.Admin.PostAsync("/api/v1/runbooks/rb-retired/retire", new { reason = "not here" })).Status.ShouldBe(200);
        foreach (var id in (string[])["rb-kept", "rb-edited", "rb-retired"]) WriteSampleFile(folder, id, "second");

        await SimulateRestartAsync(host);

        (await GetRunbookSourceAsync(tenant, "rb-kept")).ShouldContain("second");
        (await GetRunbookSourceAsync(tenant, "rb-edited")).ShouldContain("ours");
        (await GetRunbookSourceAsync(tenant, "rb-retired")).ShouldContain("first");
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task Restart_SamplesSavedByFirstRelease_UpdatesThemUntilEdited()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        await using var host = await TestApiServer.StartAsync(new() { ["RUNBOOKS"] = folder });
        var (tenant, admin) = (new TestTenant(host, "demo"), host.CreateClient(host.Api.DevFile.Tokens["admin"]));
        await SaveRunbookAsync("rb-once", "first");
        await SaveRunbookAsync("rb-twice", "first");
        await SaveRunbookAsync("rb-twice", "second");
        await SaveRunbookAsync("rb-edited", "first");
        await SaveRunbookAsync("rb-edited", "ours");
        // The first release did not record which samples it had loaded.
        File.Delete(host.Data.SamplesPath);
        WriteSampleFile(folder, "rb-once", "changed");
        WriteSampleFile(folder, "rb-twice", "second");
        WriteSampleFile(folder, "rb-edited", "changed");

        await SimulateRestartAsync(host);
        (await GetRunbookSourceAsync(tenant, "rb-once")).ShouldContain("changed");
        (await GetRunbookSourceAsync(tenant, "rb-edited")).ShouldContain("ours");

        WriteSampleFile(folder, "rb-once", "changed again");
        WriteSampleFile(folder, "rb-twice", "third");
        await SimulateRestartAsync(host);
        (await GetRunbookSourceAsync(tenant, "rb-once")).ShouldContain("changed again");
        (await GetRunbookSourceAsync(tenant, "rb-twice")).ShouldContain("third");

        await SaveRunbookAsync("rb-twice", "ours");
        WriteSampleFile(folder, "rb-twice", "fourth");
        await SimulateRestartAsync(host);
        (await GetRunbookSourceAsync(tenant, "rb-twice")).ShouldContain("ours");
        Directory.Delete(folder, recursive: true);

        async Task SaveRunbookAsync(string id, string title) =>
            (await admin.PutAsync($"/api/v1/runbooks/{id}", BuildRunbookYaml(id, title), "application/yaml")).Status.ShouldBeOneOf(200, 201);
    }

    /// <summary>On a busy machine, the first grain calls after startup can time out.</summary>
    [Fact]
    public async Task Startup_CatalogTimesOut_DoesNotStopServer()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        WriteSampleFile(folder, "rb-one", "first");
        WriteSampleFile(folder, "rb-two", "first");
        await using var host = await TestApiServer.StartAsync(new() { ["RUNBOOKS"] = folder });
        var calls = 0;
        var grains = InterfaceStandIn.CreateProxy<IGrainFactory>((_, _) => ++calls > 0 ? throw new TimeoutException() : null);
        var samples = ActivatorUtilities.CreateInstance<SampleRunbookStartupService>(
            host.Api.Services, ActivatorUtilities.CreateInstance<SampleRunbookLoader>(host.Api.Services, grains));
        File.Delete(host.Data.SamplesPath);

        await samples.StartedAsync(CancellationToken.None);

        calls.ShouldBeGreaterThan(1);
        File.Exists(host.Data.SamplesPath).ShouldBeFalse("the next start must know that it is the first that loads them");
        Directory.Delete(folder, recursive: true);
    }

    private static Task SimulateRestartAsync(TestApiServer host) =>
        host.Api.Services.GetServices<IHostedService>().OfType<SampleRunbookStartupService>().Single().StartedAsync(CancellationToken.None);

    private static async Task<string> GetRunbookSourceAsync(TestTenant tenant, string id) =>
        (await tenant.Viewer.GetAsync($"/api/v1/runbooks/{id}"))["source"].GetString()!;

    private static void WriteSampleFile(string folder, string id, string title) =>
        File.WriteAllText(Path.Combine(folder, id + ".yaml"), BuildRunbookYaml(id, title));

    private static string BuildRunbookYaml(string id, string title) =>
        $"runbook_id: {id}\ntitle: {title}\nsteps:\n  - {{name: Look, command: [/bin/true]}}\n";
}
