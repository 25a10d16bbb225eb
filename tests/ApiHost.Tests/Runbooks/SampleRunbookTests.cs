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
    public async Task NextStart_BringsChangesOfSamples_AndLeavesWhatAPersonStored()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        Write(folder, "rb-kept", "first");
        Write(folder, "rb-edited", "first");
        Write(folder, "rb-retired", "first");
        await using var host = await TestHost.Start(new() { ["RUNBOOKS"] = folder });
        var tenant = new Tenant(host, "demo");
        (await SourceOf(tenant, "rb-edited")).ShouldContain("first");
        (await tenant.Admin.Put("/api/v1/runbooks/rb-edited", Text("rb-edited", "ours"), "application/yaml")).Status.ShouldBe(200);
        (await tenant.Admin.Post("/api/v1/runbooks/rb-retired/retire", new { reason = "not here" })).Status.ShouldBe(200);
        foreach (var id in (string[])["rb-kept", "rb-edited", "rb-retired"]) Write(folder, id, "second");

        await NextStart(host);

        (await SourceOf(tenant, "rb-kept")).ShouldContain("second");
        (await SourceOf(tenant, "rb-edited")).ShouldContain("ours");
        (await SourceOf(tenant, "rb-retired")).ShouldContain("first");
        Directory.Delete(folder, recursive: true);
    }

    [Fact]
    public async Task SamplesThatTheFirstReleaseStoredAsAdmin_FollowTheirFiles_UntilAPersonStoresAnother()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        await using var host = await TestHost.Start(new() { ["RUNBOOKS"] = folder });
        var (tenant, admin) = (new Tenant(host, "demo"), host.Client(host.Api.DevFile.Tokens["admin"]));
        await Store("rb-once", "first");
        await Store("rb-twice", "first");
        await Store("rb-twice", "second");
        await Store("rb-edited", "first");
        await Store("rb-edited", "ours");
        // The first release did not record which samples it had loaded.
        File.Delete(host.Data.SamplesPath);
        Write(folder, "rb-once", "changed");
        Write(folder, "rb-twice", "second");
        Write(folder, "rb-edited", "changed");

        await NextStart(host);
        (await SourceOf(tenant, "rb-once")).ShouldContain("changed");
        (await SourceOf(tenant, "rb-edited")).ShouldContain("ours");

        Write(folder, "rb-once", "changed again");
        Write(folder, "rb-twice", "third");
        await NextStart(host);
        (await SourceOf(tenant, "rb-once")).ShouldContain("changed again");
        (await SourceOf(tenant, "rb-twice")).ShouldContain("third");

        await Store("rb-twice", "ours");
        Write(folder, "rb-twice", "fourth");
        await NextStart(host);
        (await SourceOf(tenant, "rb-twice")).ShouldContain("ours");
        Directory.Delete(folder, recursive: true);

        async Task Store(string id, string title) =>
            (await admin.Put($"/api/v1/runbooks/{id}", Text(id, title), "application/yaml")).Status.ShouldBeOneOf(200, 201);
    }

    /// <summary>On a busy machine, the first grain calls after startup can time out.</summary>
    [Fact]
    public async Task CatalogThatDoesNotAnswer_DoesNotEndTheHost()
    {
        var folder = Directory.CreateTempSubdirectory("cavra-samples-").FullName;
        Write(folder, "rb-one", "first");
        Write(folder, "rb-two", "first");
        await using var host = await TestHost.Start(new() { ["RUNBOOKS"] = folder });
        var calls = 0;
        var grains = Recorder.Of<IGrainFactory>((_, _) => ++calls > 0 ? throw new TimeoutException() : null);
        var samples = ActivatorUtilities.CreateInstance<SampleRunbookStartupService>(
            host.Api.Services, ActivatorUtilities.CreateInstance<SampleRunbookLoader>(host.Api.Services, grains));
        File.Delete(host.Data.SamplesPath);

        await samples.StartedAsync(CancellationToken.None);

        calls.ShouldBeGreaterThan(1);
        File.Exists(host.Data.SamplesPath).ShouldBeFalse("the next start must know that it is the first that loads them");
        Directory.Delete(folder, recursive: true);
    }

    private static Task NextStart(TestHost host) =>
        host.Api.Services.GetServices<IHostedService>().OfType<SampleRunbookStartupService>().Single().StartedAsync(CancellationToken.None);

    private static async Task<string> SourceOf(Tenant tenant, string id) =>
        (await tenant.Viewer.Get($"/api/v1/runbooks/{id}"))["source"].GetString()!;

    private static void Write(string folder, string id, string title) => File.WriteAllText(Path.Combine(folder, id + ".yaml"), Text(id, title));

    private static string Text(string id, string title) =>
        $"runbook_id: {id}\ntitle: {title}\nsteps:\n  - {{name: Look, command: [/bin/true]}}\n";
}
